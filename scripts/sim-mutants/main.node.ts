/** `npm run sim:mutants`: measures what the simulator alone notices, with the mutation tool of the labs. */
import { readFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { Worker } from 'node:worker_threads';
import { Command } from 'commander';
import { build } from 'rolldown';
import { parseCount } from '#runtime/node/option-parsers.node.js';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { formatMutation, instrument } from '../../labs/runner/verify/mutants.node.js';
import type { TrialResult } from './worker.node.js';

const BUNDLE = resolve('.scratch', 'sim-mutants', `${process.pid}.mjs`);
/** Set before the files load, so that a mutant of a constant takes effect. */
const STRYKER_STATE =
  'globalThis.__stryker__ = { activeMutant: process.env.MUTANT, mutantCoverage: { static: {}, perTest: {} } };';
/** A run takes about a second, so this one is in an endless loop. */
const TRIAL_TIMEOUT_MS = 30_000;

/** The files in which the order of steps decides what survives a crash, and what a session may still do. */
const STORAGE_FILES = [
  '07-standalone-startup/standalone-server.ts',
  '11-session-buckets/session-tracker.ts',
  '12-request-processors/operations/delete-container.ts',
  '12-request-processors/operations/session.ts',
  '12-request-processors/prep-request-processor.ts',
  '12-request-processors/primary-chain.ts',
  '12-request-processors/throttling/request-throttler.ts',
  '12-request-processors/sessions/expired-sessions.ts',
  '12-request-processors/sessions/local-sessions.ts',
  '12-request-processors/sync-request-processor.ts',
  '12-request-processors/flush/tuned-sync-processor.ts',
  '27-log-purging/purge.ts',
  '32-storage/database.ts',
  '32-storage/recovery.ts',
  '32-storage/snapshot-task.ts',
  '32-storage/snapshotter.ts',
  '32-storage/tree-view.ts',
  '32-storage/history/truncate-log.ts',
  '32-storage/txn-log.ts',
  '32-storage/startup/make-durable.ts',
];

const { sample, seeds, runs, only, storage } = new Command('npm run sim:mutants --')
  .description(
    "Mutates the replication files of ARCHITECTURE.md's reading list, and lists the mutants that no seed exposes.",
  )
  .option('--storage', 'mutate the files of storage and sessions instead')
  .option('--sample <number>', 'how many mutants to draw', parseCount, 200)
  .option('--seeds <number>', 'use the seeds from 1 to this one', parseCount, 300)
  .option('--runs <number>', 'try a mutant with at most this many of the seeds that reach it', parseCount, 40)
  .option('--only <ids...>', 'try only these mutants of the sample, by their numbers in the report')
  .parse()
  .opts<{ sample: number; seeds: number; runs: number; only?: string[]; storage?: true }>();

const rows = readFileSync('ARCHITECTURE.md', 'utf8').matchAll(
  /^\| \d+ \| (?:Broadcast|Election|A new leader|The roles) \|.*?\((.+?)\)/gm,
);
const paths = storage ? STORAGE_FILES.map((file) => `chapters/${file}`) : [...rows].map(([, path = '']) => path);
const sources = new Map(paths.map((path) => [resolve(path), readFileSync(path, 'utf8')]));
const { files, mutants } = await instrument([...sources].map(([name, content]) => ({ name, content, mutate: true })));
await build({
  input: resolve('scripts', 'sim-mutants', 'worker.node.ts'),
  platform: 'node',
  transform: { target: 'node26' },
  plugins: [{ name: 'mutants', load: (id) => files.find(({ name }) => name === id)?.content }],
  logLevel: 'silent',
  output: { file: BUNDLE, banner: STRYKER_STATE },
});

const startWorker = (mutantId = ''): Worker =>
  new Worker(BUNDLE, { env: { MUTANT: mutantId }, execArgv: [], resourceLimits: { maxOldGenerationSizeMb: 2048 } });

/** A worker that crashes or hangs has noticed the mutant too. */
function tryOut(worker: Worker, seed: number): Promise<TrialResult> {
  return new Promise((done) => {
    const finish = (result: TrialResult): void => {
      clearTimeout(timer);
      worker.removeAllListeners('message').removeAllListeners('error');
      done(result);
    };
    const timer = setTimeout(() => finish({ violated: 'timeout', reached: [] }), TRIAL_TIMEOUT_MS);
    worker
      .once('message', finish)
      .once('error', ({ name }) => finish({ violated: name, reached: [] }))
      .postMessage(seed);
  });
}

const progress = new ProgressLine();
const seedsByMutant = new Map<string, number[]>();
const original = startWorker();
for (let seed = 1; seed <= seeds; seed++) {
  progress.show(`the original code, seed ${seed} of ${seeds}`);
  const { violated, reached } = await tryOut(original, seed);
  if (violated !== null) throw new Error(`the original code violates ${violated}: npm run sim -- --seed ${seed}`);
  for (const id of reached) seedsByMutant.set(id, [...(seedsByMutant.get(id) ?? []), seed]);
}
await original.terminate();

// A mutant's rank depends only on its own text, so an edit elsewhere leaves it in the sample.
const ranked = mutants.map((mutant) => {
  const change = formatMutation(sources.get(mutant.fileName) ?? '', mutant);
  return { mutant, change, rank: new SeededRandom(change).integer(2 ** 32) };
});
const drawn = ranked.sort((one, other) => one.rank - other.rank).slice(0, sample);
const tried = drawn.filter(({ mutant }) => only?.includes(mutant.id) ?? true);
let killed = 0;
for (const [index, { mutant, change }] of tried.entries()) {
  progress.show(`mutant ${index + 1} of ${tried.length}`);
  const reaching = (seedsByMutant.get(mutant.id) ?? []).slice(0, runs);
  const worker = startWorker(mutant.id);
  let violated: string | null = null;
  for (const seed of reaching) violated ??= (await tryOut(worker, seed)).violated;
  await worker.terminate();
  progress.clear();
  if (violated !== null) killed++;
  const place = `${relative('chapters', mutant.fileName)}:${mutant.location.start.line + 1}`;
  const verdict = violated === null ? `SURVIVES ${reaching.length} seeds` : `killed (${violated})`;
  console.log(`${mutant.id} ${verdict} ${place}: ${change}`);
}
console.log(`\nKilled: ${killed} of ${tried.length}, drawn from ${mutants.length} in ${sources.size} files.`);
