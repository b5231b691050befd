/**
 * The finale's scenario: three servers under continuous write load. The leader is killed and restarted, and one worker
 * takes over from another that crashed. At the end, every server must have every acknowledged write.
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#tests/clients/tree-image.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#tests/workloads/ensemble-load.node.js';
import { findLearnerError, LEARNER_FILE_ERROR } from './bisect.js';
import type { Timeline } from './timeline.js';
import { TimelineRecorder } from './timeline-recorder.node.js';
import type { Writer } from './writers.node.js';

const SERVER_IDS = [1, 2, 3];
/** Makes the servers take and purge snapshots within the minute that the run lasts. */
const SETTINGS = { snapCount: '500', 'autopurge.purgeInterval': '1' };
/** The number of writes that each client must complete before and after each event. */
const WRITES_PER_PHASE = 10;
/** The minimum session timeout that these servers grant. */
const SHORT_SESSION_MS = 1000;
/** Discards the clients' warnings, since connection loss is expected here. */
const QUIET_WORLD = realWorld({ log: SILENT_LOG });

export interface FailoverOptions {
  /** The Node.js arguments that run the `zoowalk` command. */
  readonly program: readonly string[];
  /** Starts the clients that write in addition to ours. */
  readonly writers: (servers: string) => readonly Writer[];
  /** The timeout for each step. */
  readonly stepLimitMs: number;
}

export interface FailoverResult {
  /** The number of acknowledged writes, by client name. */
  readonly writes: ReadonlyMap<string, number>;
  readonly nodes: number;
  readonly timeline: Timeline;
  readonly longestStepMs: number;
}

/** The ensemble violated one of ZooKeeper's guarantees. */
export class GuaranteeViolation extends Error {
  override readonly name = 'GuaranteeViolation';
  /** The servers' logs, and the output of any client that exited. */
  readonly log: string;

  constructor(description: string, log: string) {
    super(description);
    this.log = log;
  }
}

/**
 * @param onProgress receives a line as each phase completes
 * @throws {GuaranteeViolation} (as a rejection)
 */
export async function runFailover(
  options: FailoverOptions,
  onProgress: (line: string) => void = () => {},
): Promise<FailoverResult> {
  await using harness = await Harness.open(options);
  const { ensemble } = harness;
  const writers = options.writers(ensemble.connectString);
  try {
    return await new FailoverRun(harness, writers, onProgress).run();
  } finally {
    await Promise.all(writers.map((writer) => writer[Symbol.asyncDispose]()));
  }
}

/** Manages the servers, and fails the current step if one of them fails. */
class Harness implements AsyncDisposable {
  readonly ensemble: EnsembleUnderTest;
  longestStepMs = 0;
  private readonly options: FailoverOptions;
  private readonly killed = new Set<number>();
  private fail = (_: Error): void => {};
  private readonly failed = new Promise<never>((_, reject) => {
    this.fail = reject;
  });

  private constructor(ensemble: EnsembleUnderTest, options: FailoverOptions) {
    this.ensemble = ensemble;
    this.options = options;
    this.failed.catch(() => {});
  }

  static async open(options: FailoverOptions): Promise<Harness> {
    return new Harness(await EnsembleUnderTest.plan(SERVER_IDS, [], SETTINGS), options);
  }

  async start(id: number): Promise<void> {
    this.killed.delete(id);
    const server = await this.ensemble.startZoowalk(id, { program: this.options.program });
    const onFailure = (): void => {
      if (this.killed.has(id)) return;
      const error = findLearnerError(server.logText());
      this.fail(new Error(error === null ? `server ${id} exited` : `${error.message}, at ${error.location}`));
    };
    void server.exited.then(onFailure);
    // After such an error, the server may stay up and retry forever.
    server.waitForLog(LEARNER_FILE_ERROR).then(onFailure, () => {});
  }

  async kill(id: number): Promise<void> {
    this.killed.add(id);
    await this.ensemble.kill(id);
  }

