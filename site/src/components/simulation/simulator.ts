/** The page's client for the simulation worker. All panels share one worker, which starts on first use. */
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import type { WorkerRequest, WorkerResponse } from './protocol';
import type { RunView, ScenarioKind } from './worker';

let worker: Worker | null = null;
let lastId = 0;
const pending = new Map<number, { resolve(response: WorkerResponse): void; reject(error: Error): void }>();

/** Runs a scenario of the given kind. */
export async function runScenario<W extends ScenarioKind>(
  world: W,
  scenario: string,
  options: RunOptions<unknown>,
): Promise<RunView<W>> {
  const response = await sendRequest({ id: ++lastId, kind: 'run', world, scenario, options });
  if (response.kind !== 'run') throw new Error('unexpected simulator response to a run request');
  return response.run as RunView<W>;
}

/** Runs the first `seeds` seeds. @returns the count of each outcome, most frequent first */
export async function countOutcomes(
  world: ScenarioKind,
  scenario: string,
  seeds: number,
  choices: Readonly<Record<string, string>>,
): Promise<readonly (readonly [string, number])[]> {
  const response = await sendRequest({ id: ++lastId, kind: 'count', world, scenario, seeds, choices });
  if (response.kind !== 'count') throw new Error('unexpected simulator response to a count request');
  return response.counts;
}

function sendRequest(request: WorkerRequest): Promise<WorkerResponse> {
  worker ??= startWorker();
  return new Promise((resolve, reject) => {
    pending.set(request.id, { resolve, reject });
    worker?.postMessage(request);
  });
}

function startWorker(): Worker {
  const newWorker = new Worker(new URL('./worker.ts', import.meta.url));
  newWorker.onmessage = ({ data }: MessageEvent<WorkerResponse>) => {
    const caller = pending.get(data.id);
    pending.delete(data.id);
    if (data.kind === 'failure') caller?.reject(new Error(data.message));
    else caller?.resolve(data);
  };
  newWorker.onerror = ({ message }) => {
    for (const { reject } of pending.values()) reject(new Error(`cannot start the simulator: ${message}`));
    pending.clear();
    worker = null;
  };
  return newWorker;
}
