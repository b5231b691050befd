/** Runs a small protocol step by step, until everybody knows what to do, or nobody ever will. */

import type { PartyEntry, SimulatedParties } from '#28-two-and-three-phase-commit/simulation/simulated-nodes.js';
import { chooser, type RunOptions, SteppedRun } from '#simulator/player/stepped-run.js';

export type PartyAction =
  /** Its power is cut, it starts again, it is cut off from all others. */
  | { readonly kind: 'kill' | 'start' | 'cut off'; readonly name: string }
  | { readonly kind: 'heal all' }
  | { readonly kind: 'wait'; readonly durationMs: number };

export interface PartyFrame {
  readonly atMs: number;
  /** So many entries have happened. */
  readonly entryCount: number;
  readonly parties: readonly {
    readonly name: string;
    readonly doing: string;
    readonly isRunning: boolean;
    readonly isCutOff: boolean;
  }[];
}

/** A play of a small protocol. */
export interface PartiesScenario {
  readonly title: string;
  /** What there is to see, in a sentence or two. */
  readonly about: string;
  /** What the reader may choose, by name; the first value is the default. */
  readonly choices?: Readonly<Record<string, readonly string[]>>;
  readonly play: (choice: (name: string) => string, seed: number) => PartiesPlay;
}

export interface PartiesPlay {
  // What they say to each other is nobody's business here.
  readonly parties: Omit<SimulatedParties<never>, 'party'> & { party(name: string): { readonly doing: string } | null };
  /** Lets it begin. */
  begin(): Promise<void>;
  /** Nothing more is to be expected. */
  isOver(): boolean;
  /** What has come of it, in a few words. */
  outcome(): string;
}

const MAX_FRAMES = 300;
/** When it is over, so much more is shown … */
const TAIL_MS = 20;
/** … and when it never is, so much after the last thing that was done. */
const PATIENCE_MS = 3000;

export class PartiesRun extends SteppedRun<PartyEntry, PartyFrame, PartyAction> {
  private readonly playing: PartiesPlay;
  private quietFromMs = 0;

  /** Runs it. @returns the whole run */
  static async of(scenario: PartiesScenario, options: RunOptions<PartyAction>): Promise<PartiesRun> {
    const run = new PartiesRun(scenario, options);
    run.playing.parties.listen((entry) => run.add(entry));
    await run.playing.begin();
    await run.toEnd();
    return run;
  }

  private constructor(scenario: PartiesScenario, options: RunOptions<PartyAction>) {
    super(options, MAX_FRAMES);
    this.playing = scenario.play(chooser(scenario, options), options.seed);
  }

  get outcome(): string {
    return this.playing.outcome();
  }

  /** Everything as text, the same for the same seed and doings. */
  text(): string {
    return this.entries
      .map((entry) => {
        const who = entry.kind === 'letter' ? `${entry.from} -> ${entry.to}` : entry.machine;
        return `${entry.atMs.toFixed(3).padStart(10)} ms  ${who.padEnd(16)}  ${entry.text}\n`;
      })
      .join('');
  }

  protected async runToNews(): Promise<boolean> {
    const { parties } = this.playing;
    const { simulation } = parties;
    const isOver = this.playing.isOver();
    const untilMs = Math.max(simulation.nowMs + (isOver ? TAIL_MS : 0), this.quietFromMs + (isOver ? 0 : PATIENCE_MS));
    await simulation.run({ until: () => this.hasNews, untilMs });
    return this.hasNews;
  }

  protected frame(): PartyFrame {
    const { parties } = this.playing;
    return {
      atMs: parties.simulation.nowMs,
      entryCount: this.entries.length,
      parties: parties.names.map((name) => ({
        name,
        doing: parties.party(name)?.doing ?? 'is dead',
        isRunning: parties.isRunning(name),
        isCutOff: parties.isCutOff(name),
      })),
    };
  }

  protected act(action: PartyAction): void {
    const { parties } = this.playing;
    this.quietFromMs = parties.simulation.nowMs + (action.kind === 'wait' ? action.durationMs : 0);
    if (action.kind === 'heal all') parties.heal();
    else if (action.kind === 'kill') parties.crash(action.name);
    else if (action.kind === 'start') void parties.restart(action.name);
    else if (action.kind === 'cut off') parties.cutOff(action.name);
  }
}
