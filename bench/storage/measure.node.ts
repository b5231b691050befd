/**
 * The storage benchmark: for a large tree, measures startup on prepared files, memory use, the impact of snapshots on writes, and
 * the speed of the data file tools.
 *
 * Each round starts each server twice from the same data. The first run never takes a snapshot while serving. The
 * second takes snapshots back to back, because its log size threshold is tiny.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseSnapshotName, sortSnapshotNames, VERSION_DIR } from '#20-data-files/file-names.js';
import { pollUntil } from '#tests/harness/eventually.node.js';
import { cpuSecondsOf, rssBytesOf } from '#tests/processes/process-stat.node.js';
import { type LoadCase, loadServer, type Progress } from '../interleave.node.js';
import type { MeasurementSeries, Settings, StorageResult } from '../results.js';
import { repeatRounds, waitUntilIdle } from '../rounds.node.js';
import { createScratchDir } from '../scratch-dir.node.js';
import { type BenchServer, startServer } from '../servers/bench-server.node.js';
import { type Competitor, nameOf } from '../servers/competitors.node.js';
import { writeSampleDataDir } from './sample-data-dir.node.js';
import { measureTools } from './tools.node.js';

/** Logged transactions after the snapshot, per node. For a million nodes this equals the default `snapCount`. */
const LOGGED_TXNS_PER_NODE = 0.1;
const WRITES: LoadCase = { workload: 'set', load: { sessions: 10, outstanding: 16 } };
const FIRST_WARM_UP_MS = 5000;
/**
 * The file name prefix of a snapshot that our server is still writing. A snapshot begun at startup must finish first.
 */
const UNFINISHED_PREFIX = 'unfinished.';

const NEVER_SNAPSHOT = { snapCount: '1000000000', snapSizeLimitInKb: '-1' };
const ALWAYS_SNAPSHOT = { snapCount: '1000000000', snapSizeLimitInKb: '1024' };

/** @throws {Error} (as a rejection) if a server or a tool fails */
export async function measureStorage(
  nodes: number,
  kinds: readonly Competitor[],
  settings: Settings,
  progress: Progress,
): Promise<MeasurementSeries<StorageResult>> {
  progress(`storage: writing a data directory with ${nodes} nodes`);
  const storedData = createScratchDir('stored');
  await writeSampleDataDir(storedData, { nodes, loggedTxns: Math.round(nodes * LOGGED_TXNS_PER_NODE) });
  const rounds = await repeatRounds(settings.rounds, kinds, (kind, round) => {
    progress(`storage: round ${round} of ${settings.rounds}, ${nameOf(kind)}`);
    return measureServer(kind, storedData, settings);
  });
  return { name: `${nodes} nodes`, rounds };
}

async function measureServer(kind: Competitor, initialDataDir: string, settings: Settings): Promise<StorageResult> {
  const server = await startServer(kind, { initialDataDir, config: NEVER_SNAPSHOT });
  const pids = server.members.map(({ pid }) => pid);
  const startCpuSeconds = cpuSecondsOf(pids) ?? Number.NaN;
  const startRssBytes = rssBytesOf(pids) ?? Number.NaN;
  const { startUpMs } = server;
  const quiet = await runWriteLoad(server, settings);
  const loadedRssBytes = rssBytesOf(pids) ?? Number.NaN;
  await server.stop();

  const busy = await startServer(kind, { initialDataDir, config: ALWAYS_SNAPSHOT });
  const before = newestSnapshot(busy);
  const duringSnapshots = await runWriteLoad(busy, settings);
  if (newestSnapshot(busy) === before) throw new Error(`${nameOf(kind)} took no snapshot during the measurement`);
  await busy.stop();

  const tools = await measureTools(kind, join(initialDataDir, VERSION_DIR));
  const startSeconds = startUpMs / 1000;
  return { startSeconds, startCpuSeconds, startRssBytes, loadedRssBytes, quiet, duringSnapshots, tools };
}

async function runWriteLoad(server: BenchServer, { warmUpSeconds, measuredSeconds }: Settings) {
  const isFinished = (): boolean => !listDataFiles(server).some((name) => name.startsWith(UNFINISHED_PREFIX));
  await pollUntil(isFinished, { timeoutMs: Number.POSITIVE_INFINITY });
  await waitUntilIdle(server.members.map(({ pid }) => pid));
  await loadServer(server, WRITES, FIRST_WARM_UP_MS, 1000);
  return loadServer(server, WRITES, warmUpSeconds * 1000, measuredSeconds * 1000);
}

const listDataFiles = ({ dataDir }: BenchServer): string[] => readdirSync(join(dataDir ?? '', VERSION_DIR));

/** Includes unfinished snapshots. */
function newestSnapshot(server: BenchServer): string | undefined {
  const names = listDataFiles(server).map((name) => name.replace(UNFINISHED_PREFIX, ''));
  return sortSnapshotNames(names.filter((name) => parseSnapshotName(name) !== null))[0]?.name;
}
