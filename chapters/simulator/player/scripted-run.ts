/** A run that follows a play, and goes on as long as something in it is unfinished: the play, or what a reader has begun. */

import { type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';
import type { Simulation } from '#simulator/world/simulation.js';

export interface ScriptLimits {
  /** A run that has more to show than this is cut. */
  readonly maxFrames: number;
  /** So much is shown after all is finished. */
  readonly tailMs: number;
  /** So long after the last doing, what is still unfinished is left unfinished. */
  readonly idleTimeoutMs: number;
}

export abstract class ScriptedRun<Entry, Frame, Action> extends SteppedRun<Entry, Frame, Action> {
  protected readonly simulation: Simulation;
  private readonly limits: ScriptLimits;
  private pendingCount = 0;
  private lastSettledMs = 0;
  private lastActionMs = 0;
  private result: string | null = null;

  protected constructor(simulation: Simulation, options: RunOptions<Action>, limits: ScriptLimits) {
    super(options, limits.maxFrames);
    this.simulation = simulation;
    this.limits = limits;
  }

  /** What came out of the play; null when it did not come to its end. */
  get outcome(): string | null {
    return this.result;
  }

  /** @param script its result is the outcome */
  protected runScript(script: Promise<string>): Promise<void> {
    this.track(
      script.then((result) => {
        this.result = result;
      }),
    );
    return super.runToEnd();
  }

  /** Waits for a promise of the play or of the reader's; a rejection is told, never thrown. */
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

  /** Something is done now, or will be: a play that waits is not stuck. */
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
      await this.simulation.run({ untilMs: deadlineMs, until: () => this.isDirty || this.deadlineMs < deadlineMs });
    }
    return this.isDirty;
  }

  private get deadlineMs(): number {
    const { tailMs, idleTimeoutMs } = this.limits;
    return Math.max(this.lastActionMs, this.lastSettledMs) + (this.pendingCount === 0 ? tailMs : idleTimeoutMs);
  }
}
