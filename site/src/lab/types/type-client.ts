/** The page's handle on the language service. Its worker starts with the first question, and again after a failure. */
import { type Remote, wrap } from 'comlink';
import { useEffect, useMemo } from 'react';
import type { LabData } from '../../../plugins/lab-editor';
import type { LabFiles, TypeQueries } from './protocol';
import type { TypeWorkerApi } from './worker';

interface Connection {
  readonly worker: Worker;
  readonly api: Remote<TypeWorkerApi>;
  /** A worker that has ended answers nothing, so this rejects the questions that are still open. */
  readonly pending: Set<(error: Error) => void>;
}

/** For a stalled download, and for types that keep the compiler busy forever. */
const TIME_LIMIT_SECONDS = 120;

export function useTypeClient({ folder, manifest, starter }: LabData): TypeClient {
  const client = useMemo(() => new TypeClient({ folder, manifest, starter }), [folder, manifest, starter]);
  useEffect(() => () => client.close(new Error('the page was closed')), [client]);
  return client;
}

export class TypeClient {
  private readonly lab: LabFiles;
  private connection: Connection | null = null;

  constructor(lab: LabFiles) {
    this.lab = lab;
  }

  /** Rejects if the download or the compiler fails, or takes too long. */
  ask<Query extends keyof TypeQueries>(
    query: Query,
    ...args: Parameters<TypeQueries[Query]>
  ): Promise<ReturnType<TypeQueries[Query]>> {
    return new Promise((resolve, reject) => {
      this.connection ??= this.connect();
      const { api, pending } = this.connection;
      const timer = setTimeout(
        () => this.close(new Error(`the compiler did not answer within ${TIME_LIMIT_SECONDS} seconds`)),
        TIME_LIMIT_SECONDS * 1000,
      );
      const fail = (error: Error): void => {
        clearTimeout(timer);
        reject(error);
      };
      pending.add(fail);
      api.ask(query, args).then(
        (answer) => {
          clearTimeout(timer);
          pending.delete(fail);
          resolve(answer as ReturnType<TypeQueries[Query]>);
        },
        // After an exception, the compiler's state is not reliable.
        (error: Error) => pending.has(fail) && this.close(error),
      );
    });
  }

  close(reason: Error): void {
    if (this.connection === null) return;
    const { worker, pending } = this.connection;
    this.connection = null;
    worker.onerror = null;
    worker.terminate();
    for (const fail of pending) fail(reason);
    pending.clear();
  }

  private connect(): Connection {
    const worker = new Worker(new URL('./worker.ts', import.meta.url));
    worker.onerror = () => this.close(new Error('the compiler could not be started'));
    const api = wrap<TypeWorkerApi>(worker);
    void api.open(this.lab);
    return { worker, api, pending: new Set() };
  }
}
