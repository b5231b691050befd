/** An event loop on which work takes time. In the rest of the simulator it takes none, so a busy server cannot be a bottleneck. */
import type { Clock, Timer } from '#00-introduction/world.js';
import { Simulation } from '#simulator/world/simulation.js';

/** In microseconds. README.md has the same table. */
export const COSTS_US = {
  fsync: 2000,
  roundTrip: 500,
  /** One read from a socket or one write to it, however many requests or replies it carries. */
  message: 10,
  prepare: 2,
  apply: 4,
  turn: 5,
  shortestTimer: 1000,
} as const;

interface Task {
  readonly atUs: number;
  run(): void;
}

export class EventLoop implements Clock {
  nowUs = 0;
  /** How far the wall clock has been set forward. */
  wallOffsetMs = 0;
  /** How many tasks have begun. */
  taskCount = 0;
  /** When the server last set a timer. */
  lastTimerUs = 0;
  /** In order of time. */
  private readonly tasks: Task[] = [];
  private readonly endOfTurn: Task[] = [];
  private readonly simulation = new Simulation({ seed: 1 });

  monotonicMs(): number {
    return this.nowUs / 1000;
  }

  wallMs(): number {
    return Math.floor(this.monotonicMs()) + this.wallOffsetMs;
  }

  schedule(delayMs: number, run: () => void): Timer {
    this.lastTimerUs = this.nowUs;
    return this.at(this.nowUs + Math.max(COSTS_US.shortestTimer, Math.ceil(delayMs * 1000) || 0), run);
  }

  atEndOfTurn(run: () => void): void {
    this.endOfTurn.push({ atUs: this.nowUs, run });
  }

  /** Runs a task in the first turn that begins at or after a time. */
  at(atUs: number, run: () => void): Timer {
    const task = { atUs, run };
    this.tasks.splice(this.tasks.findLastIndex((other) => other.atUs <= atUs) + 1, 0, task);
    return {
      cancel: () => {
        task.run = () => {};
      },
    };
  }

  /**
   * Returns when `afterTurn` returns true, or nothing is left to run.
   * @param afterTurn receives whether a callback of `atEndOfTurn` kept the loop from sleeping before that turn
   */
  run(afterTurn: (wasKeptAwake: boolean) => boolean): Promise<void> {
    // A processor may poll for up to 10 ms per fsync, which in a long run exceeds the default limit.
    return this.simulation.settle(this.runTurns(afterTurn), { maxEvents: 10_000_000 });
  }

  private async runTurns(afterTurn: (wasKeptAwake: boolean) => boolean): Promise<void> {
    const { tasks, endOfTurn } = this;
    for (;;) {
      const next = endOfTurn[0] ?? tasks[0];
      if (next === undefined) return;
      const wasKeptAwake = endOfTurn.length > 0;
      this.nowUs = Math.max(this.nowUs, next.atUs) + COSTS_US.turn;
      await this.runEach(tasks.splice(0, tasks.findLastIndex(({ atUs }) => atUs <= this.nowUs) + 1));
      await this.runEach(endOfTurn.splice(0));
      if (afterTurn(wasKeptAwake)) return;
    }
  }

  /** Each task is an event of the simulation, so its promise callbacks run before the next task, and it cannot use real timers. */
  private async runEach(tasks: readonly Task[]): Promise<void> {
    for (const task of tasks)
      this.simulation.schedule(0, () => {
        this.taskCount++;
        task.run();
      });
    await new Promise<void>((resolve) => this.simulation.schedule(0, resolve));
  }
}
