/**
 * A run of which a frame is kept at each step, so that one can go forwards and backwards in it. What a reader does is part
 * of what a run is made from, like the seed: going back and doing something else is a new run, the same as the old one
 * up to that step.
 */

/** What a reader does to a run, and when. */
export interface ScheduledAction<Action> {
  /** After which frame, counted from 0. */
  readonly afterFrame: number;
  readonly action: Action;
}

export interface RunOptions<Action> {
  readonly seed: number;
  /** Values of the scenario's choices; the first of each when left out. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly actions?: readonly ScheduledAction<Action>[];
}

/** A scenario, as far as readers have something to choose. */
interface ScenarioChoices {
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

export abstract class SteppedRun<Entry, Frame, Action> {
  /** What has happened, in its order. */
  readonly entries: readonly Entry[] = [];
  readonly frames: readonly Frame[] = [];
  /** Something has come since the last frame that is worth one. */
  protected isDirty = false;
  private readonly actions: readonly ScheduledAction<Action>[];
  private readonly maxFrames: number;

  /** @param maxFrames a run that has more to show than this is cut */
  protected constructor({ actions = [] }: RunOptions<Action>, maxFrames: number) {
    this.actions = actions;
    this.maxFrames = maxFrames;
  }

  /** How things stand now. */
  protected abstract captureFrame(): Frame;
  protected abstract performAction(action: Action): void;
  /** @returns false when nothing more is to be expected */
  protected abstract runUntilDirty(): Promise<boolean>;

  protected async runToEnd(): Promise<void> {
    this.recordFrame();
    for (let hasProgressed = true; hasProgressed || this.dueActions.length > 0; ) {
      for (const { action } of this.dueActions) this.performAction(action);
      hasProgressed = await this.runUntilDirty();
      this.recordFrame();
      if (this.frames.length === this.maxFrames) break;
    }
  }

  protected add(entry: Entry): void {
    (this.entries as Entry[]).push(entry);
    this.isDirty = true;
  }

  /** What the reader does after the last frame there is. */
  private get dueActions(): readonly ScheduledAction<Action>[] {
    return this.actions.filter(({ afterFrame }) => afterFrame === this.frames.length - 1);
  }

  private recordFrame(): void {
    this.isDirty = false;
    (this.frames as Frame[]).push(this.captureFrame());
  }
}

/** @returns what was chosen of each name, else the first there is to choose */
export function createChooser(
  scenario: ScenarioChoices,
  { choices = {} }: RunOptions<unknown>,
): (name: string) => string {
  return (name) => choices[name] ?? scenario.choices?.[name]?.[0] ?? '';
}
