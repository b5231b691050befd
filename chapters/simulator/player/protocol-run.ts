/** Runs a small protocol step by step, until everybody knows what to do, or nobody ever will. */

import type { ProtocolEntry, SimulatedNodes } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { createChooser, type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';

export type ProtocolAction =
  /** Its power is cut, it starts again, it is cut off from all others. */
  | { readonly kind: 'kill' | 'start' | 'cut off'; readonly name: string }
  | { readonly kind: 'heal all' }
  | { readonly kind: 'wait'; readonly durationMs: number };

export interface ProtocolFrame {
  readonly atMs: number;
  /** So many entries have happened. */
  readonly entryCount: number;
  readonly nodes: readonly {
    readonly name: string;
    readonly status: string;
    readonly isRunning: boolean;
    readonly isPartitioned: boolean;
  }[];
}

/** A play of a small protocol. */
export interface ProtocolScenario {
  readonly title: string;
  /** What there is to see, in a sentence or two. */
  readonly description: string;
  /** What the reader may choose, by name; the first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  readonly run: (choice: (name: string) => string, seed: number) => ScenarioInstance;
}

export interface ScenarioInstance {
  // What they say to each other is nobody's business here.
  readonly nodes: Omit<SimulatedNodes<never>, 'node'> & { node(name: string): { readonly status: string } | null };
  /** Lets it begin. */
  start(): Promise<void>;
  /** Nothing more is to be expected. */
  isFinished(): boolean;
  /** What has come of it, in a few words. */
  outcome(): string;
}

const MAX_FRAMES = 300;
/** When it is over, so much more is shown … */
const TAIL_MS = 20;
/** … and when it never is, so much after the last thing that was done. */
const IDLE_TIMEOUT_MS = 3000;

export class ProtocolRun extends SteppedRun<ProtocolEntry, ProtocolFrame, ProtocolAction> {
  private readonly instance: ScenarioInstance;
  private quietFromMs = 0;

  /** Runs it. @returns the whole run */
  static async of(scenario: ProtocolScenario, options: RunOptions<ProtocolAction>): Promise<ProtocolRun> {
    const run = new ProtocolRun(scenario, options);
    run.instance.nodes.listen((entry) => run.add(entry));
    await run.instance.start();
    await run.runToEnd();
    return run;
  }

  private constructor(scenario: ProtocolScenario, options: RunOptions<ProtocolAction>) {
    super(options, MAX_FRAMES);
    this.instance = scenario.run(createChooser(scenario, options), options.seed);
  }

  get outcome(): string {
    return this.instance.outcome();
  }

  /** Everything as text, the same for the same seed and doings. */
  text(): string {
    return this.entries
      .map((entry) => {
        const source = entry.kind === 'letter' ? `${entry.from} -> ${entry.to}` : entry.machine;
        return `${entry.atMs.toFixed(3).padStart(10)} ms  ${source.padEnd(16)}  ${entry.text}\n`;
      })
      .join('');
  }

  protected async runUntilDirty(): Promise<boolean> {
    const { nodes } = this.instance;
    const { simulation } = nodes;
    const isFinished = this.instance.isFinished();
    const untilMs = Math.max(
      simulation.nowMs + (isFinished ? TAIL_MS : 0),
      this.quietFromMs + (isFinished ? 0 : IDLE_TIMEOUT_MS),
    );
    await simulation.run({ until: () => this.isDirty, untilMs });
    return this.isDirty;
  }

  protected captureFrame(): ProtocolFrame {
    const { nodes } = this.instance;
    return {
      atMs: nodes.simulation.nowMs,
      entryCount: this.entries.length,
      nodes: nodes.names.map((name) => ({
        name,
        status: nodes.node(name)?.status ?? 'is dead',
        isRunning: nodes.isRunning(name),
        isPartitioned: nodes.isPartitioned(name),
      })),
    };
  }

  protected performAction(action: ProtocolAction): void {
    const { nodes } = this.instance;
    this.quietFromMs = nodes.simulation.nowMs + (action.kind === 'wait' ? action.durationMs : 0);
    if (action.kind === 'heal all') nodes.heal();
    else if (action.kind === 'kill') nodes.crash(action.name);
    else if (action.kind === 'start') void nodes.restart(action.name);
    else if (action.kind === 'cut off') nodes.partition(action.name);
  }
}
