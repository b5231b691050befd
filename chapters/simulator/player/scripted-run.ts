/** A stepped run that follows a script, and continues while the script or one of the reader's actions is pending. */

import { type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';
import type { Simulation } from '#simulator/world/simulation.js';

export interface ScriptLimits {
  /** A longer run is truncated. */
  readonly maxFrames: number;
  /** How long the run continues once nothing is pending. */
  readonly tailMs: number;
  /** How long after the last action the run abandons whatever is still pending. */
  readonly idleTimeoutMs: number;
}

export abstract class ScriptedRun<Entry, Frame, Action> extends SteppedRun<Entry, Frame, Action> {
  protected readonly simulation: Simulation;
  private readonly limits: ScriptLimits;
  private pendingCount = 0;
  private lastSettledMs = 0;
  private lastActionMs = 0;
  private result: string | null = null;
  private scriptEndMs = Number.POSITIVE_INFINITY;
  private lastReaderActionMs = Number.NEGATIVE_INFINITY;

  protected constructor(simulation: Simulation, options: RunOptions<Action>, limits: ScriptLimits) {
    super(options, limits.maxFrames);
    this.simulation = simulation;
    this.limits = limits;
  }

  /** The script's result, unless the reader has acted since then; null if the script did not finish. */
  get outcome(): string | null {
    return this.lastReaderActionMs >= this.scriptEndMs ? this.describeFinalState() : this.result;
  }

  /** The outcome of a run that the reader has continued past the end of its script. */
  protected describeFinalState(): string | null {
    return null;
  }

  /** Whether the state that a frame shows has changed without a new entry. It is called after every event. */
  protected abstract hasStateChanged(): boolean;
  protected abstract applyAction(action: Action): void;

  protected performAction(action: Action): void {
    this.lastReaderActionMs = this.simulation.nowMs;
    this.extendDeadline();
    this.applyAction(action);
  }

  /** @param script its result is the outcome */
  protected runScript(script: Promise<string>): Promise<void> {
    this.track(
      script.then((result) => {
        this.result = result;
        this.scriptEndMs = this.simulation.nowMs;
      }),
    );
    return super.runToEnd();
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
    for (let deadlineMs = -1; !this.isDirty && this.deadlineMs !== deadlineMs; ) {
      deadlineMs = this.deadlineMs;
      const until = (): boolean => {
        if (this.hasStateChanged()) this.isDirty = true;
        return this.isDirty || this.deadlineMs < deadlineMs;
      };
      await this.simulation.run({ untilMs: deadlineMs, until });
    }
    return this.isDirty;
  }

  private get deadlineMs(): number {
    const { tailMs, idleTimeoutMs } = this.limits;
    return Math.max(this.lastActionMs, this.lastSettledMs) + (this.pendingCount === 0 ? tailMs : idleTimeoutMs);
  }
}
