/**
 * Mechanical wrong answers: Stryker changes the bodies of the gaps in small ways (a `<` becomes a `<=`, a call goes), one
 * at a time, and the checks have to notice. One that they do not notice either can't be noticed, and then
 * `solutions/NN-name/mutants.md` says why, or shows what the checks lack.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import { findGaps } from '../generate/gaps.js';
import { type Lab, LabError, projectWorkspace, readText, type Workspace } from '../project.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import type { VerifyCache } from './cache.node.js';
import { bundleChecks } from './check-bundle.node.js';
import { sourcesOf, type Verdict } from './verify-lab.node.js';

/** What is remembered, and shown on the lab's page. */
export interface MutationScore {
  readonly caught: number;
  readonly all: number;
  /** Those that nobody noticed. */
  readonly survivors: readonly Survivor[];
}

interface Survivor {
  /** `poll: Math.max(0, this.nextBucketMs - nowMs) → Math.min(0, this.nextBucketMs - nowMs)`. */
  readonly change: string;
}

type Mutant = Awaited<ReturnType<Instrumenter['instrument']>>['mutants'][number];

/** @param workspace a copy */
export async function verifyMutants(workspace: Workspace, lab: Lab, cache: VerifyCache): Promise<Verdict> {
  const startedMs = performance.now();
  const reference = readText(projectWorkspace.referenceFile(lab));
  const key = `${lab.folder} mutants`;
  let score = cache.get(key, reference) as MutationScore | undefined;
  const isFromCache = score !== undefined;
  if (score === undefined) {
    const result = await mutate(workspace, lab, reference);
    score = result.score;
    cache.set(key, reference, [...sourcesOf(workspace, lab, result.modules), `labs/${lab.folder}/lab.ts`], score);
  }
  const explained = readExplainedMutants(lab);
  const unexplained = score.survivors.filter(({ change }) => !explained.has(change));
  const stale = [...explained].filter((change) => !score.survivors.some((survivor) => survivor.change === change));
  const problem =
    unexplained.length > 0
      ? `nobody notices, and solutions/${lab.folder}/mutants.md does not say why:\n${unexplained.map(({ change }) => `          - \`${change}\``).join('\n')}`
      : stale.length > 0
        ? `these are noticed, so they don't belong in mutants.md: ${stale.join('; ')}`
        : readMutantsDoc(lab).includes(formatScore(score))
          ? null
          : `solutions/${lab.folder}/mutants.md does not have the line "${formatScore(score)}"`;
  return {
    name: `mutants: ${score.caught} of ${score.all} noticed, ${score.survivors.length} that make no difference`,
    problem,
    isFromCache,
    seconds: (performance.now() - startedMs) / 1000,
  };
}

/** What mutants.md has to say, and the lab's page shows. */
const formatScore = ({ caught, all }: MutationScore): string => `Noticed: ${caught} of ${all}.`;

async function mutate(
  workspace: Workspace,
  lab: Lab,
  reference: string,
): Promise<{ score: MutationScore; modules: readonly string[] }> {
  const learnerFile = workspace.learnerFile(lab);
  const { text, mutants } = await instrument(learnerFile, reference);
  writeFileSync(learnerFile, text);
  const program = await bundleChecks(workspace, lab, []);
  const runner = new CheckRunner(workspace, lab, [], { program });
  const loaded = new Set<string>();

  const survivorsOf = async (
    candidates: readonly Mutant[],
    simulations: readonly string[] | null,
  ): Promise<Mutant[]> => {
    const survivors = new Set<string>();
    const batches = candidates.length > 0 ? [candidates.map(({ id }) => id)] : [];
    for (let batch = batches.pop(); batch !== undefined; batch = batches.pop()) {
      const { statuses, baselineError, modules } = await runner.runMutants(batch, simulations);
      if (baselineError !== null || statuses.size === 0) {
        throw new LabError(
          `Lab ${lab.number}: the mutants can't be tried: ${baselineError ?? 'the process has ended'}`,
        );
      }
      for (const path of modules) loaded.add(path);
      for (const [id, status] of statuses) {
        if (status === 'survived') survivors.add(id);
        if (status === 'at load') batches.push([id]);
      }
      if (statuses.size < batch.length) batches.push(batch.slice(statuses.size));
    }
    return candidates.filter(({ id }) => survivors.has(id));
  };

  try {
    // Simulations are expensive, so only the mutants that survive the other checks face them.
    const surviving = await survivorsOf(await survivorsOf(mutants, []), null);
    const score = {
      caught: mutants.length - surviving.length,
      all: mutants.length,
      survivors: surviving.map((mutant) => ({ change: formatMutation(reference, mutant) })),
    };
    return { score, modules: [...loaded] };
  } finally {
    runner.close();
  }
}

/** The reference with all changes in it, each behind a switch: mutant-checks.node.ts. */
async function instrument(path: string, reference: string): Promise<{ text: string; mutants: readonly Mutant[] }> {
  const mutate = findGaps(path, reference).map(({ firstLine, lastLine }) => ({
    start: { line: firstLine - 1, column: 0 },
    end: { line: lastLine, column: 0 },
  }));
  const { files, mutants } = await new Instrumenter(SILENT_LOGGER).instrument(
    [{ name: path, mutate, content: reference }],
    {
      plugins: null,
      excludedMutations: ['StringLiteral'],
      ignorers: [],
    },
  );
  // It has a status already when it is one of those that are excluded.
  return { text: files[0]?.content ?? '', mutants: mutants.filter(({ status }) => status === undefined) };
}

/** In one line, and without a line number, so that it stays the same when something else changes. */
function formatMutation(source: string, { location: { start, end }, replacement = '' }: Mutant): string {
  const lines = source.split('\n').slice(start.line, end.line + 1);
  const original = lines.map((line) => line.trim()).join(' ');
  const changed = [
    (lines[0] as string).slice(0, start.column),
    replacement,
    (lines.at(-1) as string).slice(end.column),
  ].join('');
  return `${oneLine(original)} → ${oneLine(changed)}`;
}

const oneLine = (text: string): string => text.replace(/\s+/g, ' ').trim();

/** The changes that mutants.md explains: each in a line of its own that begins with `- ` and has it in backticks. */
function readExplainedMutants(lab: Lab): Set<string> {
  return new Set([...readMutantsDoc(lab).matchAll(/^- `(.+)`/gm)].map(([, change]) => change as string));
}

function readMutantsDoc(lab: Lab): string {
  const path = join(projectWorkspace.solutionDir(lab), 'mutants.md');
  return existsSync(path) ? readText(path) : '';
}

const disabled = (): boolean => false;
const noop = (): void => {};
const SILENT_LOGGER: ConstructorParameters<typeof Instrumenter>[0] = {
  isTraceEnabled: disabled,
  isDebugEnabled: disabled,
  isInfoEnabled: disabled,
  isWarnEnabled: disabled,
  isErrorEnabled: disabled,
  isFatalEnabled: disabled,
  trace: noop,
  debug: noop,
  info: noop,
  warn: noop,
  error: noop,
  fatal: noop,
};
