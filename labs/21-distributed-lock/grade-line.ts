/** Workers in the learner's line, before a simulated server. Who has the turn, and who waits, is told in words. */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { LockNode } from '#21-distributed-lock/lock-internals.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type LineModule = typeof import('#21-distributed-lock/lock-internals.js');

export const DIRECTORY = '/payout/lock';
const KIND = 'lock-';
/** Long enough for all to hear of everything, and to be connected again. */
const REST_MS = 300;
const RETRY_DELAY_MS = 20;

/** How somebody gets in line: with a node that was made for it, or all by the learner's code. */
export type Way = 'waitUntilAcquired' | 'acquireLock';

interface Worker {
  way: Way;
  readonly client: ZooKeeper;
  state: string;
  place: LockNode | null;
  controller: AbortController;
}

const OUTSIDE = 'is not in line';
const WAITS = 'waits';
const HAS_IT = 'has the turn';
const GONE = 'is told that its node is gone';

export class LineUnderTest {
  readonly zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
  private readonly attempt: Attempt;
  private readonly module: LineModule;
  private readonly workers = new Map<string, Worker>();
  /** What went wrong in the learner's code while nobody was looking. */
  private failure: { readonly error: unknown } | null = null;

  private constructor(attempt: Attempt, module: LineModule) {
    this.attempt = attempt;
    this.module = module;
  }

  static async of(attempt: Attempt, module: LineModule, ...names: readonly string[]): Promise<LineUnderTest> {
    const line = new LineUnderTest(attempt, module);
    const { zoo, workers } = line;
    await zoo.settle(zoo.start());
    for (const name of names) {
      const client = await zoo.settle(zoo.connect(name, { retryDelayMs: RETRY_DELAY_MS }));
      workers.set(name, {
        client,
        way: 'waitUntilAcquired',
        state: OUTSIDE,
        place: null,
        controller: new AbortController(),
      });
    }
    return line;
  }

  // ------------------------------------------------------------------------------------ what workers do

