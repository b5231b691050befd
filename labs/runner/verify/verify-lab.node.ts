/**
 * Proves that a lab is in order: its starter fails as a starter does, its gaps can be filled one after the other, its
 * answers reach full marks, and every known wrong answer is caught by the check that is said to catch it.
 */
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { applyPatch } from 'diff';
import { starterOf } from '../generate/gaps.js';
import { grade } from '../grading/grade.node.js';
import type { Obstacle } from '../grading/result.js';
import { checkTypes } from '../grading/types-layer.node.js';
import { type Lab, ownWorkspace, readText, type Workspace } from '../project.node.js';
import { CheckRunner, type RunnerOptions } from '../sandbox/check-runner.node.js';
import { dropInAnswers } from './answer-types.node.js';
import type { VerifyCache } from './cache.node.js';
import { bundleChecks } from './check-bundle.node.js';
import { type Case, complaint, simulationsFor } from './expectations.js';
import { rightAnswers, wrongAnswers } from './known-answers.node.js';

export interface Verdict {
  readonly name: string;
  /** Null when all is as it should be. */
  readonly complaint: string | null;
  readonly isFromCache: boolean;
  readonly seconds: number;
}

const OUR_ANSWER = 'answer.patch';

/** @param workspace a copy, in which files come and go */
export async function verifyLab(
  workspace: Workspace,
  lab: Lab,
  cache: VerifyCache,
  onVerdict: (verdict: Verdict) => void,
): Promise<void> {
  for (const each of standing(lab)) onVerdict({ ...each, isFromCache: false, seconds: 0 });
  const cases: Case[] = [];
  for (const each of casesOf(lab)) {
    if (cache.get(cacheKey(lab, each), each.text) === undefined) cases.push(each);
    else onVerdict({ name: each.name, complaint: null, isFromCache: true, seconds: 0 });
  }
  if (cases.length === 0) return;

  const texts = cases.map(({ text }) => text);
  const program = await bundleChecks(workspace, lab, texts);
  const dropIns = dropInAnswers(workspace, lab, texts);
  const fullCheck = async (): Promise<Obstacle | null> => checkTypes(workspace, lab, []);
  for (const each of cases) {
    // Our answer takes no shortcut: it is graded as a learner's file is.
    const options: RunnerOptions =
      each.name === OUR_ANSWER
        ? { checkTypes: fullCheck }
        : { program, checkTypes: dropIns.has(each.text) ? async () => null : fullCheck };
    const runner = new CheckRunner(workspace, lab, [], options);
    onVerdict(await verdictOn(each, workspace, lab, runner, cache).finally(() => runner.close()));
  }
}

const cacheKey = (lab: Lab, { name, expectation }: Case): string =>
  `${lab.folder} ${name} ${JSON.stringify(expectation)}`;

async function verdictOn(
  each: Case,
  workspace: Workspace,
  lab: Lab,
  runner: CheckRunner,
  cache: VerifyCache,
): Promise<Verdict> {
  const startedMs = performance.now();
  writeFileSync(workspace.learnerFile(lab), each.text);
  const result = await grade(workspace, lab, { runner, simulations: simulationsFor(each.expectation) });
  const found = complaint(each.expectation, result);
  // Without its modules nobody would know what it depends on: they are missing when its process had to be ended.
  if (found === null && result.modules.length > 0) {
    const lasting = ['lab.ts', 'grade.test.ts', 'grade.bench.ts'].map((name) => `labs/${lab.folder}/${name}`);
    cache.set(cacheKey(lab, each), each.text, [...sourcesOf(workspace, lab, result.modules), ...lasting], true);
  }
  return { name: each.name, complaint: found, isFromCache: false, seconds: (performance.now() - startedMs) / 1000 };
}

/** @returns the files that something was run with, by their path in the project; the learner's own left out */
export function sourcesOf(workspace: Workspace, lab: Lab, modules: readonly string[]): string[] {
  return modules
    .filter((path) => path !== workspace.learnerFile(lab) && path.startsWith(workspace.root))
    .map((path) => relative(workspace.root, path).replaceAll('\\', '/'));
}

function casesOf(lab: Lab): Case[] {
  const path = ownWorkspace.referenceFile(lab);
  const reference = readText(path);
  const starter = readText(ownWorkspace.starterFile(lab));
  const ids = lab.manifest.gaps.map(({ id }) => id);
  const answer = applyPatch(starter, readText(`${ownWorkspace.solutionFolder(lab)}/answer.patch`));
  const fullMarks = { kind: 'full marks' } as const;
  return [
    { name: 'starter', text: starter, expectation: { kind: 'starter' } },
    ...ids.slice(0, -1).map((upTo, index): Case => {
      const text = starterOf(path, reference, (id) => ids.indexOf(id) > index);
      return { name: `gaps up to ${upTo}`, text, expectation: { kind: 'on the way', upTo } };
    }),
    { name: OUR_ANSWER, text: answer === false ? '' : answer, expectation: fullMarks },
    ...rightAnswers(ownWorkspace, lab).map(
      ({ name, text }): Case => ({ name: `right ${name}`, text, expectation: fullMarks }),
    ),
    ...wrongAnswers(ownWorkspace, lab).map(({ name, text, caughtBy: by, message, gap }): Case => {
      return { name: `wrong ${name}`, text, expectation: { kind: 'caught', by, message, gap } };
    }),
  ];
}

/** What can be said without running anything. */
function standing(lab: Lab): { name: string; complaint: string | null }[] {
  const wrong = wrongAnswers(ownWorkspace, lab);
  const covered = new Set(wrong.map(({ gap }) => gap));
  const bare = lab.manifest.gaps.filter(({ id }) => !covered.has(id)).map(({ id }) => id);
  const subtle = wrong.filter(({ caughtBy }) => !caughtBy.startsWith('u')).length;
  const removed = readText(`${ownWorkspace.solutionFolder(lab)}/answer.patch`)
    .split('\n')
    .filter((line) => /^\+(?!\+\+)/.test(line)).length;
  const [fewest, most] = lab.number === FIRST_LAB ? LINES_OF_FIRST_LAB : LINES;
  const hintless = lab.manifest.gaps.filter(({ hints }) => hints.length < FEWEST_HINTS).map(({ id }) => id);
  return [
    {
      name: 'a right answer beside ours',
      complaint: rightAnswers(ownWorkspace, lab).length > 0 ? null : 'there is none in right/',
    },
    { name: 'a wrong answer for each gap', complaint: bare.length === 0 ? null : `none for ${bare.join(', ')}` },
    {
      name: 'half of the wrong answers pass the unit checks',
      complaint: 2 * subtle >= wrong.length ? null : `${subtle} of ${wrong.length}`,
    },
    {
      name: `${fewest} to ${most} lines to write`,
      complaint: removed >= fewest && removed <= most ? null : `it is ${removed}`,
    },
    {
      name: '3 to 6 gaps',
      complaint:
        lab.manifest.gaps.length >= 3 && lab.manifest.gaps.length <= 6 ? null : String(lab.manifest.gaps.length),
    },
    {
      name: `${FEWEST_HINTS} hints for each gap`,
      complaint: hintless.length === 0 ? null : `too few for ${hintless.join(', ')}`,
    },
  ];
}

const FEWEST_HINTS = 2;
const LINES = [40, 200] as const;
/** It shows how a lab goes, to somebody who has ten minutes. */
const FIRST_LAB = '00';
const LINES_OF_FIRST_LAB = [5, 15] as const;
