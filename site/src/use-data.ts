/** Gives a component a data file (download.ts), which is downloaded once. */
import ExecutionEnvironment from '@docusaurus/ExecutionEnvironment';
import { use, useEffect, useReducer } from 'react';
import { download, NotFoundError } from './download';

export type Status = 'pending' | 'missing' | 'failed';

interface Download {
  /** Undefined until the server has answered. */
  result?: unknown;
  readonly answered: Promise<void>;
  readonly finished: Promise<void>;
}

const downloads = new Map<string, Download>();

/**
 * The page is not drawn until the server has answered. So it has its full height when the browser scrolls to a fragment, or
 * back to where the reader was.
 */
export function useData<Data>(name: string): Data | Status {
  const current = ExecutionEnvironment.canUseDOM ? (downloads.get(name) ?? start(name)) : null;
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  if (current !== null) use(current.answered);
  const result = (current?.result ?? 'pending') as Data | Status;
  useEffect(() => {
    if (result === 'pending') void current?.finished.then(redraw);
  }, [current, result]);
  return result;
}

function start(name: string): Download {
  let onAnswer = (): void => {};
  const answered = new Promise<void>((resolve) => (onAnswer = resolve));
  const report = (result: unknown): void => {
    started.result = result;
    onAnswer();
  };
  const finished = download(name, () => report('pending')).then(report, (error) =>
    report(error instanceof NotFoundError ? 'missing' : 'failed'),
  );
  const started: Download = { answered, finished };
  downloads.set(name, started);
  return started;
}
