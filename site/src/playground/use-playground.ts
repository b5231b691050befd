/** A React hook that runs the Playground in a worker, and lets its time pass. */
import type { PictureStep } from '@simulator/player/story/story.js';
import type { Action, PlaygroundLink } from '@simulator/playground/playground-link.js';
import { type Remote, wrap } from 'comlink';
import { useCallback, useEffect, useRef, useState } from 'react';
import { slowMotion } from '../components/simulation/story/slow-motion';
import type { PlaygroundApi, RunView } from './worker';

/** Calls the worker after all earlier calls, and then updates the view. It resolves to undefined if the run has failed. */
export type Send = <T>(call: (api: Remote<PlaygroundApi>) => Promise<T>) => Promise<T | undefined>;

interface RunningPlayground {
  /** Null until the link's actions have been repeated. */
  readonly view: RunView | null;
  /** The step that the picture plays, after the one before it. */
  readonly steps: readonly PictureStep[];
  readonly failure: string | null;
  readonly send: Send;
}

const TICK_MS = 200;

export function usePlayground(
  link: PlaygroundLink,
  isPaused: boolean,
  checkedSteps?: readonly Action[],
): RunningPlayground {
  const [view, setView] = useState<RunView | null>(null);
  const [steps, setSteps] = useState<readonly PictureStep[]>([]);
  const stepEndMs = useRef(0);
  const [failure, setFailure] = useState<string | null>(null);
  const queue = useRef<{ readonly api: Remote<PlaygroundApi>; last: Promise<unknown> }>(null);
  const send = useCallback<Send>(async (call) => {
    const { current } = queue;
    if (current === null) return undefined;
    const result = current.last.then(async () => {
      const value = await call(current.api);
      const [view, step] = await Promise.all([current.api.view(), current.api.takeStep()]);
      setView(view);
      if (step !== null) {
        setSteps((earlier) => [...earlier.slice(-1), step]);
        stepEndMs.current = performance.now() + slowMotion(step, undefined).durationMs;
      }
      return value;
    });
    current.last = result;
    return result.catch((error: Error) => void setFailure(error.message));
  }, []);

  useEffect(() => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url));
    worker.onerror = ({ message }) => setFailure(message ?? 'the simulator cannot be loaded');
    queue.current = { api: wrap(worker), last: Promise.resolve() };
    void send((api) => api.open(link, checkedSteps));
    return () => worker.terminate();
  }, [link, checkedSteps, send]);

  const isTicking = !isPaused && failure === null && view?.isOver === false;
  useEffect(() => {
    if (!isTicking) return;
    let isWaiting = false;
    const timer = setInterval(async () => {
      // A hidden tab would use up the run's hour, and a slow device would collect a backlog of ticks.
      if (document.hidden || isWaiting) return;
      // An election takes milliseconds, so the clock waits for the picture's slow motion.
      if (performance.now() < stepEndMs.current) return;
      isWaiting = true;
      await send((api) => api.advance(TICK_MS));
      isWaiting = false;
    }, TICK_MS);
    return () => clearInterval(timer);
  }, [isTicking, send]);
  return { view, steps, failure, send };
}