  /**
   * @param description what the step must achieve
   * @throws {GuaranteeViolation} (as a rejection) if it fails or times out
   */
  async step<T>(description: string, run: () => Promise<T>): Promise<T> {
    const { stepLimitMs } = this.options;
    const startMs = performance.now();
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      const error = new Error(`timed out after ${Math.round(stepLimitMs / 1000)} s`);
      timer = setTimeout(() => reject(error), stepLimitMs);
    });
    try {
      return await Promise.race([run(), this.failed, timeout]);
    } catch (error) {
      const { message, cause } = error as Error;
      const causeMessage = cause instanceof Error ? cause.message : '';
      throw new GuaranteeViolation(`${description}: ${message}`, `${this.ensemble.logText()}\n${causeMessage}`);
    } finally {
      clearTimeout(timer);
      this.longestStepMs = Math.max(this.longestStepMs, performance.now() - startMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of SERVER_IDS) this.killed.add(id);
    await this.ensemble[Symbol.asyncDispose]();
  }
}

class FailoverRun {
  private readonly harness: Harness;
  private readonly writers: readonly Writer[];
  private readonly onProgress: (line: string) => void;

  constructor(harness: Harness, writers: readonly Writer[], onProgress: (line: string) => void) {
    this.harness = harness;
    this.writers = writers;
    this.onProgress = onProgress;
  }

  async run(): Promise<FailoverResult> {
    const { harness, writers, onProgress } = this;
    const { ensemble } = harness;
    const leader = await harness.step('Electing a leader', async () => {
      await Promise.all(SERVER_IDS.map((id) => harness.start(id)));
      return ensemble.waitUntilServing();
    });
    onProgress(`Three servers started. Server ${leader} is the leader.`);

    const load = await harness.step('Starting the first client', () =>
      EnsembleLoad.start(ensemble.connectString, '/payout', 1),
    );
    const clients = [{ name: 'our client', acknowledged: load.acknowledged }, ...writers];
    using recorder = new TimelineRecorder(clients);
    for (const writer of writers) writer.start();
    const all = [load, ...writers];
    const waitForAllWrites = (): Promise<unknown> =>
      Promise.all(all.map((client) => client.waitForWrites(WRITES_PER_PHASE)));
    await harness.step('Writing from all clients', waitForAllWrites);
    onProgress(`Clients writing concurrently: ${clients.map(({ name }) => name).join(', ')}.`);

    recorder.recordEvent(`server ${leader} is killed`);
    await harness.kill(leader);
    const newLeader = await harness.step('Failing over to a new leader', () => ensemble.waitUntilServing());
    recorder.recordEvent(`server ${newLeader} leads`);
    await harness.step('Writing after the failover', waitForAllWrites);
    onProgress(`Server ${leader} is killed under load. Server ${newLeader} takes over, and writes continue.`);

    const other = SERVER_IDS.find((id) => id !== leader && id !== newLeader) as number;
    await harness.step('Taking over from a crashed worker', () => checkTakeover(ensemble, newLeader, other));
    recorder.recordEvent('w2 takes over from w1');
    onProgress('w1 crashes while holding /payout/leader. w2 is notified and takes over.');

    await harness.step('Restarting the killed server', async () => {
      await harness.start(leader);
      await ensemble.waitUntilServing();
      recorder.recordEvent(`server ${leader} is back`);
      await waitForAllWrites();
    });
    onProgress(`Server ${leader} restarts and catches up.`);

    const written = await harness.step('Stopping the clients', () => Promise.all(all.map((client) => client.stop())));
    const timeline = recorder.finish();
    const writes = new Map(clients.map(({ name }, index) => [name, written[index] ?? []]));
    const nodes = await harness.step('Verifying the data on every server', () => verifyTrees(ensemble, writes));
    const counts = new Map([...writes].map(([name, paths]) => [name, paths.length]));
    return { writes: counts, nodes, timeline, longestStepMs: harness.longestStepMs };
  }
}

