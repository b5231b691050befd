/** Runs under load at the sizes that a real server allows with its default settings. The README lists them. */
import { DEFAULT_MAX_BUFFER_BYTES } from '#04-serialization/binary-archive.js';
import { REQUEST_BUDGET_BYTES } from '#07-standalone-startup/back-pressure/request-budget.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { MAX_SERVER_ID } from '#14-leader-election/quorum-config.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { MAX_COMMIT_LOG_BYTES } from '#32-storage/history/committed-log.js';
import type { Zab } from '#33-outlook/capstone/zab-api.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { Attempt, SilentAttempt } from '../runner/checks/attempt.js';
import { oneOf } from '../runner/checks/comparison.js';
import { host } from '../runner/checks/host.js';
import { reach } from '../runner/checks/situations.js';
import type { Step } from '../runner/checks/step-log.js';
import { BROADCAST_EVENT, Load } from './grade-load.js';
import { Model } from './grade-model.js';
import { elect, settle } from './grade-progress.js';
import { connectionOf, type Scenario, type Server } from './grade-state.js';

const { commitLogCount, globalOutstandingLimit } = withDefaults({ dataDir: '', clientPort: 0 });
/** The host presents the oldest transaction that it keeps as `snapshotZxid`. */
const FULL_LOG = commitLogCount - 1;
/** For three servers. Each throttles only its own clients, and a burst overshoots the limit. */
const FULL_PIPELINE = 4 * globalOutstandingLimit;

interface Sizes {
  /** How many delivered transactions a follower misses, and how many proposals are outstanding when it returns. */
  readonly behind: number;
  readonly outstanding: number;
  readonly voters?: number;
  readonly reconnects?: number;
  /** The zxid in the middle of what server 2 lacks at the start. */
  readonly boundary?: { readonly epoch: number; readonly counter: number };
  /** A student's leader may prefer SNAP, and so never send its own follower a long DIFF. */
  readonly isLedByReference?: boolean;
  /** Server 2 is elected instead, and must not lead server 3, which is ahead by both numbers. */
  readonly isLeaderStale?: boolean;
}

/** Where a narrower integer would overflow. The run's epoch is two higher, and its counters up to 1,002. */
const ZXID_BOUNDARIES = [
  { epoch: 2 ** 16 - 2, counter: 2 ** 16 },
  { epoch: 1, counter: 2 ** 31 },
  { epoch: 2 ** 31 - 3, counter: 2 ** 32 - 1004 },
];

const STALE_LEADER: Sizes = { behind: FULL_LOG + 1, outstanding: FULL_PIPELINE, isLeaderStale: true };

/** At a round number, a batch is exactly full. Small runs come first, because their reports are the simplest. */
export const SIZES: readonly Sizes[] = [
  { behind: 50, outstanding: 40 },
  ...[2, 200, 1024].flatMap((outstanding) =>
    [128, 256, 400, FULL_LOG, FULL_LOG + 1].map((behind) => ({ behind, outstanding })),
  ),
  ...[FULL_LOG, FULL_LOG + 1, 300].map((behind) => ({ behind, outstanding: FULL_PIPELINE })),
  { behind: FULL_LOG, outstanding: 5 * globalOutstandingLimit, voters: 5 },
  { behind: FULL_LOG, outstanding: 1000, isLedByReference: true },
  ...ZXID_BOUNDARIES.flatMap((boundary) => [400, 2000].map((behind) => ({ behind, outstanding: 2, boundary }))),
  { behind: 0, outstanding: 2, voters: 9, reconnects: 300 },
  STALE_LEADER,
];
export const STEP_SIZES: readonly Sizes[] = [
  ...[FULL_LOG, FULL_LOG + 1].map((behind) => ({ behind, outstanding: 1024 })),
  { behind: 2, outstanding: FULL_PIPELINE, reconnects: 2 },
  STALE_LEADER,
];

export const LIMIT_SITUATIONS = {
  logStart: 'a follower that joins is at the start of a full log, with a full pipeline',
  pastLog: 'a follower that joins is just outside a full log, with a full pipeline',
  logBytes: 'the log is cut short by the size of its transactions',
  lateNewLeader: 'a full pipeline precedes NEWLEADER',
  truncated: 'a follower that rejoins has logged a full pipeline',
  overtaken: 'a full pipeline commits before it is on the disk of a follower that joins',
  oneFsync: "one write of the leader's disk commits a full pipeline",
} as const;

