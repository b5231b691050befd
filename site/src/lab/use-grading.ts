/** A React hook that grades a source in a worker, reports each check as it ends, and stops code that hangs. */
import { useEffect, useRef, useState } from 'react';
import type { TypeViolation } from '../../../labs/runner/grading/type-rules';
import type { CheckSelection } from '../../../labs/runner/sandbox/protocol';
import { type CheckRun, RunCollector } from '../../../labs/runner/sandbox/run-collector';
import { prepareWorker } from './lab-worker';
import type { LabProgram } from './runtime/library';
import type { LabEvent, LabRequest } from './runtime/worker';
import type { TypeClient } from './types/type-client';

export interface Grading extends Omit<CheckRun, 'modules'> {
  /** The text that is graded. The editor may have changed since. */
  readonly source: string;
  /** The state of the checks. The type check runs beside them, and can end before or after. */
  readonly state: 'running' | 'finished' | 'stopped';
  readonly types: TypeCheck;
  /** Whether only one check was requested. */
  readonly isPartial: boolean;
  /** Why the grader could not start. */
  readonly problem: string | null;
}

export type TypeCheck =
  | { readonly state: 'running' | 'passed' }
  | { readonly state: 'failed'; readonly violation: TypeViolation }
  | { readonly state: 'not run'; readonly reason: string };

export interface Grader {
  readonly grading: Grading | null;
  start(source: string, selection?: Partial<CheckSelection>): Promise<void>;
  stop(): void;
}

/** Seconds without an event. They are counted in ticks, so that a computer that sleeps does not cause a timeout. */
const HANG_SECONDS = 20;
/** A page cannot measure CPU time, so it cannot tell a loop from a busy computer. */
const HANG_MESSAGE = `it was stopped after ${HANG_SECONDS} seconds: either it never returns, or this computer is very busy`;

const NO_RESULTS = { checks: [], loadFailure: null, strayErrors: [], problem: null } as const;

export const isInProgress = ({ state, types }: Grading): boolean =>
  state === 'running' || (state === 'finished' && types.state === 'running');

export function useGrading(lab: LabProgram, typeClient: TypeClient): Grader {
  const [grading, setGrading] = useState<Grading | null>(null);
  const current = useRef<AbortController | null>(null);
  useEffect(() => () => current.current?.abort(), []);

  const start = async (source: string, selection: Partial<CheckSelection> = {}): Promise<void> => {
    current.current?.abort();
    const controller = new AbortController();
    current.current = controller;
    const { signal } = controller;
    const update = (change: Partial<Grading>): void => {
      if (!signal.aborted) setGrading((previous) => previous && { ...previous, ...change });
    };
    const isPartial = selection.only !== undefined;
    setGrading({ source, isPartial, state: 'running', types: { state: 'running' }, ...NO_RESULTS });
    void checkTypes(typeClient, source).then((types) => {
      if (types.state !== 'failed') return update({ types });
      // As on the command line, the checks are discarded, because their failures may be consequences of this error.
      update({ types, state: 'finished', ...NO_RESULTS });
      controller.abort();
    });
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

async function checkTypes(client: TypeClient, source: string): Promise<TypeCheck> {
  try {
    const violation = await client.ask('check', source);
    return violation === null ? { state: 'passed' } : { state: 'failed', violation };
  } catch (error) {
    return { state: 'not run', reason: (error as Error).message };
  }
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
    if (++silentSeconds > HANG_SECONDS) finish({ ...collector.finish('hang', HANG_MESSAGE), state: 'finished' });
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
