/**
 * Three servers that are one ZooKeeper, under the hands of clients that write all the time. The leader is killed, and comes back;
 * a program dies, and another one takes over. In the end everything that was acknowledged has to be there, everywhere.
 */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect } from '#10-client-cnxn/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { openSession } from '#testing/clients/raw-session.node.js';
import { readTree, type TreeImage } from '#testing/clients/tree-image.js';
import { EnsembleUnderTest } from '#testing/processes/ensemble-under-test.node.js';
import { EnsembleLoad } from '#testing/workloads/ensemble-load.node.js';
import { findLearnerError, LEARNER_FILE_ERROR } from './bisect.js';
import type { Timeline } from './timeline.js';
import { TimelineRecorder } from './timeline-recorder.node.js';
import type { Writer } from './writers.node.js';

const SERVER_IDS = [1, 2, 3];
/** Snapshots are taken, and purged, within the minute that all of it takes. */
const SETTINGS = { snapCount: '500', 'autopurge.purgeInterval': '1' };
/** So many more nodes from everybody, before and after each thing that happens. */
const WRITES_PER_PHASE = 10;
/** The shortest that these servers give. */
const SHORT_SESSION_MS = 1000;
/** Clients lose their servers here, and nobody needs to be warned of it. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

export interface FailoverOptions {
  /** What Node.js is called with to run the command `zoowalk`. */
  readonly program: readonly string[];
  /** Those who write, beside our client. */
  readonly writers: (servers: string) => readonly Writer[];
  /** So long each step may take. */
  readonly stepLimitMs: number;
}

export interface FailoverResult {
  /** How many writes were acknowledged, by who wrote. */
  readonly writes: ReadonlyMap<string, number>;
  readonly nodes: number;
  readonly timeline: Timeline;
  readonly longestStepMs: number;
}

/** Something is not as ZooKeeper promises it. */
export class GuaranteeViolation extends Error {
  override readonly name = 'GuaranteeViolation';
  /** What the servers have logged, and what a client has said that has ended. */
  readonly log: string;

  constructor(description: string, log: string) {
    super(description);
    this.log = log;
  }
}

/**
 * @param onProgress is told what happens, as it happens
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

/** The servers, and what can go wrong with them at any time. */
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
      this.fail(new Error(error === null ? `server ${id} has ended` : `${error.message}, at ${error.location}`));
    };
    void server.exited.then(onFailure);
    // It may live on, and try for ever.
    server.waitForLog(LEARNER_FILE_ERROR).then(onFailure, () => {});
  }

  async kill(id: number): Promise<void> {
    this.killed.add(id);
    await this.ensemble.kill(id);
  }

  /**
   * @param what has to come about
   * @throws {GuaranteeViolation} (as a rejection) it does not
   */
  async step<T>(description: string, run: () => Promise<T>): Promise<T> {
    const { stepLimitMs } = this.options;
    const startMs = performance.now();
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      const error = new Error(`it has not come about within ${Math.round(stepLimitMs / 1000)} s`);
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
    const leader = await harness.step('Three servers find a leader', async () => {
      await Promise.all(SERVER_IDS.map((id) => harness.start(id)));
      return ensemble.waitUntilServing();
    });
    onProgress(`Three servers have started. Server ${leader} leads.`);

    const load = await harness.step('A client writes', () => EnsembleLoad.start(ensemble.connectString, '/payout', 1));
    const clients = [{ name: 'our client', acknowledged: load.acknowledged }, ...writers];
    using recorder = new TimelineRecorder(clients);
    for (const writer of writers) writer.start();
    const all = [load, ...writers];
    const waitForAllWrites = (): Promise<unknown> =>
      Promise.all(all.map((client) => client.waitForWrites(WRITES_PER_PHASE)));
    await harness.step('All clients write', waitForAllWrites);
    onProgress(`They write, all at the same time: ${clients.map(({ name }) => name).join(', ')}.`);

    recorder.recordEvent(`server ${leader} is killed`);
    await harness.kill(leader);
    const newLeader = await harness.step('The others go on without their leader', () => ensemble.waitUntilServing());
    recorder.recordEvent(`server ${newLeader} leads`);
    await harness.step('All clients write on', waitForAllWrites);
    onProgress(`Server ${leader} is killed, while they write. Server ${newLeader} leads, and they write on.`);

    const other = SERVER_IDS.find((id) => id !== leader && id !== newLeader) as number;
    await harness.step('A program dies, and another one takes over', () => checkTakeover(ensemble, newLeader, other));
    recorder.recordEvent('w2 takes over from w1');
    onProgress('w1 dies with /payout/leader in its hands. w2 is told of it, and takes over.');

    await harness.step('The killed server comes back', async () => {
      await harness.start(leader);
      await ensemble.waitUntilServing();
      recorder.recordEvent(`server ${leader} is back`);
      await waitForAllWrites();
    });
    onProgress(`Server ${leader} comes back, and catches up.`);

    const written = await harness.step('All clients come to an end', () =>
      Promise.all(all.map((client) => client.stop())),
    );
    const timeline = recorder.finish();
    const writes = new Map(clients.map(({ name }, index) => [name, written[index] ?? []]));
    const nodes = await harness.step('Everything is there, everywhere', () => verifyTrees(ensemble, writes));
    const counts = new Map([...writes].map(([name, paths]) => [name, paths.length]));
    return { writes: counts, nodes, timeline, longestStepMs: harness.longestStepMs };
  }
}

/** The story of the whole book: there is one who pays, and when that one is gone, another one. Nobody else reads its notes. */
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
  // Now it is watched.
  await changes.next();
  await w2.create(path, 'w2', { mode: CreateMode.ephemeral });
  for await (const _ of changes) if ((await w3.exists(path))?.ephemeralOwner === w2.sessionId) break;
  await w2.create('/payout/notes', 'alice is paid', { acl: CREATOR_ALL_ACL });
  await w3.sync('/payout');
  if (await canRead(w3, '/payout/notes')) throw new Error('w3 has read what only w2 may read');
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
 * @param writes what was acknowledged, by who wrote it
 * @returns how many nodes there are
 * @throws {Error} (as a rejection) a server lacks one of them, or has another tree than the others
 */
async function verifyTrees(
  ensemble: EnsembleUnderTest,
  writes: ReadonlyMap<string, readonly string[]>,
): Promise<number> {
  let trees = await readTrees(ensemble);
  // A session that ends takes its nodes along, maybe between two of these.
  if (findDifference(trees) !== null) trees = await readTrees(ensemble);
  for (const [id, tree] of trees) {
    for (const [name, paths] of writes) {
      const lost = paths.filter((path) => tree[path] === undefined);
      if (lost.length === 0) continue;
      const others = lost.length === 1 ? '' : `, and ${lost.length - 1} more`;
      throw new Error(`server ${id} does not have ${lost[0]}, which ${name} was told is written${others}`);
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
    if (path !== undefined) return `servers ${first} and ${id} say different things of ${path}`;
  }
  return null;
}