/** The ends of the range, and IDs that collide in a bit mask or as a `number`. */
const SERVER_IDS = [0n, 64n, 256n, MAX_SERVER_ID - 1n, MAX_SERVER_ID, 1n, 2n, 3n, 4n].map(serverId);
/** Enough for a handshake and three disk writes, with the longest delays of `Load`. */
const SETTLING_ROUNDS = 40;
const STEPS_PER_HEARTBEAT = 200;

/** A run has up to 100,000 lines, so only a failing one is recorded, and without most of its broadcast. */
export async function runAtLimits(attempt: Attempt, seed: number, zab: Zab, sizes: Sizes): Promise<void> {
  const { referenceModule } = await host().loadBothModules<Zab>();
  const zabOf = (id: number): Zab => (id === 1 && sizes.isLedByReference ? referenceModule : zab);
  const runWith = async (recorder: Attempt): Promise<void> => run(recorder, seed, zabOf, sizes);
  await runWith(new SilentAttempt()).catch(async (error) => {
    const preview = new FoldingAttempt(new SilentAttempt(), []);
    await runWith(preview).catch(() => {});
    attempt.discardSearch();
    await runWith(new FoldingAttempt(attempt, preview.isRoutine));
    throw error;
  });
}

/** Server 1 is elected with a long history. Then server 2 misses writes, and returns. */
function run(attempt: Attempt, seed: number, zabOf: (id: number) => Zab, sizes: Sizes): void {
  const { behind, outstanding, voters = 3, isLedByReference } = sizes;
  const txnBytes = Math.floor(
    Math.min(
      DEFAULT_MAX_BUFFER_BYTES,
      MAX_COMMIT_LOG_BYTES / (behind + 1),
      (voters * REQUEST_BUDGET_BYTES) / outstanding,
    ),
  );
  const logCount = Math.min(FULL_LOG, Math.floor(MAX_COMMIT_LOG_BYTES / txnBytes) - 1);
  if (logCount < FULL_LOG) reach(LIMIT_SITUATIONS.logBytes);
  attempt.record(
    `server 2 will be ${behind} writes behind, with ${outstanding} outstanding, of ${txnBytes} bytes each`,
  );
  attempt.record(`your code sees the servers' IDs as ${SERVER_IDS.slice(0, voters).join(', ')}`);
  if (isLedByReference) attempt.record('the reference solution runs on server 1');
  const model = new Model(attempt, zabOf, { ...createScenario(sizes, logCount), txnBytes }, 'broadcast');
  let steps = 0;
  // Code that scans its log on every event is slow here, but does not hang.
  model.afterStep = () => {
    if (++steps % STEPS_PER_HEARTBEAT === 0) host().emit({ event: 'heartbeat' });
  };
  if (sizes.isLeaderStale) {
    elect(model, 2, [3]);
    settle(model, [2, 3]);
    return;
  }
  const all = model.ensemble.servers.map(({ id }) => id);
  const random = new SeededRandom(seed);
  model.apply({ kind: 'lead', server: 1 });
  const load = new Load(model, random, all, false);
  load.logCount = logCount;
  load.diskBatch = Math.ceil((behind + outstanding + 30) / oneOf(random, [1, 3]));
  load.requireDeliveries();
  load.requireCompletion();
  model.apply({ kind: 'break', server: 2 });
  load.restrictTo(all.filter((id) => id !== 2));
  load.runRound(behind);
  load.requireCompletion();
  rejoinBehindPipeline(model, load, seed, sizes);
  load.restrictTo(all);
  load.requireDeliveries();
}

/**
 * Server 2 returns to a quorum that needs it, while the leader's disk keeps every proposal outstanding. The seed's
 * remainders choose the path, so that a few runs in a row take all of them.
 */