  /** A node is made for it, and it waits for its turn. */
  async waits(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITS || worker.state === HAS_IT) return;
    const { client } = worker;
    worker.way = 'waitUntilAcquired';
    await this.zoo.settle(client.ensurePath(DIRECTORY));
    const path = `${DIRECTORY}/_c_${idOf(name)}-${KIND}`;
    const mode = CreateMode.ephemeralSequential;
    const created = await this.zoo.settle(client.createWithStat(path, name, { mode }));
    this.attempt.record(`${name} gets in line as ${created.path.slice(-15)}: waitUntilAcquired(signal)`);
    const place = new this.module.LockNode(client, this.line(name), created);
    worker.place = place;
    this.follow(worker, async (signal) => ((await place.waitUntilAcquired(signal)) ? place : null));
    await this.rest();
  }

  async takesTurn(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITS || worker.state === HAS_IT) return;
    worker.way = 'acquireLock';
    this.attempt.record(`${name} gets in line: acquireLock(client, line, signal)`);
    this.follow(worker, (signal) => this.module.acquireLock(worker.client, this.line(name), signal));
    await this.rest();
  }

  /** Who has the turn, or had it, lets the next one go. @returns whether its signal says so */
  async leaves(name: string): Promise<boolean> {
    const worker = this.worker(name);
    if (worker.place === null || worker.state !== HAS_IT) return true;
    const { signal } = worker.place;
    this.attempt.record(`${name} leaves: leave()`);
    await this.zoo.settle(worker.place.release());
    worker.place = null;
    worker.state = OUTSIDE;
    await this.rest();
    return signal.aborted;
  }

  async givesUp(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state !== WAITS) return;
    this.attempt.record(`${name} has no patience any more: its signal is aborted`);
    worker.controller.abort(new Error('no patience any more'));
    await this.rest();
    const { place, way, client } = worker;
    // Who uses nothing but `waitUntilAcquired` is taken out by the check, if it has stopped waiting.
    if (way === 'waitUntilAcquired' && place && !this.isWaiting(name)) await this.zoo.settle(client.delete(place.path));
  }

  // ------------------------------------------------------------------------------------ what befalls them

  /** Somebody deletes the node with a shell. */
  async nodeGoes(name: string): Promise<void> {
    const path = this.zoo.nodes().find(({ data }) => String(data) === name)?.path;
    if (path === undefined) return;
    this.attempt.record(`somebody deletes the node of ${name}`);
    await this.zoo.settle(this.worker(name).client.delete(path));
    await this.rest();
  }

  /** Nobody was in it for a while, and the server has removed it. */
  async directoryGoes(): Promise<void> {
    this.attempt.record(`${DIRECTORY} is removed, since it is empty`);
    const [worker] = this.workers.values();
    await this.zoo.settle(worker?.client.delete(DIRECTORY) ?? Promise.reject());
  }

  async losesConnection(name: string): Promise<void> {
    this.attempt.record(`${name} loses its connection, and has another one soon`);
    this.zoo.simulation.network.breakConnections(name, 'server');
    await this.rest();
  }

  /** Its program ends in good order. */
  async closes(name: string): Promise<void> {
    this.attempt.record(`the client of ${name} is closed`);
    await this.zoo.settle(this.worker(name).client.close());
    await this.rest();
  }

  /** @throws what went wrong in the learner's code */
  async rest(): Promise<void> {
    await this.zoo.simulation.runFor(REST_MS);
    if (this.failure) throw this.failure.error;
  }

  // ----------------------------------------------------------------------------------------- what is seen

  wayOf(name: string): Way {
    return this.worker(name).way;
  }

  isWaiting(name: string): boolean {
    return this.worker(name).state === WAITS;
  }

  expectStates(expected: Record<string, string>): void {
    this.attempt.equal(this.states(), expected, 'who does what');
  }

  states(): Record<string, string> {
    return Object.fromEntries([...this.workers].map(([name, { state }]) => [name, state]));
  }

  /** Whether somebody who has the turn, or had it, was told that it may be lost. */
  isTold(name: string): boolean {
    const { place, state } = this.worker(name);
    return state === HAS_IT && (place?.signal.aborted ?? false);
  }

  /** The fencing token of somebody who has the turn. */
  tokenOf(name: string): bigint {
    return (this.worker(name).place as LockNode).token;
  }

  /** Whether the server removes the directory when it was empty for a while. */
  get isContainer(): boolean {
    const tree = this.zoo.server?.tree;
    const directory = tree?.get(DIRECTORY);
    return !!directory && tree?.kind(directory.ephemeralOwner) === 'container';
  }

  /** Whose nodes are in the directory, in the order in which they came. */
  inLine(): string[] {
    return this.zoo
      .nodes()
      .filter(({ path }) => path.startsWith(`${DIRECTORY}/`))
      .sort((a, b) => Number(a.stat.czxid - b.stat.czxid))
      .map(({ data }) => String(data));
  }

  // ---------------------------------------------------------------------------------------------- helpers

  /** @param run gives the place with the turn, or null when the node is gone */
  private follow(worker: Worker, run: (signal: AbortSignal) => Promise<LockNode | null>): void {
    const controller = new AbortController();
    Object.assign(worker, { controller, state: WAITS });
    run(controller.signal).then(
      (place) => {
        worker.place = place;
        worker.state = place === null ? GONE : HAS_IT;
      },
      (error: unknown) => {
        worker.state = OUTSIDE;
        if (!controller.signal.aborted) this.failure ??= { error };
      },
    );
  }

  private line(name: string) {
    const { findPredecessor, sequenceNumberOf } = this.module;
    return {
      directory: DIRECTORY,
      name: KIND,
      data: name,
      blocker: (names: readonly string[], own: string) => findPredecessor(sequenceNumberOf(own, KIND), names, [KIND]),
    };
  }

  private worker(name: string): Worker {
    const worker = this.workers.get(name);
    if (worker === undefined) throw new Error(`there is no worker ${name}`);
    return worker;
  }
}

/** The later in the alphabet, the earlier the id: who sorts by whole names has them the wrong way round. */
export const idOf = (name: string): string =>
  `${String(99 - Number(name.slice(1))).padStart(8, 'f')}-0000-4000-8000-000000000000`;
