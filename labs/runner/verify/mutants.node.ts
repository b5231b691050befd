/**
 * Mutation testing: Stryker makes one small change at a time to the bodies of the gaps (`<` becomes `<=`, a call is
 * removed), and the checks must kill each mutant. A survivor either reveals a missing check or is undetectable, in
 * which case `solutions/NN-name/mutants.md` must explain why.
 */

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Instrumenter } from '@stryker-mutator/instrumenter';
import { findGaps } from '../generate/gaps.js';
import { type Lab, LabError, projectWorkspace, readText, type Workspace } from '../project.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import type { VerifyCache } from './cache.node.js';
import { baseAnswer } from './known-answers.node.js';
import { bundleForShortRuns } from './short-runs.node.js';
import { sourcesOf, type Verdict } from './verify-lab.node.js';

/** Cached, and shown on the lab's page. */
export interface MutationScore {
  readonly caught: number;
  readonly all: number;
  /** The mutants that no check killed. */
  readonly survivors: readonly Survivor[];
}

interface Survivor {
  /** `poll: Math.max(0, this.nextBucketMs - nowMs) → Math.min(0, this.nextBucketMs - nowMs)`. */
  readonly change: string;
}

type Mutant = Awaited<ReturnType<Instrumenter['instrument']>>['mutants'][number];

/** @param workspace a copy of the project */
export async function verifyMutants(workspace: Workspace, lab: Lab, cache: VerifyCache): Promise<Verdict> {
  const startedMs = performance.now();
  // Without the gaps' comments, which would become part of the lines in mutants.md.
  const reference = baseAnswer(projectWorkspace, lab);
  const explained = readExplainedMutants(lab);
  const key = `${lab.folder} mutants`;
  const input = [reference, ...explained].join('\n');
  let score = cache.get(key, input) as MutationScore | undefined;
  const isFromCache = score !== undefined;
  if (score === undefined) {
    const result = await mutate(workspace, lab, reference, explained);
    score = result.score;
    cache.set(key, input, [...sourcesOf(workspace, lab, result.modules), `labs/${lab.folder}/lab.ts`], score);
  }
  const unexplained = score.survivors.filter(({ change }) => !explained.has(change));
  const stale = [...explained].filter((change) => !score.survivors.some((survivor) => survivor.change === change));
  const problem =
    unexplained.length > 0
      ? `these mutants survive, and solutions/${lab.folder}/mutants.md does not explain them:\n${unexplained.map(({ change }) => `          - \`${change}\``).join('\n')}`
      : stale.length > 0
        ? `these mutants do not survive, so remove them from mutants.md: ${stale.join('; ')}`
        : readMutantsDoc(lab).includes(formatScore(score))
          ? null
          : `solutions/${lab.folder}/mutants.md does not have the line "${formatScore(score)}"`;
  return {
    name: `mutants: ${score.caught} of ${score.all} killed, ${score.survivors.length} survived`,
    problem,
    isFromCache,
    seconds: (performance.now() - startedMs) / 1000,
  };
}

/** The line that mutants.md must contain. */
const formatScore = ({ caught, all }: MutationScore): string => `Killed: ${caught} of ${all}.`;

async function mutate(
  workspace: Workspace,
  lab: Lab,
  reference: string,
  explained: ReadonlySet<string>,
): Promise<{ score: MutationScore; modules: readonly string[] }> {
  const learnerFile = workspace.learnerFile(lab);
  const { text, mutants } = await instrumentGaps(learnerFile, reference);
  writeFileSync(learnerFile, text);
  const program = await bundleForShortRuns(workspace, lab);
  const runner = new CheckRunner(workspace, lab, [], { program });
  const loaded = new Set<string>();

  const survivorsOf = async (
    candidates: readonly Mutant[],
    slowChecks: readonly string[] | null,
  ): Promise<Mutant[]> => {
    const survivors = new Set<string>();
    const batches = candidates.length > 0 ? [candidates.map(({ id }) => id)] : [];
    for (let batch = batches.pop(); batch !== undefined; batch = batches.pop()) {
      const { statuses, baselineError, modules } = await runner.runMutants(batch, slowChecks);
      if (baselineError !== null || statuses.size === 0) {
        throw new LabError(`Lab ${lab.number}: cannot run the mutants: ${baselineError ?? 'the process exited'}`);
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
    // The slow checks are only for mutants that survive the quick ones, and are not known to be undetectable.
    const candidates = await survivorsOf(mutants, ['comparison']);
    const isExplained = (mutant: Mutant): boolean => explained.has(formatMutation(reference, mutant));
    const others = await survivorsOf(
      candidates.filter((mutant) => !isExplained(mutant)),
      null,
    );
    const surviving = candidates.filter((mutant) => isExplained(mutant) || others.includes(mutant));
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

/** Instruments the gaps of the reference with every mutant, each behind a switch that mutant-checks.node.ts sets. */
async function instrumentGaps(path: string, reference: string): Promise<{ text: string; mutants: readonly Mutant[] }> {
  const mutate = findGaps(path, reference).map(({ firstLine, lastLine }) => ({
    start: { line: firstLine - 1, column: 0 },
    end: { line: lastLine, column: 0 },
  }));
  const { files, mutants } = await instrument([{ name: path, mutate, content: reference }]);
  return { text: files[0]?.content ?? '', mutants };
}

export async function instrument(
  sources: Parameters<Instrumenter['instrument']>[0],
): ReturnType<Instrumenter['instrument']> {
  const excludedMutations = ['StringLiteral', 'CallExpression', 'BitwiseOperator'];
  const options = { plugins: null, excludedMutations, ignorers: [], legacyDecorators: false };
  const { files, mutants } = await new Instrumenter(SILENT_LOGGER).instrument(sources, options);
  // Excluded mutants already have a status.
  return { files, mutants: mutants.filter(({ status }) => status === undefined) };
}

/** One line without a line number, so that it is stable under unrelated edits. */
export function formatMutation(source: string, { location: { start, end }, replacement = '' }: Mutant): string {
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

/** The mutants that mutants.md explains. Each is in backticks at the start of a list item. */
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
