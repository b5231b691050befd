/**
 * A run that records a frame at each step, so that the reader can move forward and backward through it. The reader's
 * actions are inputs, like the seed: going back and acting differently creates a new run that is identical up to that
 * step.
 */

/** A reader's action, and the step at which it applies. */
export interface ScheduledAction<Action> {
  /** The zero-based index of the frame after which it applies. */
  readonly afterFrame: number;
  readonly action: Action;
}

export interface RunOptions<Action> {
  readonly seed: number;
  /** The selected value of each of the scenario's options. Default: its first value. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly actions?: readonly ScheduledAction<Action>[];
}

/** What every kind of run records at each step. */
export interface BaseFrame {
  readonly atMs: number;
  /** The number of entries up to this step. */
  readonly entryCount: number;
  readonly blockedLinks: readonly (readonly [from: string, to: string])[];
}

/** The part of a scenario that declares its options. */
export interface ScenarioChoices {
  readonly choices?: Readonly<Record<string, readonly string[]>>;
}

export abstract class SteppedRun<Entry, Frame, Action> {
  /** In chronological order. */
  readonly entries: readonly Entry[] = [];
  readonly frames: readonly Frame[] = [];
  /** The frames after which the reader acted. */
  readonly actionFrames: readonly number[] = [];
  /** Returns the value that the reader selected for one of the scenario's options. */
  readonly choice: (name: string) => string;
  /** The state before the script's first action, which may precede the first frame. */
  protected opening: Frame | null = null;
  /** Whether anything visible has happened since the last frame. */
  protected isDirty = false;
  private readonly actions: readonly ScheduledAction<Action>[];
  private readonly maxFrames: number;

  /** @param maxFrames a longer run is truncated */
  protected constructor(scenario: ScenarioChoices, options: RunOptions<Action>, maxFrames: number) {
    this.choice = createChooser(scenario, options);
    this.actions = options.actions ?? [];
    this.maxFrames = maxFrames;
  }

  /** How the scenario's script ended. `continued`: it finished, and then the reader acted. */
  get script(): 'finished' | 'continued' | 'failed' | 'waiting' {
    return 'finished';
  }

  /** @param index -1 for the state before the script's first action */
  frameAt(index: number): Frame {
    const frame = index < 0 ? (this.opening ?? this.frames[0]) : this.frames[index];
    if (frame === undefined) throw new RangeError(`the run has no frame ${index}`);
    return frame;
  }

  protected abstract captureFrame(): Frame;
  protected abstract performAction(action: Action): void;
  /** @returns false if nothing more will happen */
  protected abstract runUntilDirty(): Promise<boolean>;

  protected async runToEnd(): Promise<void> {
    this.recordFrame();
    for (let hasProgressed = true; hasProgressed || this.dueActions.length > 0;) {
      for (const { afterFrame, action } of this.dueActions) {
        (this.actionFrames as number[]).push(afterFrame);
        this.performAction(action);
      }
      hasProgressed = await this.runUntilDirty();
      this.recordFrame();
      if (this.frames.length === this.maxFrames) break;
    }
  }

  protected add(entry: Entry): void {
    (this.entries as Entry[]).push(entry);
    this.isDirty = true;
  }

  /** The actions scheduled after the latest frame. */
  private get dueActions(): readonly ScheduledAction<Action>[] {
    return this.actions.filter(({ afterFrame }) => afterFrame === this.frames.length - 1);
  }

  private recordFrame(): void {
    this.isDirty = false;
    (this.frames as Frame[]).push(this.captureFrame());
  }
}

/** @returns a lookup of each option's selected value, which defaults to its first value */
export function createChooser(
  scenario: ScenarioChoices,
  { choices = {} }: RunOptions<unknown>,
): (name: string) => string {
  return (name) => choices[name] ?? scenario.choices?.[name]?.[0] ?? '';
}
