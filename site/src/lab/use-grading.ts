/** A React hook that grades a source in a worker, reports each check as it ends, and stops code that hangs. */
import { useEffect, useRef, useState } from 'react';
import type { CheckSelection } from '../../../labs/runner/sandbox/protocol';
import { type CheckRun, RunCollector } from '../../../labs/runner/sandbox/run-collector';
import { prepareWorker } from './lab-worker';
import type { LabProgram } from './runtime/library';
import type { LabEvent, LabRequest } from './runtime/worker';

export interface Grading extends Omit<CheckRun, 'modules'> {
  /** The text that is graded. The editor may have changed since. */
  readonly source: string;
  readonly state: 'running' | 'finished' | 'stopped';
  /** Whether only one check was requested. */
  readonly isPartial: boolean;
  /** Why the grader could not start. */
  readonly problem: string | null;
}

export interface Grader {
  readonly grading: Grading | null;
  start(source: string, selection?: Partial<CheckSelection>): Promise<void>;
  stop(): void;
}

/** Seconds without an event. They are counted in ticks, so that a computer that sleeps does not cause a timeout. */
const HANG_SECONDS = 20;

export function useGrading(lab: LabProgram): Grader {
  const [grading, setGrading] = useState<Grading | null>(null);
  const current = useRef<AbortController | null>(null);
  useEffect(() => () => current.current?.abort(), []);

  const start = async (source: string, selection: Partial<CheckSelection> = {}): Promise<void> => {
    current.current?.abort();
    current.current = new AbortController();
    const { signal } = current.current;
    const update = (change: Partial<Grading>): void => {
      if (!signal.aborted) setGrading((previous) => previous && { ...previous, ...change });
    };
    const isPartial = selection.only !== undefined;
    setGrading({ source, isPartial, state: 'running', checks: [], loadFailure: null, strayErrors: [], problem: null });
    try {
      const startWorker = await prepareWorker(lab, source);
      if (!signal.aborted) runChecks(startWorker(), selection, signal, update);
    } catch (error) {
      update({ state: 'stopped', problem: (error as Error).message });
    }
  };
  const stop = (): void => {
    current.current?.abort();
    setGrading((previous) => previous && { ...previous, state: 'stopped' });
  };
  return { grading, start, stop };
}

function runChecks(
  worker: Worker,
  selection: Partial<CheckSelection>,
  signal: AbortSignal,
  update: (change: Partial<Grading>) => void,
): void {
  const collector = new RunCollector();
  let silentSeconds = 0;
  const finish = (change: Partial<Grading>): void => {
    clearInterval(watchdog);
    worker.onmessage = null;
    worker.terminate();
    update(change);
  };
  const watchdog = setInterval(() => {
    if (++silentSeconds > HANG_SECONDS) finish({ ...collector.finish('hang'), state: 'finished' });
  }, 1000);
  signal.addEventListener('abort', () => finish({}));
  worker.onerror = () => finish({ state: 'stopped', problem: 'The grader could not be started. Reload the page.' });
  worker.onmessage = ({ data }: MessageEvent<LabEvent>) => {
    silentSeconds = 0;
    if (data.event === 'done') return finish({ ...collector.finish(null), state: 'finished' });
    collector.add(data);
    if (data.event === 'start') update({ checks: [...collector.checks.values()] });
  };
  worker.postMessage({ kind: 'grade', selection } satisfies LabRequest);
}
