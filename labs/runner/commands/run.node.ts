/** `npm run lab 11`: grades the learner's file, and says what to do next. `watch` does so on every save. */

import { watch as watchFolder } from 'node:fs';
import { dirname } from 'node:path';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { type GradeOptions, grade } from '../grading/grade.node.js';
import { firstFailure, type GradeResult, suspectOf } from '../grading/result.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, ownWorkspace, readText } from '../project.node.js';
import { type ReportContext, report, reportBeginning, typesReport } from '../report/report.js';
import { terminalPaint } from '../report/terminal.node.js';
import type { Paint } from '../report/theme.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { hasNewStarter, requireUtf8, shownPath, startIfNew } from '../workspace/learner-file.node.js';
import { fingerprintOf, readProgress, saveProgress } from '../workspace/progress.node.js';
import { hasPicture, hasProblem, showPicture, showProblem } from './picture.node.js';

export interface RunFlags {
  readonly check?: readonly string[];
  readonly seed?: number;
  readonly whole?: boolean;
  readonly all?: boolean;
  readonly with?: readonly Lab[];
  readonly json?: boolean;
  readonly ascii?: boolean;
}

export async function run(lab: Lab, flags: RunFlags): Promise<void> {
  if (flags.seed !== undefined && flags.check === undefined) {
    throw new LabError('A seed belongs to a check: npm run lab 11 -- --check s1 --seed 7');
  }
  const isNew = startIfNew(ownWorkspace, lab);
  if (isNew && !flags.json && hasProblem(lab)) await showProblem(lab, flags);
  const result = await gradeOnce(lab, flags);
  if (flags.json) {
    process.stdout.write(
      `${JSON.stringify({ ...result, modules: result.modules.map((path) => shownPath(ownWorkspace, path)) }, null, 2)}\n`,
    );
  } else {
    process.stdout.write(`\n${afterwards(lab, isNew, terminalPaint(flags))}`);
    if (result.state === 'passed' && hasPicture(lab)) await showPicture(lab, flags);
  }
  process.exitCode =
    result.state === 'passed' || (result.state === 'partial run' && firstFailure(result) === null) ? 0 : 1;
}

/** @throws {LabError} it would fail in the checks of another lab, which would be blamed */
function expectWritten(other: Lab): void {
  const text = readIfThere(ownWorkspace.learnerFile(other));
  if (text !== '') requireUtf8(ownWorkspace, other);
  if (text !== '' && unwrittenGaps(text).length === 0) return;
  const number = Number(other.number);
  throw new LabError(`Lab ${number} is not written yet, so it can't take part: npm run lab ${number}`);
}

/** Settles when the terminal is closed or Ctrl-C is pressed. */
export async function watch(lab: Lab, flags: RunFlags): Promise<void> {
  startIfNew(ownWorkspace, lab);
  const path = ownWorkspace.learnerFile(lab);
  const runner = new CheckRunner(ownWorkspace, lab, []);
  let seen = '';
  let run = new AbortController();
  let wake = (): void => {};
  // The folder and not the file: many editors write a new file and rename it.
  watchFolder(dirname(path), () => {
    if (isNew(readIfThere(path))) run.abort();
    wake();
  });
  process.once('SIGINT', () => process.exit(0));
  for (;;) {
    const text = readIfThere(path);
    if (!isNew(text)) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      continue;
    }
    seen = text;
    run = new AbortController();
    await gradeSaved(lab, flags, runner, run.signal);
  }

  /** An editor may empty the file before it writes it. */
  function isNew(text: string): boolean {
    return text !== '' && text !== seen;
  }
}

/** @param signal the file was saved again, and nobody wants to know more of this one */
async function gradeSaved(lab: Lab, flags: RunFlags, runner: CheckRunner, signal: AbortSignal): Promise<void> {
  const paint = terminalPaint(flags);
  process.stdout.write(process.stdout.isTTY ? '\x1b[2J\x1b[3J\x1b[H' : '\n');
  process.stdout.write(paint.dim(`${shownPath(ownWorkspace, ownWorkspace.learnerFile(lab))} is being graded …\n`));
  try {
    await gradeOnce(lab, flags, { runner, signal });
    process.stdout.write(paint.dim('\nWatching. Save the file to grade it again; Ctrl-C ends.\n'));
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    runner.prepare();
  }
}

