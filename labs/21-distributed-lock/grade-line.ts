/**
 * A test harness that runs workers on the learner's lock code against a simulated server, and reports their states as
 * text.
 */

import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { LockNode } from '#21-distributed-lock/lock-internals.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import type { Attempt } from '../runner/checks/attempt.js';

export type LineModule = typeof import('#21-distributed-lock/lock-internals.js');

export const DIRECTORY = '/payout/lock';
const KIND = 'lock-';
/** Long enough for all notifications to arrive and all clients to reconnect. */
const REST_MS = 300;
const RETRY_DELAY_MS = 20;

/** How a worker joins the queue: with a node that the harness creates, or entirely through the learner's code. */
export type Way = 'waitUntilAcquired' | 'acquireLock';

interface Worker {
  way: Way;
  readonly client: ZooKeeper;
  state: string;
  place: LockNode | null;
  controller: AbortController;
}

const OUTSIDE = 'is not in the queue';
const WAITS = 'waits';
const HAS_IT = 'holds the lock';
const GONE = 'found its node deleted';

export class LineUnderTest {
  readonly zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
  private readonly attempt: Attempt;
  private readonly module: LineModule;
  private readonly workers = new Map<string, Worker>();
  /** The first error that the learner's code threw in the background. */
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

  // -------------------------------------------------------------------------------------- worker actions

  /** Creates a node for the worker and calls `waitUntilAcquired`. */
  async waits(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITS || worker.state === HAS_IT) return;
    const { client } = worker;
    worker.way = 'waitUntilAcquired';
    await this.zoo.settle(client.ensurePath(DIRECTORY));
    const path = `${DIRECTORY}/_c_${idOf(name)}-${KIND}`;
    const mode = CreateMode.ephemeralSequential;
    const created = await this.zoo.settle(client.createWithStat(path, name, { mode }));
    this.attempt.record(`${name} joins the queue as ${created.path.slice(-15)}: waitUntilAcquired(signal)`);
    const place = new this.module.LockNode(client, this.line(name), created);
    worker.place = place;
    this.follow(worker, async (signal) => ((await place.waitUntilAcquired(signal)) ? place : null));
    await this.rest();
  }

  async takesTurn(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITS || worker.state === HAS_IT) return;
    worker.way = 'acquireLock';
    this.attempt.record(`${name} joins the queue: acquireLock(client, lockSpec, signal)`);
    this.follow(worker, (signal) => this.module.acquireLock(worker.client, this.line(name), signal));
    await this.rest();
  }

  /** Releases the lock if the worker has acquired it. @returns whether its signal is aborted afterward */
  async leaves(name: string): Promise<boolean> {
    const worker = this.worker(name);
    if (worker.place === null || worker.state !== HAS_IT) return true;
    const { signal } = worker.place;
    this.attempt.record(`${name} releases the lock: release()`);
    await this.zoo.settle(worker.place.release());
    worker.place = null;
    worker.state = OUTSIDE;
    await this.rest();
    return signal.aborted;
  }

  async givesUp(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state !== WAITS) return;
    this.attempt.record(`${name} stops waiting: the signal passed to it is aborted`);
    worker.controller.abort(new Error('aborted by the caller'));
    await this.rest();
    const { place, way, client } = worker;
    // `waitUntilAcquired` does not delete the node, so the harness does once the worker has stopped waiting.
    if (way === 'waitUntilAcquired' && place && !this.isWaiting(name)) await this.zoo.settle(client.delete(place.path));
  }

  // ------------------------------------------------------------------------------------------------ faults

  /** Deletes the worker's node, as an operator might. */
  async nodeGoes(name: string): Promise<void> {
    const path = this.zoo.nodes().find(({ data }) => String(data) === name)?.path;
    if (path === undefined) return;
    this.attempt.record(`an operator deletes the node of ${name}`);
    await this.zoo.settle(this.worker(name).client.delete(path));
    await this.rest();
  }

  /** Deletes the empty directory, as the server eventually does with a container. */
  async directoryGoes(): Promise<void> {
    this.attempt.record(`${DIRECTORY} is deleted because it is empty`);
    const [worker] = this.workers.values();
    await this.zoo.settle(worker?.client.delete(DIRECTORY) ?? Promise.reject());
  }

  async losesConnection(name: string): Promise<void> {
    this.attempt.record(`${name} loses its connection and soon reconnects`);
    this.zoo.simulation.network.breakConnections(name, 'server');
    await this.rest();
  }

  /** Closes the worker's client gracefully. */
  async closes(name: string): Promise<void> {
    this.attempt.record(`the client of ${name} is closed`);
    await this.zoo.settle(this.worker(name).client.close());
    await this.rest();
  }

  /**
   * Lets the simulation settle.
   * @throws any error that the learner's code threw in the background
   */
  async rest(): Promise<void> {
    await this.zoo.simulation.runFor(REST_MS);
    if (this.failure) throw this.failure.error;
  }

  // ----------------------------------------------------------------------------------------- observations

  wayOf(name: string): Way {
    return this.worker(name).way;
  }

  isWaiting(name: string): boolean {
    return this.worker(name).state === WAITS;
  }

  expectStates(expected: Record<string, string>): void {
    this.attempt.equal(this.states(), expected, 'the worker states');
  }

  states(): Record<string, string> {
    return Object.fromEntries([...this.workers].map(([name, { state }]) => [name, state]));
  }

  /** Whether the worker has acquired the lock and its signal is aborted. */
  isTold(name: string): boolean {
    const { place, state } = this.worker(name);
    return state === HAS_IT && (place?.signal.aborted ?? false);
  }

  /** The fencing token of a worker that holds the lock. */
  tokenOf(name: string): bigint {
    return (this.worker(name).place as LockNode).token;
  }

  /** Whether the directory is a container node. */
  get isContainer(): boolean {
    const tree = this.zoo.server?.tree;
    const directory = tree?.get(DIRECTORY);
    return !!directory && tree?.kind(directory.ephemeralOwner) === 'container';
  }

  /** The owners of the nodes in the directory, in order of creation. */
  inLine(): string[] {
    return this.zoo
      .nodes()
      .filter(({ path }) => path.startsWith(`${DIRECTORY}/`))
      .sort((a, b) => Number(a.stat.czxid - b.stat.czxid))
      .map(({ data }) => String(data));
  }

  // ---------------------------------------------------------------------------------------------- helpers

  /** @param run resolves to the acquired lock node, or to null if the node was deleted */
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
    if (worker === undefined) throw new Error(`unknown worker: ${name}`);
    return worker;
  }
}

/** IDs decrease as worker numbers increase, so sorting by the whole name reverses the queue. */
export const idOf = (name: string): string =>
  `${String(99 - Number(name.slice(1))).padStart(8, 'f')}-0000-4000-8000-000000000000`;
