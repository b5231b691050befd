/**
 * Verifies a lab: its starter fails only on unwritten gaps, its gaps can be filled in order, its right answers get full
 * marks, and each wrong answer is caught by the check that it names.
 */

import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { diffLines } from 'diff';
import { createStarter } from '../generate/gaps.js';
import { solvedStarter } from '../generate/solved-starter.node.js';
import { grade } from '../grading/grade.node.js';
import type { BlockingError } from '../grading/result.js';
import { checkTypes } from '../grading/types-layer.node.js';
import { hasSlowStarter, hintTopicsOf } from '../manifest.js';
import { type Lab, projectWorkspace, readText, type Workspace } from '../project.node.js';
import { CheckRunner, type RunnerOptions } from '../sandbox/check-runner.node.js';
import { dropInAnswers } from './answer-types.node.js';
import type { VerifyCache } from './cache.node.js';
import { checkExpectation, type Expectation, type VerifyCase } from './expectations.js';
import { baseAnswer, readRightAnswers, readStepAnswers, readWrongAnswers } from './known-answers.node.js';
import { type Depth, selectChecks } from './select-checks.js';
import { bundleForShortRuns } from './short-runs.node.js';

export interface Verdict {
  readonly name: string;
  /** Null if the verification passed. */
  readonly problem: string | null;
  readonly isFromCache: boolean;
  readonly seconds: number;
}

export interface VerifySettings {
  readonly cache: VerifyCache;
  /** Selects the answers by name. */
  readonly filter: RegExp;
  readonly depth: Depth;
  /** Whether to leave out the answers that only test the lab's checks. */
  readonly isSample: boolean;
}

const STARTER = 'starter';
const REFERENCE_ANSWER = 'reference';

/** @param workspace a copy of the project, whose learner file is overwritten */
export async function verifyLab(
  workspace: Workspace,
  lab: Lab,
  settings: VerifySettings,
  onVerdict: (verdict: Verdict) => void,
): Promise<void> {
  const { cache, filter, depth, isSample } = settings;
  for (const each of staticChecks(lab)) onVerdict({ ...each, isFromCache: false, seconds: 0 });
  const known = casesOf(lab, { kind: depth === 'full' ? 'full marks' : 'no failure' });
  const all = isSample ? sampleOf(known) : known;
  const cases: VerifyCase[] = [];
  for (const each of all.filter(({ name }) => filter.test(name))) {
    if (cache.get(cacheKey(lab, each, depth), each.text) === undefined) cases.push(each);
    else onVerdict({ name: each.name, problem: null, isFromCache: true, seconds: 0 });
  }
  if (cases.length === 0) return;

  const texts = cases.map(({ text }) => text);
  const program = await bundleForShortRuns(workspace, lab);
  const dropIns = dropInAnswers(workspace, lab, texts);
  const fullCheck = async (): Promise<BlockingError | null> => checkTypes(workspace, lab, []);
  for (const each of cases) {
    // One answer takes no shortcuts: it is graded exactly like a learner's file, which is slower than with the bundle.
    const options: RunnerOptions =
      each.name === REFERENCE_ANSWER && depth === 'full'
        ? { checkTypes: fullCheck }
        : { program, checkTypes: dropIns.has(each.text) ? async () => null : fullCheck };
    const runner = new CheckRunner(workspace, lab, [], options);
    onVerdict(await verifyCase(each, workspace, lab, runner, settings).finally(() => runner.close()));
  }
}

const cacheKey = (lab: Lab, { name, expectation }: VerifyCase, depth: Depth): string =>
  `${lab.folder} ${name} ${depth} ${JSON.stringify(expectation)}`;

async function verifyCase(
  testCase: VerifyCase,
  workspace: Workspace,
  lab: Lab,
  runner: CheckRunner,
  { cache, depth }: VerifySettings,
): Promise<Verdict> {
  const startedMs = performance.now();
  writeFileSync(workspace.learnerFile(lab), testCase.text);
  const result = await grade(workspace, lab, { runner, ...selectChecks(testCase.expectation, depth) });
  const problem = checkExpectation(testCase.expectation, result);
  // A killed process reports no modules, so its dependencies are unknown and the result cannot be cached.
  if (problem === null && result.modules.length > 0) {
    const labFiles = ['lab.ts', 'grade.test.ts', 'grade.bench.ts'].map((name) => `labs/${lab.folder}/${name}`);
    cache.set(
      cacheKey(lab, testCase, depth),
      testCase.text,
      [...sourcesOf(workspace, lab, result.modules), ...labFiles],
      true,
    );
  }
  return { name: testCase.name, problem, isFromCache: false, seconds: (performance.now() - startedMs) / 1000 };
}

/** @returns the loaded files except the learner's, relative to the project root */
export function sourcesOf(workspace: Workspace, lab: Lab, modules: readonly string[]): string[] {
  return modules
    .filter((path) => path !== workspace.learnerFile(lab) && path.startsWith(workspace.root))
    .map((path) => relative(workspace.root, path).replaceAll('\\', '/'));
}