function rejoinBehindPipeline(model: Model, load: Load, seed: number, sizes: Sizes): void {
  const { outstanding, voters = 3, reconnects = seed % 3 } = sizes;
  const all = model.ensemble.servers.map(({ id }) => id);
  const [leader, follower] = model.ensemble.servers as [Server, Server];
  const reachIfFull = (situation: string, count: number): void => {
    if (count >= FULL_PIPELINE) reach(situation);
  };
  const runUntil = (isDone: () => unknown = () => false): void => {
    for (let rounds = 0; rounds < SETTLING_ROUNDS && !isDone(); rounds++) load.runRound(0);
  };
  load.restrictTo(all.slice(0, (voters + 1) / 2));
  load.mayStepDown = true;
  load.stalledDisks = [leader];
  load.runRound(outstanding);
  for (let count = 0; count <= reconnects; count++) {
    const margin = follower.history.length - leader.snapshotCount;
    if (margin === 0) reachIfFull(LIMIT_SITUATIONS.logStart, leader.history.length - leader.deliveredCount);
    if (margin === -1) reachIfFull(LIMIT_SITUATIONS.pastLog, leader.history.length - leader.deliveredCount);
    reachIfFull(LIMIT_SITUATIONS.truncated, follower.history.length - leader.deliveredCount);
    if (count > 0) load.reconnect(follower);
    runUntil(() => connectionOf(follower)?.sent.has('NEWLEADER'));
    if (seed % 2 === 0) {
      // The real host sends NEWLEADER late after a snapshot, and any leader may.
      const messages = connectionOf(follower)?.toFollower ?? [];
      messages.sort((a, b) => Number(a.type === 'NEWLEADER') - Number(b.type === 'NEWLEADER'));
      reachIfFull(LIMIT_SITUATIONS.lateNewLeader, messages.length);
    }
    // If the leader has skipped a proposal, this one makes that a gap.
    load.runRound(1);
    runUntil();
    if (count < reconnects) load.stalledDisks = [leader, follower];
  }
  // An ACK of an earlier connection would now commit what the follower has not written again.
  load.stalledDisks = [follower];
  if (reconnects === 0) load.diskBatch = Number.POSITIVE_INFINITY;
  if (reconnects === 0) reachIfFull(LIMIT_SITUATIONS.oneFsync, leader.history.length - leader.durableCount);
  runUntil();
  if (reconnects > 1) {
    // The other followers commit the pipeline up to its last proposal, so such an ACK would do harm there too.
    const others = model.ensemble.servers.slice((voters + 1) / 2);
    load.stalledDisks = [follower, ...others];
    load.restrictTo(all);
    runUntil();
    for (const { id, history, durableCount } of others) {
      const count = history.length - durableCount - reconnects - 1;
      if (count > 0) model.apply({ kind: 'fsync some', server: id, count });
    }
    runUntil();
    load.stalledDisks = [follower];
  }
  runUntil();
  if (!follower.isServing) reachIfFull(LIMIT_SITUATIONS.overtaken, leader.deliveredCount - follower.durableCount);
  load.stalledDisks = [];
  load.requireCompletion();
}

/** Server 2 is behind, and server 3 has a failed leader's proposals. */
function createScenario({ behind, outstanding, voters = 3, boundary }: Sizes, logCount: number): Scenario {
  const count = Math.max(behind, logCount) + 1;
  const epoch = boundary?.epoch ?? 1;
  const last = boundary ? boundary.counter + behind / 2 : count;
  const historyOf = (length: number): string =>
    Array.from({ length }, (_, index) => `${epoch}:${last - count + 1 + index}`).join(' ');
  const servers = SERVER_IDS.slice(0, voters).map((sid, index) => ({
    sid,
    history: historyOf([count, count - behind, count + outstanding][index] ?? count),
    snapshotCount: index === 0 ? count - logCount : 1,
    currentEpoch: index === 0 ? epoch + 1 : epoch,
    acceptedEpoch: epoch + 1,
  }));
  return { servers, committed: historyOf(count) };
}

/** Repeats a run for another attempt, with a count in place of the middle of each stretch of the broadcast. */
class FoldingAttempt extends Attempt {
  /** For each line, whether it belongs to the broadcast. */
  readonly isRoutine: boolean[] = [];
  private readonly target: Attempt;
  private readonly wasRoutine: readonly boolean[];
  private omittedCount = 0;

  /** @param wasRoutine `isRoutine` of an earlier pass, which tells where each stretch ends */
  constructor(target: Attempt, wasRoutine: readonly boolean[]) {
    super();
    this.target = target;
    this.wasRoutine = wasRoutine;
  }

  override record(text: string, message?: Step['message']): void {
    const index = this.isRoutine.push(BROADCAST_EVENT.test(text)) - 1;
    if ([-1, 0, 1, 2].every((offset) => this.wasRoutine[index + offset])) {
      this.omittedCount++;
      return;
    }
    this.target.model = this.model;
    if (this.omittedCount > 0) this.target.record(`… ${this.omittedCount} more …`);
    this.omittedCount = 0;
    this.target.record(text, message);
  }
}
