/** `npm run bench page`: runs the plan, and publishes the results if every step succeeded. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Options } from '../command/options.node.js';
import type { Progress } from '../interleave.node.js';
import { formatReport } from '../report/report.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { BenchResults, PageRun } from '../results.js';
import { GENERATED_PAGES, PAGE_RUN, savePageRun } from '../saved/store.node.js';
import { findMissingPrerequisite } from '../servers/bench-server.node.js';
import { isOurBuildStale, OUR_PROGRAM } from '../servers/competitors.node.js';
import { type Overrides, PLAN_MINUTES, planSteps } from './plan.js';
import { runSteps } from './run-steps.node.js';

const CHECKPOINT = '.scratch/page-checkpoint.json';
const CLIENT_BUNDLE = join(repositoryRoot, 'dist/shared.cjs');

/** @throws {Error} (as a rejection) if the run cannot start, or is incomplete at its end */
export async function runPage(overrides: Overrides, options: Options, progress: Progress): Promise<void> {
  const missing = findMissingPrerequisite('ours') ?? findMissingPrerequisite('apache');
  if (missing !== null) throw new Error(missing);
  const buildId = currentBuildId();
  const plan = planSteps(overrides);
  const isTrial = plan.join() !== planSteps().join();
  if (!isTrial && !options.resume) progress(`the whole plan takes about ${PLAN_MINUTES} min`);
  const steps = await runSteps(plan, {
    checkpointPath: join(repositoryRoot, CHECKPOINT),
    buildId,
    isResuming: options.resume ?? false,
    progress,
    async measure(args: string): Promise<BenchResults> {
      if (currentBuildId() !== buildId) throw new Error('dist/ has changed since the run began');
      const results = await measureInChild(args);
      if (!options.json) console.log(formatReport(results));
      return results;
    },
  });
  const run: PageRun = { isTrial, steps };
  if (options.json) console.log(JSON.stringify(run, null, 2));
  if (steps.length < plan.length) {
    throw new Error(
      `${plan.length - steps.length} of ${plan.length} steps failed, so the pages are unchanged. The others are in\n` +
        `${CHECKPOINT}; add --resume to repeat only the failed steps.`,
    );
  }
  if (options.save) savePageRun(repositoryRoot, run);
  progress(
    options.save ? `saved to ${[PAGE_RUN, ...GENERATED_PAGES].join(', ')}` : 'to publish this run, add --resume --save',
  );
}

function currentBuildId(): string {
  if (isOurBuildStale()) throw new Error('dist/ is stale, which distorts results; run npm run build');
  const hash = createHash('sha256').update(process.version);
  for (const path of [OUR_PROGRAM.bundle, CLIENT_BUNDLE]) hash.update(readFileSync(path));
  return hash.digest('hex');
}

/** Each step has its own process, whose exit stops any servers that a failure left running. */
async function measureInChild(args: string): Promise<BenchResults> {
  const argv = [...TSX_ARGS, 'bench/main.node.ts', ...args.split(' ').filter((arg) => arg !== '--'), '--json'];
  const child = spawn(process.execPath, argv, { cwd: repositoryRoot, stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = (): void => void child.kill('SIGTERM');
  process.once('exit', stop);
  const [json, [code, signal]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  process.off('exit', stop);
  if (code === 0) return JSON.parse(json) as BenchResults;
  if (json !== '') process.stderr.write(formatReport(JSON.parse(json) as BenchResults));
  throw new Error(signal ?? `exit code ${code}`);
}
