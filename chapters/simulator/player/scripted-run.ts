/** A run that follows a play, and goes on as long as something in it is unfinished: the play, or what a reader has begun. */

import { type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';
import type { Simulation } from '#simulator/world/simulation.js';

export interface PlayLimits {
  /** A run that has more to show than this is cut. */
  readonly maxFrames: number;
  /** So much is shown after all is finished. */
  readonly tailMs: number;
  /** So long after the last doing, what is still unfinished is left unfinished. */
  readonly patienceMs: number;
}

export abstract class PlayedRun<Entry, Frame, Action> extends SteppedRun<Entry, Frame, Action> {
  protected readonly simulation: Simulation;
  private readonly limits: PlayLimits;
  private unfinished = 0;
  private quietSinceMs = 0;
  private lastDoingMs = 0;
  private result: string | null = null;

  protected constructor(simulation: Simulation, options: RunOptions<Action>, limits: PlayLimits) {
    super(options, limits.maxFrames);
    this.simulation = simulation;
    this.limits = limits;
  }

  /** What came out of the play; null when it did not come to its end. */
  get outcome(): string | null {
    return this.result;
  }

  /** @param play its result is the outcome */
  protected playToEnd(play: Promise<string>): Promise<void> {
    this.finish(
      play.then((result) => {
        this.result = result;
      }),
    );
    return super.toEnd();
  }

  /** Waits for a promise of the play or of the reader's; a rejection is told, never thrown. */
  protected finish(promise: Promise<unknown>): void {
    this.unfinished++;
    const done = (): void => {
      this.unfinished--;
      this.quietSinceMs = this.simulation.nowMs;
    };
    promise.then(done, (error: unknown) => {
      done();
      this.result ??= error instanceof Error ? error.message : String(error);
    });
  }

  /** Something is done now, or will be: a play that waits is not stuck. */
  protected doesSomethingIn(durationMs = 0): void {
    this.lastDoingMs = Math.max(this.lastDoingMs, this.simulation.nowMs + durationMs);
  }

  protected wait(durationMs: number): Promise<void> {
    this.doesSomethingIn(durationMs);
    return new Promise((resolve) => {
      this.simulation.schedule(durationMs, resolve);
    });
  }

  protected async runToNews(): Promise<boolean> {
    for (let deadlineMs = -1; !this.hasNews && this.deadlineMs !== deadlineMs; ) {
      deadlineMs = this.deadlineMs;
      await this.simulation.run({ untilMs: deadlineMs, until: () => this.hasNews || this.deadlineMs < deadlineMs });
    }
    return this.hasNews;
  }

  private get deadlineMs(): number {
    const { tailMs, patienceMs } = this.limits;
    return Math.max(this.lastDoingMs, this.quietSinceMs) + (this.unfinished === 0 ? tailMs : patienceMs);
  }
}
