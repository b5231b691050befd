/**
 * The restart benchmark: recovery from the files that a server itself leaves behind when it crashes under write load.
 *
 *     create the znodes → update some until two more snapshots have begun → SIGKILL → restart → verify
 *
 * The newest snapshot is then incomplete, so the server has to replay the whole log since the previous one.
 */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { LatencyHistogram } from '#runtime/latency-histogram.js';
import { eventually } from '#tests/harness/eventually.node.js';
import type { Progress } from '../interleave.node.js';
import { type LoadCounters, type LoadSession, openLoadSession } from '../load/load-session.node.js';
import { withTimeout } from '../load/timeout.node.js';
import type { MeasurementSeries, RestartResult, Settings, WritePhase } from '../results.js';
import { repeatRounds } from '../rounds.node.js';
import { type StandaloneServer, startServer } from '../servers/bench-server.node.js';
import { type Competitor, nameOf } from '../servers/competitors.node.js';
import { setData, type Workload, workloads } from '../workloads.js';
import { updatedPath, verifyRecovery } from './verify.node.js';

const SESSIONS = 10;
const OUTSTANDING = 16;
const SNAPSHOTS = 2;
const POLL_INTERVAL_MS = 10;
/** The timeout of a phase is this, plus a millisecond per znode. */
const MIN_TIMEOUT_MS = 300_000;

/** @throws {Error} (as a rejection) if a server fails or loses an acknowledged write */
export async function measureRestarts(
  nodes: number,
  kinds: readonly Competitor[],
  settings: Pick<Settings, 'rounds'>,
  progress: Progress,
): Promise<MeasurementSeries<RestartResult>> {
  const rounds = await repeatRounds(settings.rounds, kinds, async (kind, round) => {
    const title = `restart: round ${round} of ${settings.rounds}, ${nameOf(kind)}`;
    let server = await startServer(kind);
    try {
      const { answered, ...phases } = await loadAndKill(server, nodes, (text) => progress(`${title}: ${text}`));
      progress(`${title}: killed; restarting`);
      server = await server.restart();
      await verifyRecovery(server.port, nodes, answered);
      return { nodes, restartSeconds: server.startUpMs / 1000, ...phases };
    } catch (error) {
      throw new Error(`${title}: ${(error as Error).message}\n${server.lastOutput()}`);
    } finally {
      await server.stop();
    }
  });
  return { name: `${nodes} nodes`, rounds };
}

interface LoadOutcome extends Pick<RestartResult, 'creates' | 'updates'> {
  /** The number of updates that each session had acknowledged. */
  readonly answered: readonly number[];
}

async function loadAndKill(server: StandaloneServer, nodes: number, progress: Progress): Promise<LoadOutcome> {
  const timeoutMs = MIN_TIMEOUT_MS + nodes;
  const create = workloads.get('create') as Workload;
  progress(`creating ${nodes} znodes`);
  const creating = await openWriters(server);
  const parents = create.nodes();
  const preparing = (creating.sessions[0] as LoadSession).loop(parents, OUTSTANDING, parents.length);
  await withTimeout(timeoutMs, 'the parents to be created', preparing);
  const creates = await record(creating.counts, () => {
    const loops = creating.sessions.map((session, i) =>
      session.loop(create.requests(i), OUTSTANDING, Math.ceil((nodes - i) / SESSIONS)),
    );
    return withTimeout(timeoutMs, 'the znodes to be created', Promise.all(loops));
  });
  await Promise.all(creating.sessions.map((session) => session.close()));

  progress(`writing until ${SNAPSHOTS} more snapshots begin`);
  const { sessions, counts } = await openWriters(server);
  const loops = sessions.map((session, i) => session.loop([setData(updatedPath(i))], OUTSTANDING));
  const updates = await record(counts, () => Promise.race([waitForSnapshots(server.dataDir, timeoutMs), ...loops]));
  await server.kill();
  await Promise.allSettled(loops);
  assertNoErrors(counts);
  return { creates, updates, answered: sessions.map(({ answered }) => answered) };
}

async function openWriters({ port }: StandaloneServer): Promise<{ sessions: LoadSession[]; counts: LoadCounters }> {
  const counts = { recording: false, operations: 0, latencies: new LatencyHistogram(), errors: new Map() };
  const opening = Promise.all(Array.from({ length: SESSIONS }, () => openLoadSession({ port }, counts)));
  return { sessions: await withTimeout(MIN_TIMEOUT_MS, 'sessions to open', opening), counts };
}

async function record(counts: LoadCounters, load: () => Promise<unknown>): Promise<WritePhase> {
  const startMs = performance.now();
  counts.recording = true;
  await load();
  counts.recording = false;
  assertNoErrors(counts);
  const { operations, latencies } = counts;
  return { operations, opsPerSecond: (operations * 1000) / (performance.now() - startMs), maxUs: latencies.maxUs };
}

function assertNoErrors({ errors }: LoadCounters): void {
  if (errors.size > 0) throw new Error(`the server returned errors: ${[...errors.keys()].join(', ')}`);
}

async function waitForSnapshots(dataDir: string, timeoutMs: number): Promise<void> {
  const list = async (): Promise<string[]> => snapshotZxids(await readdir(join(dataDir, VERSION_DIR)));
  const seen = new Set(await list());
  const target = seen.size + SNAPSHOTS;
  const haveBegun = async (): Promise<boolean> => {
    for (const zxid of await list()) seen.add(zxid);
    return seen.size >= target;
  };
  await eventually(`${SNAPSHOTS} snapshots have begun`, haveBegun, undefined, {
    timeoutMs,
    intervalMs: POLL_INTERVAL_MS,
  });
}

/** Zoowalk writes a snapshot under a temporary name that contains the final one, so the zxid identifies it. */
export const snapshotZxids = (fileNames: readonly string[]): string[] =>
  fileNames.flatMap((name) => /snapshot\.([0-9a-f]+)/.exec(name)?.[1] ?? []);
