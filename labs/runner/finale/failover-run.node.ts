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
import { errorIn, FILE_ERROR } from './bisect.js';
import type { Course } from './timeline.js';
import { CourseRecorder } from './timeline-recorder.node.js';
import type { Writer } from './writers.node.js';

const IDS = [1, 2, 3];
/** Snapshots are taken, and purged, within the minute that all of it takes. */
const SETTINGS = { snapCount: '500', 'autopurge.purgeInterval': '1' };
/** So many more nodes from everybody, before and after each thing that happens. */
const WRITES = 10;
/** The shortest that these servers give. */
const SHORT_SESSION_MS = 1000;
/** Clients lose their servers here, and nobody needs to be warned of it. */
const QUIET_WORLD = realWorld({ log: new RealLog({ write: () => {} }) });

export interface Cast {
  /** What Node.js is called with to run the command `zoowalk`. */
  readonly program: readonly string[];
  /** Those who write, beside our client. */
  readonly writers: (servers: string) => readonly Writer[];
  /** So long each step may take. */
  readonly stepLimitMs: number;
}

export interface Proof {
  /** How many writes were acknowledged, by who wrote. */
  readonly writes: ReadonlyMap<string, number>;
  readonly nodes: number;
  readonly course: Course;
  readonly longestStepMs: number;
}

/** Something is not as ZooKeeper promises it. */
export class BrokenPromise extends Error {
  override readonly name = 'BrokenPromise';
  /** What the servers have logged, and what a client has said that has ended. */
  readonly log: string;

  constructor(what: string, log: string) {
    super(what);
    this.log = log;
  }
}

/**
 * @param tell is told what happens, as it happens
 * @throws {BrokenPromise} (as a rejection)
 */
export async function play(cast: Cast, tell: (line: string) => void = () => {}): Promise<Proof> {
  await using stage = await Stage.open(cast);
  const { zoo } = stage;
  const writers = cast.writers(zoo.connectString);
  try {
    return await new Play(stage, writers, tell).run();
  } finally {
    await Promise.all(writers.map((writer) => writer[Symbol.asyncDispose]()));
  }
}

/** The servers, and what can go wrong with them at any time. */
class Stage implements AsyncDisposable {
  readonly zoo: EnsembleUnderTest;
  longestStepMs = 0;
  private readonly cast: Cast;
  private readonly killed = new Set<number>();
  private fail = (_: Error): void => {};
  private readonly failed = new Promise<never>((_, reject) => {
    this.fail = reject;
  });

  private constructor(zoo: EnsembleUnderTest, cast: Cast) {
    this.zoo = zoo;
    this.cast = cast;
    this.failed.catch(() => {});
  }

  static async open(cast: Cast): Promise<Stage> {
    return new Stage(await EnsembleUnderTest.plan(IDS, [], SETTINGS), cast);
  }

  async start(id: number): Promise<void> {
    this.killed.delete(id);
    const server = await this.zoo.startOurs(id, { program: this.cast.program });
    const failed = (): void => {
      if (this.killed.has(id)) return;
      const error = errorIn(server.logText());
      this.fail(new Error(error === null ? `server ${id} has ended` : `${error.what}, at ${error.place}`));
    };
    void server.exited.then(failed);
    // It may live on, and try for ever.
    server.logged(FILE_ERROR).then(failed, () => {});
  }

  async kill(id: number): Promise<void> {
    this.killed.add(id);
    await this.zoo.kill(id);
  }

  /**
   * @param what has to come about
   * @throws {BrokenPromise} (as a rejection) it does not
   */
  async step<T>(what: string, run: () => Promise<T>): Promise<T> {
    const { stepLimitMs } = this.cast;
    const startMs = performance.now();
    let timer: NodeJS.Timeout | undefined;
    const tooLate = new Promise<never>((_, reject) => {
      const error = new Error(`it has not come about within ${Math.round(stepLimitMs / 1000)} s`);
      timer = setTimeout(() => reject(error), stepLimitMs);
    });
    try {
      return await Promise.race([run(), this.failed, tooLate]);
    } catch (error) {
      const { message, cause } = error as Error;
      const lastWords = cause instanceof Error ? cause.message : '';
      throw new BrokenPromise(`${what}: ${message}`, `${this.zoo.logText()}\n${lastWords}`);
    } finally {
      clearTimeout(timer);
      this.longestStepMs = Math.max(this.longestStepMs, performance.now() - startMs);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of IDS) this.killed.add(id);
    await this.zoo[Symbol.asyncDispose]();
  }
}

class Play {
  private readonly stage: Stage;
  private readonly writers: readonly Writer[];
  private readonly tell: (line: string) => void;

  constructor(stage: Stage, writers: readonly Writer[], tell: (line: string) => void) {
    this.stage = stage;
    this.writers = writers;
    this.tell = tell;
  }

