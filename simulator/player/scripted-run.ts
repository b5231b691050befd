/**
 * A stepped run that follows a script, and continues while the script or one of the reader's actions is pending. A fault
 * can end the script early, so after a reader's action the run also continues until the system has settled.
 */

import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { type Call, recordCalls } from '#simulator/player/call-recorder.js';
import { type BaseFrame, type RunOptions, type ScenarioChoices, SteppedRun } from '#simulator/player/stepped-run.js';
import type { Simulation } from '#simulator/world/simulation.js';

export interface ScriptedFrame extends BaseFrame {
  /** The machines that have crashed or were killed, and those that are frozen. */
  readonly stopped: readonly string[];
  readonly paused: readonly string[];
}

export interface ScriptLimits {
  /** A longer run is truncated. */
  readonly maxFrames: number;
  /** How long the run continues once nothing is pending. */
  readonly tailMs: number;
  /** How long after the last action the run abandons whatever is still pending. */
  readonly idleTimeoutMs: number;
}

const PROGRAMMING_ERRORS = [TypeError, ReferenceError, RangeError];

export abstract class ScriptedRun<Entry, Frame, Action> extends SteppedRun<Entry, Frame, Action> {
  /** The clients' calls, in the order in which they were made. */
  readonly allCalls: Call[] = [];
  /** Whether the script has failed on a programming error, which no fault explains. */
  hasDefect = false;
  protected readonly simulation: Simulation;
  private readonly limits: ScriptLimits;
  private pendingCount = 0;
  private lastSettledMs = 0;
  private lastActionMs = 0;
  private result: string | null = null;
  private scriptEndMs = Number.POSITIVE_INFINITY;
  private lastReaderActionMs = Number.NEGATIVE_INFINITY;
  private isSettling = false;

  protected constructor(
    simulation: Simulation,
    scenario: ScenarioChoices,
    options: RunOptions<Action>,
    limits: ScriptLimits,
  ) {
    super(scenario, options, limits.maxFrames);
    this.simulation = simulation;
    this.limits = limits;
  }

  /** The script's result, unless the reader has acted since then; null if the script did not finish. */
  get outcome(): string | null {
    return this.lastReaderActionMs >= this.scriptEndMs ? this.describeFinalState() : this.result;
  }

  /** The script's calls, without those that the reader typed. */
  get calls(): readonly Call[] {
    return this.allCalls.filter(({ isTyped }) => !isTyped);
  }

  override get script(): 'finished' | 'continued' | 'failed' | 'waiting' {
    if (this.lastReaderActionMs >= this.scriptEndMs) return 'continued';
    if (Number.isFinite(this.scriptEndMs)) return 'finished';
    return this.result === null ? 'waiting' : 'failed';
  }

  /** The outcome of a run that the reader has continued past the end of its script. */
  protected describeFinalState(): string | null {
    return null;
  }

  /** Whether the state that a frame shows has changed without a new entry. It is called after every event. */
  protected abstract hasStateChanged(): boolean;
  /** Whether the servers have finished what they were doing. */
  protected abstract isSettled(frame: Frame): boolean;
  protected abstract applyAction(action: Action): void;

  protected performAction(action: Action): void {
    this.lastReaderActionMs = this.simulation.nowMs;
    this.isSettling = false;
    this.extendDeadline();
    this.applyAction(action);
  }

  /** @param script its result is the outcome */
  protected runScript(script: () => Promise<string>): Promise<void> {
    this.opening = this.captureFrame();
    this.track(
      script().then((result) => {
        this.result = result;
        this.scriptEndMs = this.simulation.nowMs;
      }),
    );
    return super.runToEnd();
  }

  protected recordCallsOf(name: string, client: ZooKeeper): void {
    const onEnd = (): void => {
      this.isDirty = true;
    };
    recordCalls(client, name, { calls: this.allCalls, nextFrame: () => this.frames.length, onEnd });
  }

  /** The client for a command that the reader typed. Its calls are marked as such, also those after the first reply. */
  protected typedClient(client: ZooKeeper): ZooKeeper {
    const get = (_: ZooKeeper, name: keyof ZooKeeper): unknown => {
      const member = client[name];
      if (typeof member !== 'function') return member;
      return (...args: unknown[]): unknown => {
        const first = this.allCalls.length;
        const result = Reflect.apply(member, client, args);
        this.allCalls.push(...this.allCalls.splice(first).map((call) => ({ ...call, isTyped: true })));
        return result;
      };
    };
    return new Proxy(client, { get });
  }

  protected machineStates(names: readonly string[]): Pick<ScriptedFrame, 'stopped' | 'paused'> {
    return {
      stopped: names.filter((name) => !this.simulation.machine(name).isRunning),
      paused: names.filter((name) => this.simulation.machine(name).isFrozen),
    };
  }

  /** Keeps the run going until the promise settles. A rejection becomes the outcome and is never thrown. */
  protected track(promise: Promise<unknown>): void {
    this.pendingCount++;
    const done = (): void => {
      this.pendingCount--;
      this.lastSettledMs = this.simulation.nowMs;
    };
    promise.then(done, (error: unknown) => {
      done();
      if (this.result === null) this.hasDefect = PROGRAMMING_ERRORS.some((type) => error instanceof type);
      this.result ??= error instanceof Error ? error.message : String(error);
    });
  }

  /** Postpones the idle timeout, so that a script that is waiting does not count as stuck. */
  protected extendDeadline(durationMs = 0): void {
    this.lastActionMs = Math.max(this.lastActionMs, this.simulation.nowMs + durationMs);
  }

  protected wait(durationMs: number): Promise<void> {
    this.extendDeadline(durationMs);
    return new Promise((resolve) => {
      this.simulation.schedule(durationMs, resolve);
    });
  }

  protected async runUntilDirty(): Promise<boolean> {
    if (this.isSettling && !this.isUnsettled) {
      this.isSettling = false;
      this.lastSettledMs = this.simulation.nowMs;
    }
    for (let deadlineMs = -1; !this.isDirty && this.deadlineMs !== deadlineMs;) {
      deadlineMs = this.deadlineMs;
      const until = (): boolean => {
        if (this.hasStateChanged()) this.isDirty = true;
        return this.isDirty || this.deadlineMs < deadlineMs;
      };
      await this.simulation.run({ untilMs: deadlineMs, until });
    }
    if (this.isDirty || this.isSettling || this.pendingCount > 0) return this.isDirty;
    // Settling starts after a frame of its own, because links to runs name the frames at which the reader acted.
    this.isSettling = this.isUnsettled;
    return this.isSettling;
  }

  private get isUnsettled(): boolean {
    if (this.actionFrames.length === 0) return false;
    const isWaiting = ({ end, client }: Call): boolean => end === null && this.simulation.machine(client).isRunning;
    return this.allCalls.some(isWaiting) || !this.isSettled(this.captureFrame());
  }

  private get deadlineMs(): number {
    const { tailMs, idleTimeoutMs } = this.limits;
    const isBusy = this.pendingCount > 0 || this.isSettling;
    return Math.max(this.lastActionMs, this.lastSettledMs) + (isBusy ? idleTimeoutMs : tailMs);
  }
}
