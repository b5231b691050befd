/**
 * A deterministic simulation of machines, the network between them and time, in a single process. A seed determines
 * every event and every byte of a run, both in Node and in a browser.
 *
 *     const simulation = new Simulation({ seed: 7 });
 *     const server = await simulation.settle(startServer(simulation.machine('server').world));
 *     simulation.network.partition('server', 'client');
 *     await simulation.runFor(30_000);
 *
 * Each event runs in its own macrotask, so all the promise callbacks that it triggers run before the next event.
 * Simulated code cannot use the real clock or real randomness (see determinism.ts).
 */

import type { Timer } from '#00-introduction/world.js';
import { guardDeterminism } from '#simulator/world/determinism.js';
import { KEEPS_TASKS_TOGETHER, queueMacrotask } from '#simulator/world/macrotask.js';
import { SimulatedNetwork } from '#simulator/world/network/simulated-network.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { SimulationEvent } from '#simulator/world/simulation-event.js';
import { type BeforeEvent, Timeline } from '#simulator/world/timeline.js';

export interface SimulationOptions {
  /** An integer. */
  readonly seed: number;
  /** The initial wall-clock time, in milliseconds since the Unix epoch. Each machine is skewed by up to 50 ms. */
  readonly startWallMs?: number;
}

export interface RunLimits {
  /** The number of events after which the run is considered hung. Default: 500,000. */
  readonly maxEvents?: number;
  /** The timeout, in simulated time. Default: 10 minutes. */
  readonly withinMs?: number;
}

const DEFAULT_MAX_EVENTS = 500_000;
const DEFAULT_WITHIN_MS = 600_000;

/** 2026-01-01. */
const DEFAULT_START_WALL_MS = 1_767_225_600_000;

/**
 * A run exceeded a limit or went idle before its condition was met. The message includes the seed and the last events.
 */
export class SimulationError extends Error {
  override readonly name = 'SimulationError';
}

export class Simulation {
  readonly seed: number;
  /** A random stream reserved for the test's own choices. */
  readonly random: SeededRandom;
  /** Controls partitions, latency and other network faults. */
  readonly network: SimulatedNetwork;
  private readonly timeline = new Timeline();
  private readonly root: SeededRandom;
  private readonly machines = new Map<string, SimulatedMachine>();
  private readonly startWallMs: number;
  private isRunning = false;

  constructor(options: SimulationOptions) {
    this.seed = options.seed;
    this.startWallMs = options.startWallMs ?? DEFAULT_START_WALL_MS;
    this.root = new SeededRandom(options.seed);
    this.random = this.root.fork('test');
    this.network = new SimulatedNetwork(this.timeline, this.root.fork('network'));
  }

  /** Returns the machine with this name, creating and starting it on first use. */
  machine(name: string): SimulatedMachine {
    let machine = this.machines.get(name);
    if (machine === undefined) {
      machine = new SimulatedMachine(name, this.network, this.root.fork(`machine ${name}`), this.startWallMs);
      this.machines.set(name, machine);
    }
    return machine;
  }

  /** The simulated time since the start. */
  get nowMs(): number {
    return this.timeline.nowMs;
  }

  get machineNames(): string[] {
    return [...this.machines.keys()];
  }

  /** The number of events that have run. */
  get eventCount(): number {
    return this.timeline.eventCount;
  }

  /** The machine whose event is running, which includes the event's promise callbacks; null while a test's code runs. */
  get runningMachine(): string | null {
    return this.timeline.lastMachine;
  }

  /** Calls a machine's program directly, as when a test starts it, with that machine as `runningMachine`. */
  runOn<T>(machine: string, call: () => T): T {
    const { timeline, runningMachine } = this;
    timeline.lastMachine = machine;
    try {
      return call();
    } finally {
      timeline.lastMachine = runningMachine;
    }
  }

  /** Whether no events are pending. */
  get isIdle(): boolean {
    return this.timeline.nextMs === Number.POSITIVE_INFINITY;
  }

  /** Schedules a test action. It belongs to no machine, so crashes and pauses do not affect it. */
  schedule(delayMs: number, run: () => void): Timer {
    return this.timeline.schedule(delayMs, 'test action', null, run);
  }

  /**
   * Subscribes to simulation events, which are delivered in order.
   * @returns a function that unsubscribes
   */
  onEvent(listener: (event: SimulationEvent) => void): () => void {
    return this.timeline.listen(listener);
  }

