/** The verbs of `npm run bug`. Each returns what is to be printed. */
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { grade } from '../grading/grade.node.js';
import { type Failure, firstFailure, type Trace } from '../grading/result.js';
import { copyWorkspace, LabError, readText } from '../project.node.js';
import { selectEntries } from '../report/diagram-selection.js';
import { formatReport } from '../report/report.js';
import { formatSequenceDiagram } from '../report/sequence-diagram.js';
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
    next === 0 ? 'You have seen them all.' : `Begin or go on:  npm run bug ${next}`,
    'All verbs:       npm run bug help',
  );
}

function stateOf(progress: CaseProgress): { readonly isFinished: boolean; readonly text: string } {
  const steps = stepsOf(progress).filter(({ isDone }) => isDone).length;
  if (progress.isMended) return { isFinished: true, text: 'mended' };
  if (steps === 3) return { isFinished: true, text: 'found' };
  if (progress.hasGivenUp) return { isFinished: true, text: 'told' };
  return { isFinished: false, text: steps === 0 ? '' : `${steps} of 3` };
}

/** The ticket, and how far the learner is; the first time it puts the file there. */
export function showCase(context: BugContext, loadedCase: LoadedCase): string {
  ensureCaseFile(context, loadedCase);
  const { number, bug, lab } = loadedCase;
  const { bold, name } = context.theme;
  const description = `It is the file of chapter ${Number(lab.number)}, ${lab.manifest.title}, wrong in one place. The other files are right.`;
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

/** @param seed of one run, which is shown whole; null for some runs, up to one that shows it */
export async function runSimulation(context: BugContext, loadedCase: LoadedCase, seed: number | null): Promise<string> {
  ensureCaseFile(context, loadedCase);
  const { number, answer } = loadedCase;
  const { theme } = context;
  const text = readText(caseFilePath(context, loadedCase));
  using copy = copyWorkspace(context.labs, context.workspace.root);
  const { checks, loadFailure } = await runCase(copy, loadedCase, text, seed === null ? null : [seed]);
  if (loadFailure !== null) {
    const lineSuffix = loadFailure.place === null ? '' : `:${loadFailure.place.line}`;
    throw new LabError(
      `${caseFileDisplayPath(context, loadedCase)}${lineSuffix} can't be loaded: ${loadFailure.summary}`,
    );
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
    ...(failure.printed === '' ? [] : ['', ...formatLabeled(theme, 'Printed', failure.printed.trimEnd())]),
    '',
    ...(seed === null ? [`All that happened in it:  npm run bug ${number} run ${failure.seed}`, ''] : []),
  ];
  if (readCaseProgress(context, number).shownBy !== null) return joinLines(...lines.slice(0, -1));
  // A file that was changed may fail for a reason of its own.
  const baseline =
    text === loadedCase.wrong ? null : await runCase(copy, loadedCase, loadedCase.wrong, [failure.seed as number]);
  const isCausedByEdit = baseline?.checks.every(({ failure }) => failure === null) === true;
  if (isCausedByEdit) {
    return joinLines(
      ...lines,
      theme.warn('That comes from what you have changed: as the file was, this run has no fault.'),
    );
  }
  const { subject, expected, got, summary } = failure;
  saveCaseProgress(context, number, { shownBy: failure.seed, seen: { subject, expected, got, summary } });
  return joinLines(...lines, theme.good('This run shows it.'), ...formatNextSteps(context, loadedCase));
}

function formatNoFailure(
  context: BugContext,
  { number }: LoadedCase,
  seed: number | null,
  trace: Trace | undefined,
): string {
  const { theme } = context;
  if (seed === null) {
    return joinLines(
      theme.good('None of the runs has a fault any more.'),
      `Let all checks look at the file:  npm run bug ${number} mend`,
    );
  }
  return joinLines(
    ...(trace === undefined ? [] : [...formatDiagram(trace, null, theme), '']),
    `The run with seed ${seed} has no fault. To be shown one that has:  npm run bug ${number} run`,
  );
}

/** @param choice the number of a promise; null to be told which there are */
export async function guessInvariant(
  context: BugContext,
  loadedCase: LoadedCase,
  choice: number | null,
): Promise<string> {
  const { number } = loadedCase;
  const { theme } = context;
  const { all, violated } = await invariantsOfCase(loadedCase);
  const chosen = choice === null ? undefined : all[choice - 1];
  if (choice !== null && chosen === undefined) throw new LabError(`There are the promises 1 to ${all.length}.`);
  if (chosen === undefined) {
    const rows = all.flatMap((text, index) =>
      wrap(text, theme.terminal.width - 6).map(
        (part, row) => `${row === 0 ? String(index + 1).padStart(3) : '   '}  ${part}`,
      ),
    );
    return joinLines(
      theme.bold('Which of these is broken?'),
      '',
      ...rows,
      '',
      `Your answer:  npm run bug ${number} promise N`,
    );
  }
  if (violated.includes(chosen)) {
    saveCaseProgress(context, number, { hasPromise: true });
    return joinLines(
      theme.good('Right.'),
      ...formatParagraphs(theme, chosen),
      '',
      ...formatNextSteps(context, loadedCase),
    );
  }
  const { seen } = readCaseProgress(context, number);
  const help =
    seen === null
      ? [`First see what goes wrong:  npm run bug ${number} run`]
      : ['This is what the run found. Which promise says that it must not be?', '', ...formatFailure(theme, seen)];
  return joinLines(theme.bad('No, this one is kept:'), ...formatParagraphs(theme, chosen), '', ...help);
}

/** @param at a line of the learner's file as it is now */
export function guessLine(context: BugContext, loadedCase: LoadedCase, lineNumber: number): string {
  ensureCaseFile(context, loadedCase);
  const { number, reference, wrong } = loadedCase;
  const { bad, dim, good, warn } = context.theme;
  const learnerSource = readText(caseFilePath(context, loadedCase));
  const rows = learnerSource.trimEnd().split('\n');
  const text = rows[lineNumber - 1];
  if (text === undefined)
    throw new LabError(`${caseFileDisplayPath(context, loadedCase)} has the lines 1 to ${rows.length}.`);
  const quotedLine = dim(`  ${lineNumber} | ${text}`);
  const verdict = gradeLineGuess(reference, wrong, originalLine(wrong, learnerSource, lineNumber));
  const scope = verdict.kind === 'right' || verdict.name === null ? 'what stands here' : `all of ${verdict.name}`;
  switch (verdict.kind) {
    case 'right':
      saveCaseProgress(context, number, { hasLine: true });
      return joinLines(
        quotedLine,
        '',
        good('Right: it is here, or two lines from here at most.'),
        '',
        ...formatNextSteps(context, loadedCase),
      );
    case 'same function':
      return joinLines(
        quotedLine,
        '',
        warn(`Nearly: it is in ${verdict.name ?? 'this function'}, further ${verdict.isBelow ? 'down' : 'up'}.`),
      );
    case 'elsewhere':
      return joinLines(
        quotedLine,
        '',
        bad(`No: ${scope} is right.`),
        '',
        `To see more:  put console.log into the file, and play  npm run bug ${number} run`,
        `A hint:       npm run bug ${number} hint`,
      );
  }
}

/** Grades the learner's file as the lab would. */
export async function checkFix(context: BugContext, loadedCase: LoadedCase): Promise<string> {
  ensureCaseFile(context, loadedCase);
  const { number, lab, wrong } = loadedCase;
  const text = readText(caseFilePath(context, loadedCase));
  if (text === wrong)
    throw new LabError(`${caseFileDisplayPath(context, loadedCase)} is as it was. Mend it, save it, and ask again.`);
  using copy = copyWorkspace(context.labs, context.workspace.root);
  writeFileSync(copy.learnerFile(lab), text);
  const result = await grade(copy, lab, { withBenchmark: false });
  if (result.state === 'passed') {
    saveCaseProgress(context, number, { isMended: true });
    return joinLines(
      context.theme.good('Mended: all checks of the lab pass.'),
      '',
      ...formatExplanation(context, loadedCase),
    );
  }
  const reportContext = {
    title: lab.manifest.title,
    number: String(Number(lab.number)),
    path: caseFileDisplayPath(context, loadedCase),
    source: text,
    otherLabs: [],
    gapTitles: new Map(lab.manifest.gaps.map(({ id, title }) => [id, title])),
    hints: { shown: 0, total: 0 },
    isDemonstration: true,
  };
  const suffix = firstFailure(result) === null ? '' : ' What the checks of the lab say to it:';
  return `${joinLines(context.theme.bad(`Not mended yet.${suffix}`))}${formatReport(result, reportContext, context.theme)}`;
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
      : `That was the last one. The whole story:  npm run bug ${number} give-up`,
  );
}

