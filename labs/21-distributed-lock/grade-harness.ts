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

export type LockModule = typeof import('#21-distributed-lock/lock-internals.js');

export const DIRECTORY = '/payout/lock';
const LOCK_NAME = 'lock-';
/** Long enough for all notifications to arrive and all clients to reconnect. */
const SETTLE_MS = 300;
const RETRY_DELAY_MS = 20;

/** How a worker joins the queue: with a node that the harness creates, or entirely through the learner's code. */
export type EntryPoint = 'waitUntilAcquired' | 'acquireLock';

interface Worker {
  entryPoint: EntryPoint;
  readonly client: ZooKeeper;
  state: string;
  lockNode: LockNode | null;
  controller: AbortController;
}

const NOT_QUEUED = 'is not in the queue';
const WAITING = 'waits';
const HOLDING = 'holds the lock';
const NODE_DELETED = 'found its node deleted';

export class LockHarness {
  readonly zoo = new SimulatedServer({ seed: 1, network: IDEAL_NETWORK });
  private readonly attempt: Attempt;
  private readonly module: LockModule;
  private readonly workers = new Map<string, Worker>();
  /** The first error that the learner's code threw in the background. */
  private failure: { readonly error: unknown } | null = null;

  private constructor(attempt: Attempt, module: LockModule) {
    this.attempt = attempt;
    this.module = module;
  }

  static async of(attempt: Attempt, module: LockModule, ...names: readonly string[]): Promise<LockHarness> {
    const harness = new LockHarness(attempt, module);
    const { zoo, workers } = harness;
    await zoo.settle(zoo.start());
    for (const name of names) {
      const client = await zoo.settle(zoo.connect(name, { retryDelayMs: RETRY_DELAY_MS }));
      workers.set(name, {
        client,
        entryPoint: 'waitUntilAcquired',
        state: NOT_QUEUED,
        lockNode: null,
        controller: new AbortController(),
      });
    }
    return harness;
  }

  // -------------------------------------------------------------------------------------- worker actions

