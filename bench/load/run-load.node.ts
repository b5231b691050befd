/** Puts one load on one server: starts a generator process, hands it the plan, waits for the result. */
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { GeneratorMessage, LoadPlan, LoadResult } from './load-plan.js';

const GENERATOR = join(repositoryRoot, 'bench/load/load-generator.node.ts');

/** The generator has limits of its own for every phase. This one is for a generator that hangs itself. */
const WATCHDOG_GRACE_MS = 180_000;

/** @throws {Error} (as a rejection) when the load could not be put on the server as planned */
export function runLoad(plan: LoadPlan): Promise<LoadResult> {
  const child = fork(GENERATOR, [], { cwd: repositoryRoot, execArgv: [...TSX_ARGS] });
  const promise = new Promise<LoadResult>((resolve, reject) => {
    child.once('message', (message: GeneratorMessage) => {
      if (message.type === 'result') resolve(message.result);
      else reject(new Error(message.message));
    });
    child.once('error', reject);
    child.once('exit', (code, signal) => reject(new Error(`the load generator ended too early (${signal ?? code})`)));
  });
  child.send(plan);
  const watchdog = setTimeout(() => child.kill('SIGKILL'), plan.warmUpMs + plan.measuredMs + WATCHDOG_GRACE_MS);
  return promise.finally(() => clearTimeout(watchdog));
}