/** @throws {LabError} it would spoil the case */
export function showExplanation(context: BugContext, loadedCase: LoadedCase): string {
  const progress = readCaseProgress(context, loadedCase.number);
  if (!stateOf(progress).isFinished) {
    throw new LabError(
      `The story tells where the bug is. To hear it all the same: npm run bug ${loadedCase.number} give-up`,
    );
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
  return joinLines(`${caseFileDisplayPath(context, loadedCase)} is as it was at first, and so is the case.`);
}

/** @param path as it was typed, from the folder where that was */
export async function checkLearnerTest(context: BugContext, loadedCase: LoadedCase, path: string): Promise<string> {
  const { number, lab } = loadedCase;
  const { bad, good } = context.theme;
  const file = resolve(process.env.INIT_CWD ?? process.cwd(), path);
  if (!existsSync(file)) throw new LabError(`There is no ${path}.`);
  const { failsWithWrong, failsWithRight, output } = await runLearnerTest(context, loadedCase, file);
  if (!failsWithWrong) {
    return joinLines(
      bad('It passes, though the file is wrong.'),
      `It has to import ${lab.specifier}, and to throw when it finds something wrong.`,
    );
  }
  if (failsWithRight) {
    const rows = output.trimEnd().split('\n');
    return joinLines(bad('It fails with the right file, too:'), '', ...rows.map((text) => `  ${text}`));
  }
  saveCaseProgress(context, number, { shownBy: 'test' });
  return joinLines(
    good('Your test shows it: it fails with this file, and passes with the right one.'),
    '',
    ...formatNextSteps(context, loadedCase),
  );
}

/** So much of a run is shown, when it was not asked for by its seed. */
const DIAGRAM_LIMITS = { first: 4, last: 10, relevant: 14 };

/** @param failureText about what is wrong; what it names is looked for in the run. Null to show all of it. */
const formatDiagram = ({ diagram }: Pick<Failure, 'diagram'>, failureText: string | null, theme: Theme): string[] =>
  formatSequenceDiagram(
    diagram,
    theme,
    failureText === null ? undefined : selectEntries(diagram, failureText, DIAGRAM_LIMITS),
  );
