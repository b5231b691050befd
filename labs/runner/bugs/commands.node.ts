/** The commands of `npm run bug`. Each returns the text to print. */
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { formatSequenceDiagram } from '#simulator/diagram/sequence-diagram.js';
import { grade } from '../grading/grade.node.js';
import { FIRST_PLACE } from '../grading/place.js';
import { type Failure, firstFailure, type Trace } from '../grading/result.js';
import { copyWorkspace, LabError, readText } from '../project.node.js';
import { selectEntries } from '../report/diagram-selection.js';
import { formatReport } from '../report/report.js';
import { type Theme, wrap } from '../report/theme.js';
import { invariantsOfCase, runCase, runLearnerTest } from './case-runs.node.js';
import {
  type BugContext,
  type CaseProgress,
  caseFileDisplayPath,
  caseFilePath,
  ensureCaseFile,
  type LoadedCase,
  readCaseProgress,
  resetCase,
  saveCaseProgress,
} from './case-state.node.js';
import { CASES } from './cases.js';
import {
  formatExplanation,
  formatFailure,
  formatLabeled,
  formatNextSteps,
  formatParagraphs,
  joinLines,
  stepsOf,
} from './format.node.js';
import { gradeLineGuess, originalLine } from './wrong-lines.js';

export function listCases(context: BugContext): string {
  const { bold, dim, good, symbols } = context.theme;
  const states = CASES.map((_, index) => stateOf(readCaseProgress(context, index + 1)));
  const rows = CASES.map(({ title }, index) => {
    const { isFinished, text } = states[index] as ReturnType<typeof stateOf>;
    const symbol = isFinished ? good(symbols.passed) : dim(symbols.open);
    return `  ${symbol} ${String(index + 1).padStart(2)}  ${title.padEnd(40)} ${text}`;
  });
  const next = states.findIndex(({ isFinished }) => !isFinished) + 1;
  return joinLines(
    bold('Find the bug'),
    '',
    ...rows,
    '',
    next === 0 ? 'You have finished all cases.' : `Next case:     npm run bug ${next}`,
    'All commands:  npm run bug help',
  );
}

function stateOf(progress: CaseProgress): { readonly isFinished: boolean; readonly text: string } {
  const steps = stepsOf(progress).filter(({ isDone }) => isDone).length;
  if (progress.isMended) return { isFinished: true, text: 'fixed' };
  if (steps === 3) return { isFinished: true, text: 'found' };
  if (progress.hasGivenUp) return { isFinished: true, text: 'revealed' };
  return { isFinished: false, text: steps === 0 ? '' : `${steps} of 3` };
}

/** Shows the bug report and the learner's progress. The first call creates the buggy file. */
export function showCase(context: BugContext, loadedCase: LoadedCase): string {
  ensureCaseFile(context, loadedCase);
  const { number, bug, lab } = loadedCase;
  const { bold, name } = context.theme;
  const description = `This file from chapter ${Number(lab.number)}, ${lab.manifest.title}, has one bug. All other files are correct.`;
  return joinLines(
    bold(`Case ${number}  ${bug.title}`),
    '',
    ...formatParagraphs(context.theme, bug.ticket),
    '',
    `  ${name(caseFileDisplayPath(context, loadedCase))}`,
    ...formatParagraphs(context.theme, description),
    '',
    ...formatNextSteps(context, loadedCase),
  );
}

/** @param seed one run to show in full; null to try seeds until one fails */
export async function runSimulation(context: BugContext, loadedCase: LoadedCase, seed: number | null): Promise<string> {
  ensureCaseFile(context, loadedCase);
  const { number, answer } = loadedCase;
  const { theme } = context;
  const text = readText(caseFilePath(context, loadedCase));
  using copy = copyWorkspace(context.labs, context.workspace.root);
  const { checks, loadFailure } = await runCase(copy, loadedCase, text, seed === null ? null : [seed]);
  if (loadFailure !== null) {
    const lineSuffix = loadFailure.place === null ? '' : `:${loadFailure.place.line}`;
    throw new LabError(`Cannot load ${caseFileDisplayPath(context, loadedCase)}${lineSuffix}: ${loadFailure.summary}`);
  }
  const check = checks.find(({ id }) => id === answer.caughtBy);
  const failure = check?.failure ?? null;
  if (failure === null) return formatNoFailure(context, loadedCase, seed, check?.trace);
  const lines = [
    theme.bold(`The run with seed ${failure.seed}`),
    '',
    ...formatDiagram(failure, seed === null ? [failure.subject, failure.expected, failure.got].join(' ') : null, theme),
    '',
    ...formatFailure(theme, failure),
    '',
    ...(seed === null ? [`See the full run:  npm run bug ${number} run ${failure.seed}`, ''] : []),
  ];
  if (readCaseProgress(context, number).shownBy !== null) return joinLines(...lines.slice(0, -1));
  // An edited file may fail because of the edit.
  const baseline =
    text === loadedCase.wrong ? null : await runCase(copy, loadedCase, loadedCase.wrong, [failure.seed as number]);
  const isCausedByEdit = baseline?.checks.every(({ failure }) => failure === null) === true;
  if (isCausedByEdit) {
    return joinLines(...lines, theme.warn('Your edits caused this failure: the run passes with the original file.'));
  }
  const { subject, expected, got, summary } = failure;
  saveCaseProgress(context, number, { shownBy: failure.seed, seen: { subject, expected, got, summary } });
  return joinLines(...lines, theme.good('This run reproduces the bug.'), ...formatNextSteps(context, loadedCase));
}