function casesOf(lab: Lab, whenRight: Expectation): VerifyCase[] {
  const path = projectWorkspace.referenceFile(lab);
  const reference = solvedStarter(projectWorkspace, lab);
  const starter = readText(projectWorkspace.starterFile(lab));
  const { gaps, steps } = lab.manifest;
  const slowFrom = (index: number): Expectation | null =>
    hasSlowStarter(lab.manifest) ? { kind: 'slow', openGaps: gaps.slice(index).map(({ id }) => id) } : null;
  return [
    { name: STARTER, text: starter, expectation: slowFrom(0) ?? { kind: 'starter' } },
    ...gaps.slice(0, -1).map(({ id: upTo }, index): VerifyCase => {
      const text = createStarter(path, reference, gaps.slice(index + 1));
      return { name: `gaps up to ${upTo}`, text, expectation: slowFrom(index + 1) ?? { kind: 'on the way', upTo } };
    }),
    { name: REFERENCE_ANSWER, text: reference, expectation: { kind: 'reference' } },
    ...readStepAnswers(projectWorkspace, lab).map(({ name, text }, index): VerifyCase => {
      const expectation: Expectation = index + 1 === steps?.length ? whenRight : { kind: 'step', number: index + 1 };
      return { name: `step ${name}`, text, expectation };
    }),
    ...readRightAnswers(projectWorkspace, lab).map(
      ({ name, text }): VerifyCase => ({ name: `right ${name}`, text, expectation: whenRight }),
    ),
    ...readWrongAnswers(projectWorkspace, lab).flatMap(
      ({ name, text, caughtBy: by, message, gap, violates, step }): VerifyCase[] => {
        const caught: VerifyCase = {
          name: `wrong ${name}`,
          text,
          expectation: { kind: 'caught', by, message, gap, violates },
        };
        if (step === null) return [caught];
        return [caught, { name: `wrong ${name} in the steps`, text, expectation: { kind: 'stopped', step } }];
      },
    ),
  ];
}

/** The starter, the reference, and the first wrong answer that it takes a simulation to catch, or else the first one. */
function sampleOf(cases: readonly VerifyCase[]): VerifyCase[] {
  const catcherOf = ({ expectation }: VerifyCase): string | null =>
    expectation.kind === 'caught' ? expectation.by : null;
  const wrong = cases.find((each) => catcherOf(each)?.startsWith('s')) ?? cases.find(catcherOf);
  return cases.filter((each) => each.name === STARTER || each.name === REFERENCE_ANSWER || each === wrong);
}

/** The checks that need no run. */
function staticChecks(lab: Lab): { name: string; problem: string | null }[] {
  const wrong = readWrongAnswers(projectWorkspace, lab);
  const covered = new Set(wrong.map(({ gap }) => gap));
  const uncovered = lab.manifest.gaps.filter(({ id }) => !covered.has(id)).map(({ id }) => id);
  const subtle = wrong.filter(({ caughtBy }) => !caughtBy.startsWith('u')).length;
  const lines = diffLines(readText(projectWorkspace.starterFile(lab)), baseAnswer(projectWorkspace, lab))
    .filter(({ added }) => added)
    .reduce((sum, { count }) => sum + count, 0);
  const [minLines, maxLines] = lineRangeOf(lab);
  const underHinted = hintTopicsOf(lab.manifest)
    .filter(({ hints }) => hints.length < MIN_HINTS)
    .map(({ id }) => id);
  return [
    {
      name: 'an alternative right answer',
      problem: readRightAnswers(projectWorkspace, lab).length > 0 ? null : 'right/ is empty',
    },
    {
      name: 'a wrong answer for each gap',
      problem: uncovered.length === 0 ? null : `none for ${uncovered.join(', ')}`,
    },
    {
      name: 'half of the wrong answers pass the unit checks',
      problem: 2 * subtle >= wrong.length ? null : `${subtle} of ${wrong.length}`,
    },
    {
      name: `${minLines} to ${maxLines} lines to write`,
      problem: lines >= minLines && lines <= maxLines ? null : `found ${lines}`,
    },
    {
      name: '3 to 6 gaps',
      problem: lab.manifest.gaps.length >= 3 && lab.manifest.gaps.length <= 6 ? null : String(lab.manifest.gaps.length),
    },
    {
      name: `${MIN_HINTS} hints for each gap`,
      problem: underHinted.length === 0 ? null : `too few for ${underHinted.join(', ')}`,
    },
  ];
}

const MIN_HINTS = 2;

function lineRangeOf({ number, manifest }: Lab): [min: number, max: number] {
  // Lab 0 is a ten-minute introduction to the workflow.
  if (number === '00') return [5, 15];
  if (hasSlowStarter(manifest)) return [10, 200];
  return manifest.steps ? [200, 400] : [40, 200];
}