/** Grades, tells what is found as soon as it is found, and remembers it. */
async function gradeOnce(
  lab: Lab,
  flags: RunFlags,
  watching: Pick<GradeOptions, 'runner' | 'signal'> = {},
): Promise<GradeResult> {
  for (const other of flags.with ?? []) expectWritten(other);
  const progress = new ProgressLine(flags.json !== true);
  const telling = flags.json ? null : new Telling(lab, flags, progress);
  const options: GradeOptions = {
    also: flags.with ?? [],
    only: flags.check ?? null,
    seeds: flags.seed === undefined ? null : [flags.seed],
    isReplay: flags.check !== undefined,
    goesOn: flags.all ?? false,
    onCheck: ({ id, name }) => progress.show(`${id} ${name}`),
    onFirstWord: (result) => telling?.first(result),
    ...watching,
  };
  progress.show('getting ready');
  try {
    const result = await grade(ownWorkspace, lab, options);
    telling?.rest(result);
    remember(lab, result);
    return result;
  } finally {
    progress.clear();
  }
}

/** Prints a report as it comes to be known. */
class Telling {
  private readonly lab: Lab;
  private readonly paint: Paint;
  private readonly isWhole: boolean;
  private readonly progress: ProgressLine;
  private told = '';
  private isOnlyTypesLeft = false;

  constructor(lab: Lab, flags: RunFlags, progress: ProgressLine) {
    this.lab = lab;
    this.paint = terminalPaint(flags);
    this.isWhole = flags.whole ?? false;
    this.progress = progress;
  }

  /** @param result without the types */
  first(result: GradeResult): void {
    this.isOnlyTypesLeft = firstFailure(result) !== null;
    this.tell(this.isOnlyTypesLeft ? report : reportBeginning, result);
    this.progress.show('types');
  }

  rest(result: GradeResult): void {
    if (this.isOnlyTypesLeft) this.told = '';
    this.tell(this.isOnlyTypesLeft ? typesReport : report, result);
  }

  /** What was told already is left out. */
  private tell(text: typeof report, result: GradeResult): void {
    const whole = text(result, { ...contextOf(this.lab, result), isWhole: this.isWhole }, this.paint);
    this.progress.clear();
    process.stdout.write(whole.startsWith(this.told) ? whole.slice(this.told.length) : whole);
    this.told = whole;
  }
}

export function contextOf(lab: Lab, result: GradeResult): ReportContext {
  const { manifest, number } = lab;
  const gap = suspectOf(result)?.gap;
  const path = ownWorkspace.learnerFile(lab);
  return {
    title: manifest.title,
    number: String(Number(number)),
    path: shownPath(ownWorkspace, path),
    source: readIfThere(path),
    isOfClient: manifest.isOfClient,
    hasPicture: hasPicture(lab),
    gapTitles: new Map(manifest.gaps.map(({ id, title }) => [id, title])),
    hints: {
      shown: gap === undefined ? 0 : (readProgress(ownWorkspace, lab).hints[gap] ?? 0),
      total: manifest.gaps.find(({ id }) => id === gap)?.hints.length ?? 0,
    },
  };
}

function remember(lab: Lab, result: GradeResult): void {
  const before = readProgress(ownWorkspace, lab);
  const isWhole = result.state !== 'partial run';
  const gap = suspectOf(result)?.gap ?? null;
  saveProgress(ownWorkspace, lab, {
    points: isWhole ? Math.max(before.points, result.points) : before.points,
    hasPassed: before.hasPassed || result.state === 'passed',
    ...(result.state === 'passed' ? { passedFile: fingerprintOf(ownWorkspace, lab) } : {}),
    // One check that passes does not say that nothing else fails.
    gap: isWhole ? gap : (gap ?? before.gap),
  });
}

function afterwards(lab: Lab, isNew: boolean, paint: Paint): string {
  const number = Number(lab.number);
  if (isNew)
    return paint.dim(
      `The starter is now at ${shownPath(ownWorkspace, ownWorkspace.learnerFile(lab))}; git does not see it.\nThe task: labs/${lab.folder}/README.md\n`,
    );
  if (hasNewStarter(ownWorkspace, lab))
    return paint.warn(`The starter has changed since you began. Take it in: npm run lab ${number} update\n`);
  return '';
}

function readIfThere(path: string): string {
  try {
    return readText(path);
  } catch {
    return '';
  }
}
