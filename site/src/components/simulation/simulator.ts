/** The page's side of the worker: one for all panels, started when the first of them needs it. */
import type { RunOptions } from '@chapters/simulator/player/stepped-run.js';
import type { Answer, Question } from './protocol';
import type { Shown, World } from './worker';

let worker: Worker | null = null;
let lastId = 0;
const waiting = new Map<number, { resolve(answer: Answer): void; reject(error: Error): void }>();

/** Runs a scenario of one of the worlds there are. */
export async function runScenario<W extends World>(
  world: W,
  scenario: string,
  options: RunOptions<unknown>,
): Promise<Shown<W>> {
  const answer = await ask({ id: ++lastId, kind: 'run', world, scenario, options });
  if (answer.kind !== 'run') throw new Error('the simulator gave no run');
  return answer.run as Shown<W>;
}

/** Runs seeds from 0 on. @returns how often the play ended in which way, the most frequent first */
export async function countOutcomes(
  world: World,
  scenario: string,
  seeds: number,
  choices: Readonly<Record<string, string>>,
): Promise<readonly (readonly [string, number])[]> {
  const answer = await ask({ id: ++lastId, kind: 'count', world, scenario, seeds, choices });
  if (answer.kind !== 'count') throw new Error('the simulator gave no count');
  return answer.counts;
}

function ask(question: Question): Promise<Answer> {
  worker ??= startWorker();
  return new Promise((resolve, reject) => {
    waiting.set(question.id, { resolve, reject });
    worker?.postMessage(question);
  });
}

function startWorker(): Worker {
  const started = new Worker(new URL('./worker.ts', import.meta.url));
  started.onmessage = ({ data }: MessageEvent<Answer>) => {
    const asker = waiting.get(data.id);
    waiting.delete(data.id);
    if (data.kind === 'failure') asker?.reject(new Error(data.message));
    else asker?.resolve(data);
  };
  started.onerror = ({ message }) => {
    for (const { reject } of waiting.values()) reject(new Error(`the simulator could not be started: ${message}`));
    waiting.clear();
    worker = null;
  };
  return started;
}