function formatNoFailure(
  context: BugContext,
  { number }: LoadedCase,
  seed: number | null,
  trace: Trace | undefined,
): string {
  const { theme } = context;
  if (seed === null) {
    return joinLines(theme.good('All runs pass now.'), `Check your fix:  npm run bug ${number} fix`);
  }
  return joinLines(
    ...(trace === undefined ? [] : [...formatDiagram(trace, null, theme), '']),
    `The run with seed ${seed} passes. Find one that fails:  npm run bug ${number} run`,
  );
}

/** @param choice the number of an invariant; null to list them */
export async function guessInvariant(
  context: BugContext,
  loadedCase: LoadedCase,
  choice: number | null,
): Promise<string> {
  const { number } = loadedCase;
  const { theme } = context;
  const { all, violated } = await invariantsOfCase(loadedCase);
  const chosen = choice === null ? undefined : all[choice - 1];
  if (choice !== null && chosen === undefined) throw new LabError(`Choose an invariant from 1 to ${all.length}.`);
  if (chosen === undefined) {
    const rows = all.flatMap((text, index) =>
      wrap(text, theme.terminal.width - 6).map(
        (part, row) => `${row === 0 ? String(index + 1).padStart(3) : '   '}  ${part}`,
      ),
    );
    return joinLines(
      theme.bold('Which invariant is violated?'),
      '',
      ...rows,
      '',
      `Your answer:  npm run bug ${number} invariant N`,
    );
  }
  if (violated.includes(chosen)) {
    saveCaseProgress(context, number, { hasPromise: true });
    return joinLines(
      theme.good('Correct.'),
      ...formatParagraphs(theme, chosen),
      '',
      ...formatNextSteps(context, loadedCase),
    );
  }
  const { seen } = readCaseProgress(context, number);
  const help =
    seen === null
      ? [`Reproduce the bug first:  npm run bug ${number} run`]
      : ['Here is the failure again. Which invariant rules it out?', '', ...formatFailure(theme, seen)];
  return joinLines(theme.bad('No, this invariant holds:'), ...formatParagraphs(theme, chosen), '', ...help);
}

/** @param lineNumber a line of the learner's file, including any edits */
export function guessLine(context: BugContext, loadedCase: LoadedCase, lineNumber: number): string {
  ensureCaseFile(context, loadedCase);
  const { number, reference, wrong } = loadedCase;
  const { bad, dim, good, warn } = context.theme;
  const learnerSource = readText(caseFilePath(context, loadedCase));
  const rows = learnerSource.trimEnd().split('\n');
  const text = rows[lineNumber - 1];
  if (text === undefined)
    throw new LabError(`${caseFileDisplayPath(context, loadedCase)} has only lines 1 to ${rows.length}.`);
  const quotedLine = dim(`  ${lineNumber} | ${text}`);
  const verdict = gradeLineGuess(reference, wrong, originalLine(wrong, learnerSource, lineNumber));
  const scope = verdict.kind === 'right' || verdict.name === null ? 'on this line' : `in ${verdict.name}`;
  switch (verdict.kind) {
    case 'right':
      saveCaseProgress(context, number, { hasLine: true });
      return joinLines(
        quotedLine,
        '',
        good('Correct: the bug is within two lines of here.'),
        '',
        ...formatNextSteps(context, loadedCase),
      );
    case 'same function':
      return joinLines(
        quotedLine,
        '',
        warn(`Close: the bug is in ${verdict.name ?? 'this function'}, further ${verdict.isBelow ? 'down' : 'up'}.`),
      );
    case 'elsewhere':
      return joinLines(
        quotedLine,
        '',
        bad(`No, the bug is not ${scope}.`),
        '',
        `Add console.log calls and rerun:  npm run bug ${number} run`,
        `Get a hint:                       npm run bug ${number} hint`,
      );
  }
}

