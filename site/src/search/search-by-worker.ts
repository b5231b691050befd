/** Replaces the search plugin's module of this name (see plugins/webpack.ts), so that its box and its page ask our worker. */
import { createStorageSlot } from '@docusaurus/theme-common';
import { type Remote, wrap } from 'comlink';
import { HIDE_ANSWERS_KEY } from '../hide-answers';
import type { PluginResult, SearchWorker } from './worker';

let worker: Remote<SearchWorker> | undefined;

/** Returns undefined in development, where there is no index. */
function getWorker(): Remote<SearchWorker> | undefined {
  if (process.env.NODE_ENV === 'production') worker ??= wrap(new Worker(new URL('./worker.ts', import.meta.url)));
  return worker;
}

const hidesAnswers = (): boolean => createStorageSlot(HIDE_ANSWERS_KEY).get() !== null;

export async function fetchIndexesByWorker(baseUrl: string): Promise<void> {
  await getWorker()?.load(baseUrl, hidesAnswers());
}

export async function searchByWorker(
  baseUrl: string,
  _context: string,
  input: string,
  limit: number,
): Promise<PluginResult[]> {
  return (await getWorker()?.search(baseUrl, hidesAnswers(), input, limit)) ?? [];
}
