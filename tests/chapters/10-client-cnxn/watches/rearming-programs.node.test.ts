/**
 * Runs generated watcher programs through dropped connections, expiries and changes. All of their watchers come from one
 * wrapper, so the client cannot tell them apart by their code. No wanted call may be lost, and drops must not multiply them.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { setCallTracker } from '#10-client-cnxn/watches/rearming.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { retry } from '#13-curator/retry.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

/** The reads that a program can watch with. Programs refer to them by index. */
const READS = [
  ['getData', '/a'],
  ['getChildren', '/a'],
  ['exists', '/b'],
  ['getData', '/c'],
] as const;
const ALL_READS = READS.map((_, index) => index);

/** Stops a program whose watchers multiply, before it exhausts the memory. */
const MAX_CALLS = 10_000;
/** Changes may multiply a loader's closures, as they do in Java, so a program ends once a step costs this many calls. */
const ENOUGH_CALLS = 100;
/** A chain of watchers advances by at least one watch per drop. */
const SETTLING_DROPS = READS.length;

/** On every event, the watcher of read `i` sets the watches `next[i]`. At least one call per change is wanted. */
interface Loader {
  readonly first: readonly number[];
  readonly next: readonly (readonly number[])[];
  readonly style: 'at once' | 'one closure' | 'one by one';
}

/** A watcher that sets itself again and starts watchers on another read, every one of which is wanted. */
interface Starter {
  readonly reads: readonly number[];
  readonly trigger: 'change' | 'reconnect';
  readonly count: number;
  readonly inner: 'sets nothing' | "sets the starter's watch" | 'sets itself';
}

/** A change may happen while the client is disconnected. */
interface Step {
  readonly fault: 'drop' | 'expiry' | null;
  readonly changed: string | null;
}

const someReads = fc.shuffledSubarray(ALL_READS, { minLength: 1 });
const loaders: fc.Arbitrary<Loader> = fc.record({
  first: someReads,
  next: fc.oneof(
    someReads.map((reads) => READS.map(() => reads)),
    fc.constant(ALL_READS.map((index) => ALL_READS.slice(index))),
    fc.constant(ALL_READS.map((index) => [(index + 1) % READS.length])),
    fc.tuple(...READS.map(() => someReads)),
  ),
  style: fc.constantFrom('at once', 'one closure', 'one by one'),
});
const starters: fc.Arbitrary<Starter> = fc.record({
  reads: fc.shuffledSubarray(ALL_READS, { minLength: 2, maxLength: 2 }),
  trigger: fc.constantFrom('change', 'reconnect'),
  count: fc.integer({ min: 1, max: 5 }),
  inner: fc.constantFrom('sets nothing', "sets the starter's watch", 'sets itself'),
});
const steps: fc.Arbitrary<Step> = fc.record({
  fault: fc.constantFrom(null, null, 'drop', 'drop', 'expiry'),
  changed: fc.constantFrom(null, '/a', '/b', '/c'),
});

beforeAll(() => setCallTracker(new AsyncLocalStorage()));
afterAll(() => setCallTracker(null));

test('watcher programs lose no wanted call, and the calls per drop do not grow', async () => {
  const programs = fc.record({
    loaders: fc.array(loaders, { maxLength: 2 }),
    starters: fc.array(starters, { maxLength: 2 }),
    steps: fc.array(steps, { maxLength: 8 }),
  });
  const property = fc.property(programs, async (program) => {
    const run = await Run.start();
    for (const [index, loader] of program.loaders.entries()) void load(run, `loader ${index}`, loader, loader.first);
    for (const [index, starter] of program.starters.entries()) start(run, `starter ${index}`, starter);
    for (const step of program.steps) if ((await run.step(step)) > ENOUGH_CALLS) break;
    run.startsWatchers = false;
    for (let i = 0; i < SETTLING_DROPS; i++) await run.drop();
    const settled = await run.drop();
    expect(settled, 'calls per drop').toBeGreaterThanOrEqual(program.loaders.length + program.starters.length);
    expect(await run.drop(), 'calls per drop').toBeLessThanOrEqual(settled);
    run.onlyRecordsCalls = true;
    for (const changed of ['/a', '/b', '/c']) await run.step({ fault: null, changed });
  });
  await fc.assert(property, { numRuns: 30 });
});

test('a loader of two znodes costs four calls per drop, and each drop adds two calls to a change', async () => {
  const run = await Run.start();
  void load(run, 'loader', { first: [], next: READS.map(() => [2, 3]), style: 'at once' }, [2, 3]);
  for (let i = 0; i < 10; i++) expect(await run.drop()).toBe(4);
  expect(await run.step({ fault: null, changed: '/b' })).toBe(21);
  // The change adds one unmuted closure on the other znode. The twenty muted ones have muted successors.
  expect(await run.drop()).toBe(6);
});

