/** Starts Apache ZooKeeper or Zoowalk on a data directory, and reads the state that clients see. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#tests/clients/tree-image.js';
import type { ServerProcess } from '#tests/harness/describe-server-processes.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';
import { authenticateAsOwner } from '#tests/workloads/all-txn-types.js';

export type ServerName = 'apache' | 'zoowalk';

export function startOnDataDir(
  name: ServerName,
  dataDir: string | null,
  snapCount: number,
  extraConfig: Readonly<Record<string, string>> = {},
): Promise<ServerProcess> {
  const config = { snapCount: String(snapCount), extendedTypesEnabled: 'true', ...extraConfig };
  const options = dataDir === null ? { config } : { config, dataDir };
  return name === 'apache' ? startApacheServer(options) : startZoowalkProcess(options);
}

/** Low enough that snapshots are taken during the workload. */
export const SNAP_COUNT = 40;

/**
 * High enough that no snapshot is taken. Before 3.9.4, Apache may fail to start, with "Failed to fetch acls", from a snapshot
 * taken while ACLs were added and removed (ZOOKEEPER-4846). Zoowalk is not affected.
 */
export const NO_SNAPSHOTS = 100_000;

/**
 * Waits until an idle server has finished its snapshot. Apache's server writes one in the background, under its final name, so
 * even SIGTERM can leave half a file. Ours renames the file when it is complete.
 */
export function waitForSnapshot({ pid }: ServerProcess): Promise<void> {
  const nameOf = (thread: string): string => {
    try {
      return readFileSync(`/proc/${pid}/task/${thread}/comm`, 'utf8');
    } catch {
      return ''; // The thread has just ended.
    }
  };
  // The sync thread starts the snapshot thread, which has its parent's name until it runs.
  const isWriter = (thread: string): boolean => /^(SyncThread|Snapshot Thread)/.test(nameOf(thread));
  return eventually('the snapshot is written', () => readdirSync(`/proc/${pid}/task`).filter(isWriter).length <= 1);
}

/** A server's state as clients see it. */
export interface VisibleState {
  /** Every node with its data, ACL and stat. */
  readonly tree: TreeImage;
  /** The last zxid before the reading session opened and after it closed. Opening and closing each consume a zxid. */
  readonly zxids: readonly [bigint, bigint];
}

export async function readVisibleState(port: number): Promise<VisibleState> {
  const lastZxid = async () => BigInt(/Zxid: (0x\w+)/.exec(await sendFourLetterWord(port, 'srvr'))?.[1] ?? -1);
  const before = await lastZxid();
  using reader = await authenticateAsOwner(await openSession(port));
  const tree = await readTree(reader);
  await reader.close();
  return { tree, zxids: [before, await lastZxid()] };
}

export const dataFilesOf = (dataDir: string, matches: (name: string) => unknown): string[] =>
  readdirSync(join(dataDir, 'version-2'))
    .filter(matches)
    .map((name) => join(dataDir, 'version-2', name));