  async run(): Promise<Proof> {
    const { stage, writers, tell } = this;
    const { zoo } = stage;
    const leader = await stage.step('Three servers find a leader', async () => {
      await Promise.all(IDS.map((id) => stage.start(id)));
      return zoo.allServe();
    });
    tell(`Three servers have started. Server ${leader} leads.`);

    const load = await stage.step('A client writes', () => EnsembleLoad.start(zoo.connectString, '/payout', 1));
    const clients = [{ name: 'our client', acknowledged: load.acknowledged }, ...writers];
    using recorder = new CourseRecorder(clients);
    for (const writer of writers) writer.begin();
    const all = [load, ...writers];
    const everybodyWrites = (): Promise<unknown> => Promise.all(all.map((one) => one.writes(WRITES)));
    await stage.step('All clients write', everybodyWrites);
    tell(`They write, all at the same time: ${clients.map(({ name }) => name).join(', ')}.`);

    recorder.note(`server ${leader} is killed`);
    await stage.kill(leader);
    const next = await stage.step('The others go on without their leader', () => zoo.allServe());
    recorder.note(`server ${next} leads`);
    await stage.step('All clients write on', everybodyWrites);
    tell(`Server ${leader} is killed, while they write. Server ${next} leads, and they write on.`);

    const other = IDS.find((id) => id !== leader && id !== next) as number;
    await stage.step('A program dies, and another one takes over', () => takeOver(zoo, next, other));
    recorder.note('w2 takes over from w1');
    tell('w1 dies with /payout/leader in its hands. w2 is told of it, and takes over.');

    await stage.step('The killed server comes back', async () => {
      await stage.start(leader);
      await zoo.allServe();
      recorder.note(`server ${leader} is back`);
      await everybodyWrites();
    });
    tell(`Server ${leader} comes back, and catches up.`);

    const written = await stage.step('All clients come to an end', () => Promise.all(all.map((one) => one.stop())));
    const course = recorder.end();
    const writes = new Map(clients.map(({ name }, index) => [name, written[index] ?? []]));
    const nodes = await stage.step('Everything is there, everywhere', () => compare(zoo, writes));
    const counts = new Map([...writes].map(([name, paths]) => [name, paths.length]));
    return { writes: counts, nodes, course, longestStepMs: stage.longestStepMs };
  }
}

/** The story of the whole book: there is one who pays, and when that one is gone, another one. Nobody else reads its notes. */
async function takeOver(zoo: EnsembleUnderTest, leader: number, follower: number): Promise<void> {
  const path = '/payout/leader';
  const w1 = await openSession(zoo.member(follower).clientPort, { timeoutMs: SHORT_SESSION_MS });
  await w1.ok('create', { path, data: null, acl: [...OPEN_ACL_UNSAFE], flags: CreateMode.ephemeral });
  const auth = [{ scheme: 'digest', auth: 'w2:secret' }];
  const w2 = await connect(QUIET_WORLD, zoo.connectStringOf(leader), { auth });
  const w3 = await connect(QUIET_WORLD, zoo.connectStringOf(follower));
  w1[Symbol.dispose]();
  for await (const _ of w2.changes(path)) if ((await w2.exists(path)) === null) break;
  const news = w3.changes(path);
  // Now it is watched.
  await news.next();
  await w2.create(path, 'w2', { mode: CreateMode.ephemeral });
  for await (const _ of news) if ((await w3.exists(path))?.ephemeralOwner === w2.sessionId) break;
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
async function compare(zoo: EnsembleUnderTest, writes: ReadonlyMap<string, readonly string[]>): Promise<number> {
  let trees = await treesOf(zoo);
  // A session that ends takes its nodes along, maybe between two of these.
  if (differenceOf(trees) !== null) trees = await treesOf(zoo);
  for (const [id, tree] of trees) {
    for (const [name, paths] of writes) {
      const lost = paths.filter((path) => tree[path] === undefined);
      if (lost.length === 0) continue;
      const others = lost.length === 1 ? '' : `, and ${lost.length - 1} more`;
      throw new Error(`server ${id} does not have ${lost[0]}, which ${name} was told is written${others}`);
    }
  }
  const difference = differenceOf(trees);
  if (difference !== null) throw new Error(difference);
  return Object.keys(trees.get(IDS[0] as number) ?? {}).length;
}

async function treesOf(zoo: EnsembleUnderTest): Promise<Map<number, TreeImage>> {
  const trees = new Map<number, TreeImage>();
  for (const id of IDS) {
    using session = await openSession(zoo.member(id).clientPort);
    await session.ok('sync', { path: '/' });
    trees.set(id, await readTree(session, '/payout'));
  }
  return trees;
}

function differenceOf(trees: ReadonlyMap<number, TreeImage>): string | null {
  const [[first, tree], ...others] = [...trees] as [[number, TreeImage], ...[number, TreeImage][]];
  for (const [id, other] of others) {
    const paths = new Set([...Object.keys(tree), ...Object.keys(other)]);
    const path = [...paths].find((one) => !isDeepStrictEqual(tree[one], other[one]));
    if (path !== undefined) return `servers ${first} and ${id} say different things of ${path}`;
  }
  return null;
}