test('a subscriber that another one stops and starts on every event sees the next change', async () => {
  const run = await Run.start();
  const follow = (name: string, read: number, onData: () => void): (() => void) => {
    let isStopped = false;
    const next = async (): Promise<void> => {
      if (isStopped) return;
      await run.watch(name, read, run.wrap(name, next), 10_000);
      if (!isStopped) onData();
    };
    void next();
    return () => {
      isStopped = true;
    };
  };
  let stop = (): void => {};
  let reads = 0;
  follow('outer', 0, () => {
    stop();
    stop = follow('inner', 3, () => reads++);
  });
  for (let round = 0; round < 10; round++) {
    await run.outage();
    await run.outage();
    reads = 0;
    await run.step({ fault: null, changed: '/c' });
    expect(reads).toBe(1);
  }
});

async function load(run: Run, name: string, loader: Loader, reads: readonly number[]): Promise<void> {
  const watcherThatSets = (next: readonly number[]): Watcher => run.wrap(name, () => load(run, name, loader, next));
  const shared = loader.style === 'one closure' ? watcherThatSets(reads) : null;
  for (const read of reads) {
    const isSet = run.watch(name, read, shared ?? watcherThatSets(loader.next[read] ?? []));
    if (loader.style === 'one by one') await isSet;
  }
}

function start(run: Run, name: string, { reads: [outer = 0, other = 0], trigger, count, inner }: Starter): void {
  let started = 0;
  const watch = (who: string, read: number, callback: Watcher): void =>
    void run.watch(who, read, run.wrap(who, callback));
  const watchInner = (who: string): void =>
    watch(who, other, () => {
      if (inner === 'sets itself') watchInner(who);
      else if (inner !== 'sets nothing' && run.startsWatchers) watch(`${name}, leaf ${++started}`, outer, () => {});
    });
  const onEvent = ({ type, state }: WatchedEvent): void => {
    watch(name, outer, onEvent);
    const isTrigger = trigger === 'change' ? type !== 'None' : type === 'None' && state === 'SyncConnected';
    for (let i = 0; isTrigger && run.startsWatchers && i < count; i++) watchInner(`${name}, inner ${++started}`);
  };
  watch(name, outer, onEvent);
}

/** One client and its server. It records which watchers are waiting for each znode. */
class Run {
  startsWatchers = true;
  onlyRecordsCalls = false;
  private calls = 0;
  /** Both hold a watcher's name and a path. */
  private readonly waiting = new Set<string>();
  private readonly notified = new Set<string>();
  private readonly zoo: SimulatedServer;
  private readonly client: ZooKeeper;
  private readonly writer: ZooKeeper;

  static async start(): Promise<Run> {
    const zoo = new SimulatedServer({ seed: 1 });
    await zoo.settle(zoo.start());
    const writer = await zoo.settle(zoo.connect('bob'));
    await zoo.settle(Promise.all(['/a', '/b', '/c'].map((path) => writer.create(path))));
    return new Run(zoo, await zoo.settle(zoo.connect('alice', { renewSession: true, retryDelayMs: 10 })), writer);
  }

  private constructor(zoo: SimulatedServer, client: ZooKeeper, writer: ZooKeeper) {
    this.zoo = zoo;
    this.client = client;
    this.writer = writer;
  }

  wrap(name: string, callback: Watcher): Watcher {
    return (event) => {
      this.notified.add(`${name} ${event.path}`);
      if (!this.onlyRecordsCalls && ++this.calls < MAX_CALLS) callback(event);
    };
  }

  async watch(name: string, read: number, watch: Watcher, maxDelayMs = 100): Promise<void> {
    const [method, path] = READS[read] ?? READS[0];
    await retry<unknown>(this.client, () => this.client[method](path, { watch }), { maxDelayMs });
    this.waiting.add(`${name} ${path}`);
  }

  drop(): Promise<number> {
    return this.step({ fault: 'drop', changed: null });
  }

  /** Lasts long enough for the retries to back off, so that they succeed in a random order. */
  async outage(): Promise<void> {
    const { zoo } = this;
    await zoo.simulation.runFor(1000);
    await zoo.settle(zoo.stop());
    await zoo.simulation.runFor(10_000);
    await zoo.settle(zoo.start());
    await zoo.simulation.runFor(11_000);
  }

  /** Checks that a change reaches every watcher that waits for it, and returns the number of calls. */
  async step({ fault, changed }: Step): Promise<number> {
    const { zoo, client, writer } = this;
    const { network } = zoo.simulation;
    await zoo.simulation.runFor(1000);
    const wanted = [...this.waiting].filter((one) => one.endsWith(` ${changed}`));
    for (const one of wanted) this.waiting.delete(one);
    this.notified.clear();
    this.calls = 0;
    if (fault === 'drop') network.breakConnections('alice', 'server');
    if (fault === 'expiry') network.partition('alice', 'server');
    if (fault) await zoo.settle(client.until(fault === 'drop' ? 'suspended' : 'lost'));
    if (changed)
      await zoo.settle(
        writer.multi([
          { op: 'delete', path: changed },
          { op: 'create', path: changed },
        ]),
      );
    network.heal();
    await zoo.settle(client.until('connected'));
    await zoo.simulation.runFor(1000);
    expect(this.calls, 'calls').toBeLessThan(MAX_CALLS);
    expect(
      wanted.filter((one) => !this.notified.has(one)),
      'lost calls',
    ).toEqual([]);
    return this.calls;
  }
}
