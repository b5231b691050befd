/** Apache's server or ours on a data folder, and all that it shows of it. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sendFourLetterWord } from '#testing/clients/four-letter-word.node.js';
import { openSession } from '#testing/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#testing/clients/tree-image.js';
import type { ServerProcess } from '#testing/harness/describe-server-processes.js';
import { startApacheServer } from '#testing/peers/apache-server.node.js';
import { eventually } from '#testing/processes/ensemble-under-test.node.js';
import { startZoowalkProcess } from '#testing/processes/zoowalk-process.node.js';
import { authenticateAsOwner } from '#testing/workloads/all-txn-types.js';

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

/** So few that snapshots are taken while the load goes on. */
export const SNAP_COUNT = 40;

/**
 * So many that none is taken: of one that it took while lists of permissions came and went, Apache's 3.8.0 may say "Failed
 * to fetch acls", and not start (ZOOKEEPER-4846). Ours starts.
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

/** What a server shows of its data. */
export interface VisibleState {
  /** Every node with its data, its ACL and its whole stat. */
  readonly tree: TreeImage;
  /** Before a session was opened to read the tree, and after it ended: each takes a zxid. */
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