  /** Creates a node for the worker and calls `waitUntilAcquired`. */
  async joinAndWait(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITING || worker.state === HOLDING) return;
    const { client } = worker;
    worker.entryPoint = 'waitUntilAcquired';
    await this.zoo.settle(client.ensurePath(DIRECTORY));
    const path = `${DIRECTORY}/_c_${idOf(name)}-${LOCK_NAME}`;
    const mode = CreateMode.ephemeralSequential;
    const created = await this.zoo.settle(client.createWithStat(path, name, { mode }));
    this.attempt.record(`${name} joins the queue as ${created.path.slice(-15)}: waitUntilAcquired(signal)`);
    const lockNode = new this.module.LockNode(client, this.lockSpec(name), created);
    worker.lockNode = lockNode;
    this.track(worker, async (signal) => ((await lockNode.waitUntilAcquired(signal)) ? lockNode : null));
    await this.settle();
  }

  async acquire(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state === WAITING || worker.state === HOLDING) return;
    worker.entryPoint = 'acquireLock';
    this.attempt.record(`${name} joins the queue: acquireLock(client, lockSpec, signal)`);
    this.track(worker, (signal) => this.module.acquireLock(worker.client, this.lockSpec(name), signal));
    await this.settle();
  }

  /** Releases the lock if the worker has acquired it. @returns whether its signal is aborted afterward */
  async release(name: string): Promise<boolean> {
    const worker = this.worker(name);
    if (worker.lockNode === null || worker.state !== HOLDING) return true;
    const { signal } = worker.lockNode;
    this.attempt.record(`${name} releases the lock: release()`);
    await this.zoo.settle(worker.lockNode.release());
    worker.lockNode = null;
    worker.state = NOT_QUEUED;
    await this.settle();
    return signal.aborted;
  }

  async abortWait(name: string): Promise<void> {
    const worker = this.worker(name);
    if (worker.state !== WAITING) return;
    this.attempt.record(`${name} stops waiting: the signal passed to it is aborted`);
    worker.controller.abort(new Error('aborted by the caller'));
    await this.settle();
    const { lockNode, entryPoint, client } = worker;
    // `waitUntilAcquired` does not delete the node, so the harness does once the worker has stopped waiting.
    if (entryPoint === 'waitUntilAcquired' && lockNode && !this.isWaiting(name))
      await this.zoo.settle(client.delete(lockNode.path));
  }

  // ------------------------------------------------------------------------------------------------ faults

  /** Deletes the worker's node, as an operator might. */
  async deleteNode(name: string): Promise<void> {
    const path = this.zoo.nodes().find(({ data }) => String(data) === name)?.path;
    if (path === undefined) return;
    this.attempt.record(`an operator deletes the node of ${name}`);
    await this.zoo.settle(this.worker(name).client.delete(path));
    await this.settle();
  }

  /** Changes what every client may do with a node's children. */
  async setPermissions(path: string, perms: number, description: string): Promise<void> {
    this.attempt.record(`the ACL of ${path} ${description}`);
    const { client } = this.workers.values().next().value as Worker;
    await this.zoo.settle(client.setACL(path, [{ perms, id: { scheme: 'world', id: 'anyone' } }]));
  }

  /** Takes the client from `connected` straight to `lost`, while its node stays in the queue. */
  async failAuthentication(name: string): Promise<void> {
    this.attempt.record(`the server rejects new credentials of ${name}, so its status becomes lost`);
    this.worker(name).client.addAuthInfo('unknown-scheme', name);
    await this.settle();
  }

  async breakConnection(name: string): Promise<void> {
    this.attempt.record(`${name} loses its connection and soon reconnects`);
    this.zoo.simulation.network.breakConnections(name, 'server');
    await this.settle();
  }

  /** Like `breakConnection`, and reads the worker's `signal` while it is disconnected. */
  async readSignalWhileDisconnected(name: string): Promise<void> {
    const { client, lockNode } = this.worker(name);
    this.attempt.record(`${name} loses its connection, reads its signal, and soon reconnects`);
    this.zoo.simulation.network.breakConnections(name, 'server');
    await this.zoo.simulation.runUntil(() => client.status !== 'connected');
    void lockNode?.signal;
    await this.settle();
  }

  /** Closes the worker's client gracefully. */
  async closeClient(name: string): Promise<void> {
    this.attempt.record(`the client of ${name} is closed`);
    await this.zoo.settle(this.worker(name).client.close());
    await this.settle();
  }

  /**
   * Lets the simulation settle.
   * @throws any error that the learner's code threw in the background
   */
  async settle(): Promise<void> {
    await this.zoo.simulation.runFor(SETTLE_MS);
    if (this.failure) throw this.failure.error;
  }

  // ----------------------------------------------------------------------------------------- observations

  entryPointOf(name: string): EntryPoint {
    return this.worker(name).entryPoint;
  }

  isWaiting(name: string): boolean {
    return this.worker(name).state === WAITING;
  }

  isHolding(name: string): boolean {
    return this.worker(name).state === HOLDING;
  }

  expectStates(expected: Record<string, string>): void {
    this.attempt.equal(this.states(), expected, 'the worker states');
  }

  states(): Record<string, string> {
    return Object.fromEntries([...this.workers].map(([name, { state }]) => [name, state]));
  }

  /** Whether the worker has acquired the lock and its signal is aborted. */
  isSignalAborted(name: string): boolean {
    const { lockNode, state } = this.worker(name);
    return state === HOLDING && (lockNode?.signal.aborted ?? false);
  }

  /** Reads the signal of a holder once, as an application does that passes it to `fetch`. */
  saveSignal(name: string): AbortSignal | undefined {
    this.attempt.record(`${name} saves its signal`);
    return this.worker(name).lockNode?.signal;
  }

  /** Whether the directory is a container node. */
  get isContainer(): boolean {
    const tree = this.zoo.server?.tree;
    const directory = tree?.get(DIRECTORY);
    return !!directory && tree?.kind(directory.ephemeralOwner) === 'container';
  }

  /** The owners of the nodes in the directory, in order of creation. */
  contenders(): string[] {
    return this.zoo
      .nodes()
      .filter(({ path }) => path.startsWith(`${DIRECTORY}/`))
      .sort((a, b) => Number(a.stat.czxid - b.stat.czxid))
      .map(({ data }) => String(data));
  }

  // ---------------------------------------------------------------------------------------------- helpers

  /** @param run resolves to the acquired lock node, or to null if the node was deleted */
  private track(worker: Worker, run: (signal: AbortSignal) => Promise<LockNode | null>): void {
    const controller = new AbortController();
    Object.assign(worker, { controller, state: WAITING });
    run(controller.signal).then(
      (lockNode) => {
        worker.lockNode = lockNode;
        worker.state = lockNode === null ? NODE_DELETED : HOLDING;
      },
      (error: unknown) => {
        worker.state = NOT_QUEUED;
        if (!controller.signal.aborted) this.failure ??= { error };
      },
    );
  }

  private lockSpec(name: string) {
    const { findPredecessor, sequenceNumberOf } = this.module;
    return {
      directory: DIRECTORY,
      name: LOCK_NAME,
      data: name,
      blocker: (names: readonly string[], ownName: string) =>
        findPredecessor(sequenceNumberOf(ownName, LOCK_NAME), names, [LOCK_NAME]),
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