/** Grades the learner's file as the lab would. */
export async function checkFix(context: BugContext, loadedCase: LoadedCase): Promise<string> {
  ensureCaseFile(context, loadedCase);
  const { number, lab, wrong } = loadedCase;
  const text = readText(caseFilePath(context, loadedCase));
  if (text === wrong)
    throw new LabError(
      `${caseFileDisplayPath(context, loadedCase)} is unchanged. Fix the bug, save the file and try again.`,
    );
  using copy = copyWorkspace(context.labs, context.workspace.root);
  writeFileSync(copy.learnerFile(lab), text);
  const result = await grade(copy, lab, { withBenchmark: false });
  if (result.state === 'passed') {
    saveCaseProgress(context, number, { isMended: true });
    return joinLines(
      context.theme.good("Fixed: all of the lab's checks pass."),
      '',
      ...formatExplanation(context, loadedCase),
    );
  }
  const reportContext = {
    title: lab.manifest.title,
    number: String(Number(lab.number)),
    path: caseFileDisplayPath(context, loadedCase),
    source: text,
    place: FIRST_PLACE,
    gapTitles: new Map(lab.manifest.gaps.map(({ id, title }) => [id, title])),
    hints: { shown: 0, total: 0 },
    isDemonstration: true,
  };
  const suffix = firstFailure(result) === null ? '' : " Here is the lab's report:";
  return `${joinLines(context.theme.bad(`Not fixed yet.${suffix}`))}${formatReport(result, reportContext, context.theme)}`;
}

export function showHint(context: BugContext, loadedCase: LoadedCase): string {
  const { number, bug } = loadedCase;
  const shownCount = Math.min(bug.hints.length, readCaseProgress(context, number).hints + 1);
  saveCaseProgress(context, number, { hints: shownCount });
  const texts = bug.hints
    .slice(0, shownCount)
    .flatMap((text, index) => formatLabeled(context.theme, `Hint ${index + 1}`, text));
  const remaining = bug.hints.length - shownCount;
  return joinLines(
    ...texts,
    '',
    remaining > 0
      ? `${remaining} more:  npm run bug ${number} hint`
      : `That was the last hint. Reveal the answer:  npm run bug ${number} give-up`,
  );
}

/** @throws {LabError} if the case is unfinished, since the explanation would spoil it */
export function showExplanation(context: BugContext, loadedCase: LoadedCase): string {
  const progress = readCaseProgress(context, loadedCase.number);
  if (!stateOf(progress).isFinished) {
    throw new LabError(`The explanation reveals the bug. To see it anyway: npm run bug ${loadedCase.number} give-up`);
  }
  return joinLines(...formatExplanation(context, loadedCase));
}

export function revealSolution(context: BugContext, loadedCase: LoadedCase): string {
  saveCaseProgress(context, loadedCase.number, { hasGivenUp: true });
  return joinLines(...formatExplanation(context, loadedCase));
}

export function reset(context: BugContext, loadedCase: LoadedCase): string {
  resetCase(context, loadedCase);
  ensureCaseFile(context, loadedCase);
  return joinLines(`Restored ${caseFileDisplayPath(context, loadedCase)} and cleared your progress.`);
}

/** @param path relative to the directory in which npm was run */
export async function checkLearnerTest(context: BugContext, loadedCase: LoadedCase, path: string): Promise<string> {
  const { number, lab } = loadedCase;
  const { bad, good } = context.theme;
  const file = resolve(process.env.INIT_CWD ?? process.cwd(), path);
  if (!existsSync(file)) throw new LabError(`File not found: ${path}`);
  const { failsWithWrong, failsWithRight, output } = await runLearnerTest(context, loadedCase, file);
  if (!failsWithWrong) {
    return joinLines(
      bad('Your test passes with the buggy file.'),
      `It must import ${lab.specifier} and throw on the bug.`,
    );
  }
  if (failsWithRight) {
    const rows = output.trimEnd().split('\n');
    return joinLines(bad('Your test also fails with the correct file:'), '', ...rows.map((text) => `  ${text}`));
  }
  saveCaseProgress(context, number, { shownBy: 'test' });
  return joinLines(
    good('Your test reproduces the bug: it fails only with the buggy file.'),
    '',
    ...formatNextSteps(context, loadedCase),
  );
}

/** How much of a run is shown unless its seed was requested. */
const DIAGRAM_LIMITS = { first: 4, last: 10, relevant: 14 };

/** @param failureText selects the entries that involve the paths or clients it names; null to show all entries */
const formatDiagram = ({ diagram }: Pick<Failure, 'diagram'>, failureText: string | null, theme: Theme): string[] =>
  formatSequenceDiagram(
    diagram,
    theme,
    failureText === null ? undefined : selectEntries(diagram, failureText, DIAGRAM_LIMITS),
  );
