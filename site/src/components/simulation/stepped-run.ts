/** A React hook that steps through and plays any kind of run, and recomputes it when the reader acts. */
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import { useCallback, useEffect, useState } from 'react';

/** The inputs that determine a run. */
export type Inputs<Action> = Required<RunOptions<Action>>;

interface SteppableRun {
  readonly frames: readonly { readonly atMs: number; readonly entryCount: number }[];
}

export interface SteppedRunOptions<Run, Action> {
  readonly seed: number;
  /** Computes a run. Must be memoized, because a new function restarts the run. */
  readonly createRun: (inputs: Inputs<Action>) => Promise<Run>;
  /** Selects the frame to show first. */
  readonly initialFrame: (run: Run) => number;
}

export const END = Number.MAX_SAFE_INTEGER;
/** The duration of a playback step. It is shortened if playback would exceed `MAX_PLAYBACK_MS`. */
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

  /** Computes the run for these inputs and shows the given frame, clamped to the last one. */
  const loadRun = useCallback(
    async (next: Inputs<Action>, frame: number | 'beginning'): Promise<Run | null> => {
      // Set the inputs immediately, so that an action taken while the run is loading builds on them.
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
    /** The current frame. */
    frame,
    last,
    isPlaying,
    /** The selected entry, or the most recent one. */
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
    /** Restarts with a different seed or options, discarding the reader's actions. */
    restart(next: Partial<Inputs<Action>>): void {
      setPlaying(false);
      void loadRun({ ...inputs, actions: [], ...next }, 'beginning');
    },
    togglePlay(): void {
      if (run !== null && !isPlaying && cursor >= last) setCursor(initialFrame(run));
      setPlaying(!isPlaying);
    },
    /** Applies an action at the current step and discards any later actions. */
    async act(action: Action): Promise<Run | null> {
      const earlierActions = inputs.actions.filter(({ afterFrame }) => afterFrame < currentIndex);
      const actions = [...earlierActions, { afterFrame: currentIndex, action }];
      return loadRun({ ...inputs, actions }, currentIndex + 1);
    },
  };
}