/** The book's running example: when the paying worker dies, another takes over. An ACL keeps its notes private. */
async function checkTakeover(ensemble: EnsembleUnderTest, leader: number, follower: number): Promise<void> {
  const path = '/payout/leader';
  const w1 = await openSession(ensemble.member(follower).clientPort, { timeoutMs: SHORT_SESSION_MS });
  await w1.ok('create', { path, data: null, acl: [...OPEN_ACL_UNSAFE], flags: CreateMode.ephemeral });
  const auth = [{ scheme: 'digest', auth: 'w2:secret' }];
  const w2 = await connect(QUIET_WORLD, ensemble.connectStringOf(leader), { auth });
  const w3 = await connect(QUIET_WORLD, ensemble.connectStringOf(follower));
  w1[Symbol.dispose]();
  for await (const _ of w2.changes(path)) if ((await w2.exists(path)) === null) break;
  const changes = w3.changes(path);
  // After this, the watch is set.
  await changes.next();
  await w2.create(path, 'w2', { mode: CreateMode.ephemeral });
  for await (const _ of changes) if ((await w3.exists(path))?.ephemeralOwner === w2.sessionId) break;
  await w2.create('/payout/notes', 'alice is paid', { acl: CREATOR_ALL_ACL });
  await w3.sync('/payout');
  if (await canRead(w3, '/payout/notes')) throw new Error('w3 read a node that only w2 is allowed to read');
  await w2.delete('/payout/notes');
  await Promise.all([w2.close(), w3.close()]);
}

async function canRead(client: ZooKeeper, path: string): Promise<boolean> {
  try {
    await client.getData(path);
    return true;
  } catch (error) {
    if (error instanceof KeeperException && error.code === ErrorCode.NoAuth) return false;
    throw error;
  }
}

/**
 * @param writes the acknowledged paths, by client name
 * @returns the number of nodes
 * @throws {Error} (as a rejection) if a server lacks a write, or the trees differ
 */
async function verifyTrees(
  ensemble: EnsembleUnderTest,
  writes: ReadonlyMap<string, readonly string[]>,
): Promise<number> {
  let trees = await readTrees(ensemble);
  // A session may expire between two reads and take its ephemeral nodes with it, so retry once.
  if (findDifference(trees) !== null) trees = await readTrees(ensemble);
  for (const [id, tree] of trees) {
    for (const [name, paths] of writes) {
      const lost = paths.filter((path) => tree[path] === undefined);
      if (lost.length === 0) continue;
      const others = lost.length === 1 ? '' : `, and ${lost.length - 1} more`;
      throw new Error(`server ${id} is missing ${lost[0]}, which was acknowledged to ${name}${others}`);
    }
  }
  const difference = findDifference(trees);
  if (difference !== null) throw new Error(difference);
  return Object.keys(trees.get(SERVER_IDS[0] as number) ?? {}).length;
}

async function readTrees(ensemble: EnsembleUnderTest): Promise<Map<number, TreeImage>> {
  const trees = new Map<number, TreeImage>();
  for (const id of SERVER_IDS) {
    using session = await openSession(ensemble.member(id).clientPort);
    await session.ok('sync', { path: '/' });
    trees.set(id, await readTree(session, '/payout'));
  }
  return trees;
}

function findDifference(trees: ReadonlyMap<number, TreeImage>): string | null {
  const [[first, tree], ...others] = [...trees] as [[number, TreeImage], ...[number, TreeImage][]];
  for (const [id, other] of others) {
    const paths = new Set([...Object.keys(tree), ...Object.keys(other)]);
    const path = [...paths].find((candidate) => !isDeepStrictEqual(tree[candidate], other[candidate]));
    if (path !== undefined) return `servers ${first} and ${id} disagree about ${path}`;
  }
  return null;
}
