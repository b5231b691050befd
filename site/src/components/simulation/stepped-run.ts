/** A run that is stepped through, played, and made anew when the reader does something. Whatever it is a run of. */
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import { useCallback, useEffect, useState } from 'react';

/** What a run is made from. */
export type Inputs<Action> = Required<RunOptions<Action>>;

interface SteppableRun {
  readonly frames: readonly { readonly atMs: number; readonly entryCount: number }[];
}

export interface SteppedRunOptions<Run, Action> {
  readonly seed: number;
  /** Makes a run; has to stay the same function as long as it makes the same. */
  readonly createRun: (inputs: Inputs<Action>) => Promise<Run>;
  /** Which frame is shown at first. */
  readonly initialFrame: (run: Run) => number;
}

export const END = Number.MAX_SAFE_INTEGER;
/** A step is so long, and shorter in a run that would take too long. */
const STEP_MS = 450;
const MAX_PLAYBACK_MS = 20_000;

export function useSteppedRun<Run extends SteppableRun, Action>(options: SteppedRunOptions<Run, Action>) {
  const { seed: firstSeed, createRun, initialFrame } = options;
  const [inputs, setInputs] = useState<Inputs<Action>>({ seed: firstSeed, choices: {}, actions: [] });
  const [run, setRun] = useState<Run | null>(null);
  const [failure, setFailure] = useState<string | null>(null);
  const [cursor, setCursor] = useState(0);
  const [isPlaying, setPlaying] = useState(false);
  const [selected, setSelected] = useState<number | null>(null);

  /** Makes the run that the inputs give, and shows a frame of it; its last one when that is too far. */
  const loadRun = useCallback(
    async (next: Inputs<Action>, frame: number | 'beginning'): Promise<Run | null> => {
      // At once: whoever does the next thing before the run is there has chosen already.
      setInputs(next);
      try {
        const newRun = await createRun(next);
        setRun(newRun);
        setCursor(Math.min(frame === 'beginning' ? initialFrame(newRun) : frame, newRun.frames.length - 1));
        setSelected(null);
        setFailure(null);
        return newRun;
      } catch (error) {
        console.error(error);
        setFailure(error instanceof Error ? error.message : String(error));
        return null;
      }
    },
    [createRun, initialFrame],
  );

  useEffect(() => {
    void loadRun({ seed: firstSeed, choices: {}, actions: [] }, 'beginning');
  }, [loadRun, firstSeed]);

  const last = (run?.frames.length ?? 1) - 1;
  useEffect(() => {
    if (!isPlaying || run === null) return;
    if (cursor >= last) {
      setPlaying(false);
      return;
    }
    const timer = setTimeout(() => setCursor(cursor + 1), Math.min(STEP_MS, MAX_PLAYBACK_MS / last));
    return () => clearTimeout(timer);
  }, [isPlaying, run, cursor, last]);

  const currentIndex = Math.min(cursor, last);
  const frame: Run['frames'][number] | undefined = run?.frames[currentIndex];
  return {
    run,
    failure,
    inputs,
    cursor: currentIndex,
    /** The one that is shown. */
    frame,
    last,
    isPlaying,
    /** The entry that the reader points at, or else the last one that has happened. */
    activeIndex: selected ?? (frame?.entryCount ?? 0) - 1,
    setSelected,
    setPlaying,
    setCursor,
    loadRun,
    seek(frame: number): void {
      setPlaying(false);
      setSelected(null);
      setCursor(Math.max(0, Math.min(frame, last)));
    },
    /** From the beginning, with another seed or choice, and without what the reader has done. */
    restart(next: Partial<Inputs<Action>>): void {
      setPlaying(false);
      void loadRun({ ...inputs, actions: [], ...next }, 'beginning');
    },
    togglePlay(): void {
      if (run !== null && !isPlaying && cursor >= last) setCursor(initialFrame(run));
      setPlaying(!isPlaying);
    },
    /** What comes later in the present run does not happen: the reader has gone another way. */
    async act(action: Action): Promise<Run | null> {
      const earlierActions = inputs.actions.filter(({ afterFrame }) => afterFrame < currentIndex);
      const actions = [...earlierActions, { afterFrame: currentIndex, action }];
      return loadRun({ ...inputs, actions }, currentIndex + 1);
    },
  };
}
