/** Runs one load: forks a load generator, sends it the plan and waits for the result. */
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { GeneratorMessage, LoadPlan, LoadResult } from './load-plan.js';

const GENERATOR = join(repositoryRoot, 'bench/load/load-generator.node.ts');

/** The generator has its own timeout for each phase. The watchdog covers a hang in the generator itself. */
const WATCHDOG_GRACE_MS = 180_000;

/** @throws {Error} (as a rejection) if the load fails or the generator exits without a result */
export function runLoad(plan: LoadPlan): Promise<LoadResult> {
  const child = fork(GENERATOR, [], { cwd: repositoryRoot, execArgv: [...TSX_ARGS] });
  const promise = new Promise<LoadResult>((resolve, reject) => {
    child.once('message', (message: GeneratorMessage) => {
      if (message.type === 'result') resolve(message.result);
      else reject(new Error(message.message));
    });
    child.once('error', reject);
    child.once('exit', (code, signal) =>
      reject(new Error(`the load generator exited without a result (${signal ?? code})`)),
    );
  });
  child.send(plan);
  const watchdog = setTimeout(() => child.kill('SIGKILL'), plan.warmUpMs + plan.measuredMs + WATCHDOG_GRACE_MS);
  return promise.finally(() => clearTimeout(watchdog));
}
