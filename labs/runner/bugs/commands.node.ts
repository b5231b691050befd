/** The verbs of `npm run bug`. Each returns what is to be printed. */
import { existsSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { grade } from '../grading/grade.node.js';
import { type Failure, firstFailure, type Trace } from '../grading/result.js';
import { copyWorkspace, LabError, readText } from '../project.node.js';
import { chosenPlaces } from '../report/diagram-selection.js';
import { report } from '../report/report.js';
import { sequenceDiagram } from '../report/sequence-diagram.js';
import { type Paint, wrap } from '../report/theme.js';
import { promisesOf, runCase, runOwnTest } from './case-runs.node.js';
import {
  clear,
  type Desk,
  type Findings,
  learnersName,
  learnersPath,
  note,
  type OpenCase,
  putFile,
  readFindings,
} from './case-state.node.js';
import { CASES } from './cases.js';
import { labelled, linesOf, prose, stepsOf, storyOf, whatNext, whatWasFound } from './format.node.js';
import { judgeLine, lineBefore } from './wrong-lines.js';

export function list(desk: Desk): string {
  const { bold, dim, good, signs } = desk.paint;
  const states = CASES.map((_, index) => stateOf(readFindings(desk, index + 1)));
  const rows = CASES.map(({ title }, index) => {
    const { isOver, text } = states[index] as ReturnType<typeof stateOf>;
    const sign = isOver ? good(signs.passed) : dim(signs.open);
    return `  ${sign} ${String(index + 1).padStart(2)}  ${title.padEnd(40)} ${text}`;
  });
  const next = states.findIndex(({ isOver }) => !isOver) + 1;
  return linesOf(
    bold('Find the bug'),
    '',
    ...rows,
    '',
    next === 0 ? 'You have seen them all.' : `Begin or go on:  npm run bug ${next}`,
    'All verbs:       npm run bug help',
  );
}

function stateOf(found: Findings): { readonly isOver: boolean; readonly text: string } {
  const steps = stepsOf(found).filter(({ isDone }) => isDone).length;
  if (found.isMended) return { isOver: true, text: 'mended' };
  if (steps === 3) return { isOver: true, text: 'found' };
  if (found.hasGivenUp) return { isOver: true, text: 'told' };
  return { isOver: false, text: steps === 0 ? '' : `${steps} of 3` };
}

/** The ticket, and how far the learner is; the first time it puts the file there. */
export function show(desk: Desk, open: OpenCase): string {
  putFile(desk, open);
  const { number, bug, lab } = open;
  const { bold, name } = desk.paint;
  const about = `It is the file of chapter ${Number(lab.number)}, ${lab.manifest.title}, wrong in one place. The other files are right.`;
  return linesOf(
    bold(`Case ${number}  ${bug.title}`),
    '',
    ...prose(desk.paint, bug.ticket),
    '',
    `  ${name(learnersName(desk, open))}`,
    ...prose(desk.paint, about),
    '',
    ...whatNext(desk, open),
  );
}

/** @param seed of one run, which is shown whole; null for some runs, up to one that shows it */
export async function run(desk: Desk, open: OpenCase, seed: number | null): Promise<string> {
  putFile(desk, open);
  const { number, answer } = open;
  const { paint } = desk;
  const text = readText(learnersPath(desk, open));
  using copy = copyWorkspace(desk.labs, desk.workspace.root);
  const { checks, loadFailure } = await runCase(copy, open, text, seed === null ? null : [seed]);
  if (loadFailure !== null) {
    const at = loadFailure.place === null ? '' : `:${loadFailure.place.line}`;
    throw new LabError(`${learnersName(desk, open)}${at} can't be loaded: ${loadFailure.summary}`);
  }
  const check = checks.find(({ id }) => id === answer.caughtBy);
  const failure = check?.failure ?? null;
  if (failure === null) return nothingFound(desk, open, seed, check?.trace);
  const shown = [
    paint.bold(`The run with seed ${failure.seed}`),
    '',
    ...picture(failure, seed === null ? [failure.subject, failure.expected, failure.got].join(' ') : null, paint),
    '',
    ...whatWasFound(paint, failure),
    ...(failure.printed === '' ? [] : ['', ...labelled(paint, 'Printed', failure.printed.trimEnd())]),
    '',
    ...(seed === null ? [`All that happened in it:  npm run bug ${number} run ${failure.seed}`, ''] : []),
  ];
  if (readFindings(desk, number).shownBy !== null) return linesOf(...shown.slice(0, -1));
  // A file that was changed may fail for a reason of its own.
  const before = text === open.wrong ? null : await runCase(copy, open, open.wrong, [failure.seed as number]);
  const isOwn = before?.checks.every(({ failure }) => failure === null) === true;
  if (isOwn) {
    return linesOf(
      ...shown,
      paint.warn('That comes from what you have changed: as the file was, this run has no fault.'),
    );
  }
  const { subject, expected, got, summary } = failure;
  note(desk, number, { shownBy: failure.seed, seen: { subject, expected, got, summary } });
  return linesOf(...shown, paint.good('This run shows it.'), ...whatNext(desk, open));
}

function nothingFound(desk: Desk, { number }: OpenCase, seed: number | null, trace: Trace | undefined): string {
  const { paint } = desk;
  if (seed === null) {
    return linesOf(
      paint.good('None of the runs has a fault any more.'),
      `Let all checks look at the file:  npm run bug ${number} mend`,
    );
  }
  return linesOf(
    ...(trace === undefined ? [] : [...picture(trace, null, paint), '']),
    `The run with seed ${seed} has no fault. To be shown one that has:  npm run bug ${number} run`,
  );
}

/** @param choice the number of a promise; null to be told which there are */
export async function promise(desk: Desk, open: OpenCase, choice: number | null): Promise<string> {
  const { number } = open;
  const { paint } = desk;
  const { all, broken } = await promisesOf(open);
  const chosen = choice === null ? undefined : all[choice - 1];
  if (choice !== null && chosen === undefined) throw new LabError(`There are the promises 1 to ${all.length}.`);
  if (chosen === undefined) {
    const rows = all.flatMap((text, index) =>
      wrap(text, paint.terminal.width - 6).map(
        (part, row) => `${row === 0 ? String(index + 1).padStart(3) : '   '}  ${part}`,
      ),
    );
    return linesOf(
      paint.bold('Which of these is broken?'),
      '',
      ...rows,
      '',
      `Your answer:  npm run bug ${number} promise N`,
    );
  }
  if (broken.includes(chosen)) {
    note(desk, number, { hasPromise: true });
    return linesOf(paint.good('Right.'), ...prose(paint, chosen), '', ...whatNext(desk, open));
  }
  const { seen } = readFindings(desk, number);
  const help =
    seen === null
      ? [`First see what goes wrong:  npm run bug ${number} run`]
      : ['This is what the run found. Which promise says that it must not be?', '', ...whatWasFound(paint, seen)];
  return linesOf(paint.bad('No, this one is kept:'), ...prose(paint, chosen), '', ...help);
}

/** @param at a line of the learner's file as it is now */
export function line(desk: Desk, open: OpenCase, at: number): string {
  putFile(desk, open);
  const { number, reference, wrong } = open;
  const { bad, dim, good, warn } = desk.paint;
  const own = readText(learnersPath(desk, open));
  const rows = own.trimEnd().split('\n');
  const text = rows[at - 1];
  if (text === undefined) throw new LabError(`${learnersName(desk, open)} has the lines 1 to ${rows.length}.`);
  const cited = dim(`  ${at} | ${text}`);
  const verdict = judgeLine(reference, wrong, lineBefore(wrong, own, at));
  const where = verdict.kind === 'right' || verdict.name === null ? 'what stands here' : `all of ${verdict.name}`;
  switch (verdict.kind) {
    case 'right':
      note(desk, number, { hasLine: true });
      return linesOf(
        cited,
        '',
        good('Right: it is here, or two lines from here at most.'),
        '',
        ...whatNext(desk, open),
      );
    case 'same function':
      return linesOf(
        cited,
        '',
        warn(`Nearly: it is in ${verdict.name ?? 'this function'}, further ${verdict.isFurtherDown ? 'down' : 'up'}.`),
      );
    case 'elsewhere':
      return linesOf(
        cited,
        '',
        bad(`No: ${where} is right.`),
        '',
        `To see more:  put console.log into the file, and play  npm run bug ${number} run`,
        `A hint:       npm run bug ${number} hint`,
      );
  }
}

/** Grades the learner's file as the lab would. */
export async function mend(desk: Desk, open: OpenCase): Promise<string> {
  putFile(desk, open);
  const { number, lab, wrong } = open;
  const text = readText(learnersPath(desk, open));
  if (text === wrong) throw new LabError(`${learnersName(desk, open)} is as it was. Mend it, save it, and ask again.`);
  using copy = copyWorkspace(desk.labs, desk.workspace.root);
  writeFileSync(copy.learnerFile(lab), text);
  const result = await grade(copy, lab, { withBenchmark: false });
  if (result.state === 'passed') {
    note(desk, number, { isMended: true });
    return linesOf(desk.paint.good('Mended: all checks of the lab pass.'), '', ...storyOf(desk, open));
  }
  const context = {
    title: lab.manifest.title,
    number: String(Number(lab.number)),
    path: learnersName(desk, open),
    source: text,
    otherLabs: [],
    gapTitles: new Map(lab.manifest.gaps.map(({ id, title }) => [id, title])),
    hints: { shown: 0, total: 0 },
    isDemonstration: true,
  };
  const what = firstFailure(result) === null ? '' : ' What the checks of the lab say to it:';
  return `${linesOf(desk.paint.bad(`Not mended yet.${what}`))}${report(result, context, desk.paint)}`;
}

export function hint(desk: Desk, open: OpenCase): string {
  const { number, bug } = open;
  const shown = Math.min(bug.hints.length, readFindings(desk, number).hints + 1);
  note(desk, number, { hints: shown });
  const texts = bug.hints.slice(0, shown).flatMap((text, index) => labelled(desk.paint, `Hint ${index + 1}`, text));
  const rest = bug.hints.length - shown;
  return linesOf(
    ...texts,
    '',
    rest > 0
      ? `${rest} more:  npm run bug ${number} hint`
      : `That was the last one. The whole story:  npm run bug ${number} give-up`,
  );
}

/** @throws {LabError} it would spoil the case */
export function story(desk: Desk, open: OpenCase): string {
  const found = readFindings(desk, open.number);
  if (!stateOf(found).isOver) {
    throw new LabError(`The story tells where the bug is. To hear it all the same: npm run bug ${open.number} give-up`);
  }
  return linesOf(...storyOf(desk, open));
}

export function giveUp(desk: Desk, open: OpenCase): string {
  note(desk, open.number, { hasGivenUp: true });
  return linesOf(...storyOf(desk, open));
}

export function reset(desk: Desk, open: OpenCase): string {
  clear(desk, open);
  putFile(desk, open);
  return linesOf(`${learnersName(desk, open)} is as it was at first, and so is the case.`);
}

/** @param path as it was typed, from the folder where that was */
export async function ownTest(desk: Desk, open: OpenCase, path: string): Promise<string> {
  const { number, lab } = open;
  const { bad, good } = desk.paint;
  const file = resolve(process.env.INIT_CWD ?? process.cwd(), path);
  if (!existsSync(file)) throw new LabError(`There is no ${path}.`);
  const { failsWithWrong, failsWithRight, printed } = await runOwnTest(desk, open, file);
  if (!failsWithWrong) {
    return linesOf(
      bad('It passes, though the file is wrong.'),
      `It has to import ${lab.specifier}, and to throw when it finds something wrong.`,
    );
  }
  if (failsWithRight) {
    const rows = printed.trimEnd().split('\n');
    return linesOf(bad('It fails with the right file, too:'), '', ...rows.map((text) => `  ${text}`));
  }
  note(desk, number, { shownBy: 'test' });
  return linesOf(
    good('Your test shows it: it fails with this file, and passes with the right one.'),
    '',
    ...whatNext(desk, open),
  );
}

/** So much of a run is shown, when it was not asked for by its seed. */
const LIMITS = { first: 4, last: 10, telling: 14 };

/** @param said about what is wrong; what it names is looked for in the run. Null to show all of it. */
const picture = ({ diagram }: Pick<Failure, 'diagram'>, said: string | null, paint: Paint): string[] =>
  sequenceDiagram(diagram, paint, said === null ? undefined : chosenPlaces(diagram, said, LIMITS));