  /** Sets the one function that is called before each scheduled event runs, once time has advanced to it. */
  beforeEachEvent(hook: BeforeEvent): void {
    this.timeline.beforeEvent = hook;
  }

  // ------------------------------------------------------------------------------------------ running

  /** Runs one event. @returns false if no event is pending */
  async step(): Promise<boolean> {
    if (this.isIdle) return false;
    let steps = 0;
    await this.runLoop(() => steps++ === 1, 2);
    return true;
  }

  /**
   * Runs until `untilMs` is reached, `until` returns true, or no events are pending.
   * @param options.untilMs an absolute simulated time
   * @param options.until a condition that is checked between events
   */
  async run(
    options: { readonly untilMs?: number; readonly until?: () => boolean; readonly maxEvents?: number } = {},
  ): Promise<void> {
    const { untilMs = Number.POSITIVE_INFINITY, until = () => false, maxEvents = DEFAULT_MAX_EVENTS } = options;
    let isDone = false;
    await this.runLoop(() => {
      isDone = until();
      return isDone || this.timeline.nextMs > untilMs;
    }, maxEvents);
    if (!isDone && untilMs !== Number.POSITIVE_INFINITY) this.timeline.advanceTo(untilMs);
  }

  /** Runs for a duration of simulated time. */
  runFor(durationMs: number, limits: Pick<RunLimits, 'maxEvents'> = {}): Promise<void> {
    return this.run({ ...limits, untilMs: this.nowMs + durationMs });
  }

  /** Runs until no events are pending. A program with a periodic timer never becomes idle. */
  runUntilIdle(limits: Pick<RunLimits, 'maxEvents'> = {}): Promise<void> {
    return this.run(limits);
  }

  /**
   * Runs until `predicate` returns true.
   * @throws {SimulationError} if it does not within the limits
   */
  async runUntil(predicate: () => boolean, limits: RunLimits = {}): Promise<void> {
    const { withinMs = DEFAULT_WITHIN_MS, maxEvents = DEFAULT_MAX_EVENTS } = limits;
    await this.run({ until: predicate, untilMs: this.nowMs + withinMs, maxEvents });
    if (predicate()) return;
    throw this.error(
      this.isIdle ? 'the simulation went idle before the condition was met' : `timed out after ${withinMs} ms`,
    );
  }

  /**
   * Runs until a promise settles. Use this to wait for any asynchronous operation in the simulation: a plain `await`
   * would hang, because simulated time advances only while the simulation runs.
   * @returns the promise's value
   * @throws the promise's rejection reason, or a {SimulationError} if it does not settle within the limits
   */
  async settle<T>(promise: Promise<T>, limits: RunLimits = {}): Promise<T> {
    let isSettled = false;
    const onSettled = (): void => {
      isSettled = true;
    };
    promise.then(onSettled, onSettled);
    await this.runUntil(() => isSettled, limits);
    return promise;
  }

  /** The main loop. For speed, it uses callbacks instead of a promise per event. */
  private async runLoop(isDone: () => boolean, maxEvents: number): Promise<void> {
    if (this.isRunning) throw new Error('the simulation is already running: await one run before starting the next');
    this.isRunning = true;
    const guard = guardDeterminism();
    try {
      await new Promise<void>((resolve, reject) => {
        let events = 0;
        const next = (): void => {
          guard.leave();
          try {
            if (isDone() || this.isIdle) resolve();
            else if (events++ === maxEvents) throw this.error(`still running after ${maxEvents} events`);
            else {
              // The guard stays active, so that it also covers the event's promise callbacks.
              guard.enter();
              this.timeline.runNext();
              queueNext();
            }
          } catch (error) {
            guard.leave();
            reject(error);
          }
        };
        const queueNext = (): void => {
          queueMacrotask(next);
          // Other tasks run between events, such as the tests after one that timed out and left this loop running.
          if (KEEPS_TASKS_TOGETHER) queueMacrotask(guard.leave);
        };
        // Let the caller's pending promise callbacks run before the first event.
        queueNext();
      });
    } finally {
      guard.remove();
      this.isRunning = false;
      this.timeline.lastMachine = null;
    }
  }

  private error(message: string): SimulationError {
    return new SimulationError(
      `${message} (seed ${this.seed}, ${this.nowMs} ms of simulated time). The last events:\n${this.timeline.formatRecentEvents()}`,
    );
  }
}
