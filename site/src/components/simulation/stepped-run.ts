/** A React hook that steps through and plays any kind of run, and recomputes it when the reader acts. */
import { type Caption, captionEntry, captionStep } from '@chapters/simulator/player/captions/captions.js';
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import { useCallback, useContext, useEffect, useRef, useState } from 'react';
import type { RunView, ScenarioKind } from './requests';
import { useLinkedRun, useRunInUrl } from './run-url';
import { SimulatorContext } from './simulator';

/** The attributes of `<Simulation>`, apart from those that select the kind of scenario. */
export interface PanelProps {
  readonly scenario: string;
  readonly seed: number;
  /** The tab to open. It also puts the state above the messages. */
  readonly view?: string;
  /** Shows all actions, and an input in which the reader types client operations. */
  readonly freePlay?: boolean;
}

/** The inputs that determine a run. */
export type Inputs<Action> = Required<RunOptions<Action>>;

export type SteppedRun<W extends ScenarioKind = ScenarioKind, Action = never> = ReturnType<
  typeof useSteppedRun<W, Action>
>;

export const END = Number.MAX_SAFE_INTEGER;
/** How long a step is shown. It is shortened if playback would exceed `MAX_PLAYBACK_MS`. */
const STEP_MS = 900;
const MAX_PLAYBACK_MS = 60_000;
/** Long enough to read the caption of a turning point. */
const KEY_STEP_MS = 2000;

const firstFrame = (): number => 0;

/** @param initialFrame selects the frame to show first. It must be memoized, because a new function restarts the run */
export function useSteppedRun<W extends ScenarioKind, Action>(
  world: W,
  { scenario, seed, view: defaultView }: PanelProps,
  initialFrame: (run: RunView<W>) => number = firstFrame,
) {
  const simulator = useContext(SimulatorContext);
  const { link, linkProblem } = useLinkedRun(scenario);
  const [inputs, setInputs] = useState<Inputs<Action>>({ seed, choices: {}, actions: [] });
  const [run, setRun] = useState<RunView<W> | null>(null);
  const [failure, setFailure] = useState<string | null>(null);
  const [cursor, setCursor] = useState(0);
  const [isPlaying, setPlaying] = useState(false);
  const [speed, setSpeed] = useState(1);
  const [selected, setSelected] = useState<number | null>(null);
  const [view, setView] = useState(link?.view ?? null);
  /** Whether the reader has used the panel. Autoplay alone does not change the URL. */
  const [isTouched, setTouched] = useState(false);
  const latestInputs = useRef<Inputs<Action> | null>(null);

  /** Computes the run for these inputs and shows the given frame, clamped to the last one. */
  const loadRun = useCallback(
    async (next: Inputs<Action>, frame: number | 'beginning'): Promise<RunView<W> | null> => {
      // Set the inputs immediately, so that an action taken while the run is loading builds on them.
      setInputs(next);
      latestInputs.current = next;
      try {
        const newRun = await simulator.run(world, scenario, next);
        if (latestInputs.current !== next) return null;
        setRun(newRun);
        setCursor(Math.min(frame === 'beginning' ? initialFrame(newRun) : frame, newRun.frames.length - 1));
        setSelected(null);
        setFailure(null);
        return newRun;
      } catch (error) {
        if (latestInputs.current === next) setFailure(error instanceof Error ? error.message : String(error));
        return null;
      }
    },
    [simulator, world, scenario, initialFrame],
  );

  useEffect(() => {
    if (link === null) void loadRun({ seed, choices: {}, actions: [] }, 'beginning');
    else void loadRun(link.inputs as Inputs<Action>, link.step);
  }, [loadRun, seed, link]);

  const last = (run?.frames.length ?? 1) - 1;
  const step = Math.min(cursor, last);
  const caption = run && captionOf(run, step, selected);
  const stepMs = (caption?.isKeyStep ? KEY_STEP_MS : Math.min(STEP_MS, MAX_PLAYBACK_MS / last)) / speed;
  useEffect(() => {
    if (!isPlaying || run === null) return;
    if (step >= last) {
      setPlaying(false);
      return;
    }
    const timer = setTimeout(() => setCursor(step + 1), stepMs);
    return () => clearTimeout(timer);
  }, [isPlaying, run, step, last, stepMs]);

  const urlOfRun = useRunInUrl({ scenario, inputs, step, view }, isTouched && !isPlaying);
  const frame: RunView<W>['frames'][number] | undefined = run?.frames[step];
  const pause = (): void => {
    setTouched(true);
    setPlaying(false);
  };
  return {
    world,
    scenario,
    run,
    failure,
    linkProblem,
    isLinked: link !== null,
    urlOfRun,
    inputs,
    cursor: step,
    /** The current frame. */
    frame,
    last,
    isPlaying,
    speed,
    caption,
    view: view ?? defaultView,
    /** The selected entry, or the one that the step is about. */
    activeIndex: caption === null || caption.entryIndex === -1 ? (frame?.entryCount ?? 0) - 1 : caption.entryIndex,
    setPlaying,
    setSpeed,
    setCursor,
    loadRun,
    showView(name: string): void {
      setTouched(true);
      setView(name);
    },
    select(entryIndex: number): void {
      pause();
      setSelected(entryIndex);
    },
    seek(frame: number): void {
      pause();
      setSelected(null);
      setCursor(Math.max(0, Math.min(frame, last)));
    },
    /** Restarts with a different seed or options, discarding the reader's actions. */
    restart(next: Partial<Pick<Inputs<Action>, 'seed' | 'choices'>>): void {
      pause();
      void loadRun({ ...inputs, actions: [], ...next }, 'beginning');
    },
    togglePlay(): void {
      if (run !== null && !isPlaying && step >= last) setCursor(initialFrame(run) >= last ? 0 : initialFrame(run));
      setTouched(true);
      setSelected(null);
      setPlaying(!isPlaying);
    },
    /** Applies an action at the current step, discards any later actions, and plays or skips to the result. */
    async act(action: Action, then: 'play' | 'skip' = 'play'): Promise<void> {
      pause();
      const earlierActions = inputs.actions.filter(({ afterFrame }) => afterFrame < step);
      const actions = [...earlierActions, { afterFrame: step, action }];
      const newRun = await loadRun({ ...inputs, actions }, then === 'skip' ? END : step + 1);
      if (newRun !== null && then === 'play') setPlaying(true);
    },
  };
}

function captionOf(run: RunView<ScenarioKind>, step: number, selected: number | null): Caption {
  const entry = selected === null ? undefined : run.entries[selected];
  if (selected === null || entry === undefined) return captionStep(run, step);
  return { text: captionEntry(entry), entryIndex: selected, isKeyStep: false };
}
