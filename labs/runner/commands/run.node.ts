/** `npm run lab 11`: grades the learner's file, and says what to do next. `watch` does so on every save. */

import { existsSync } from 'node:fs';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { type GradeOptions, grade } from '../grading/grade.node.js';
import { type GradeResult, hasFailure } from '../grading/result.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, NotGradedError, projectWorkspace, readTextOrEmpty } from '../project.node.js';
import { AFTER_FIRST_LAB } from '../report/suggestions.js';
import { terminalTheme } from '../report/terminal.node.js';
import type { Theme } from '../report/theme.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { displayPath, ensureLearnerFile, hasNewStarter, requireLoadable } from '../workspace/learner-file.node.js';
import { currentStep, isOnFirstStep, recordResult, versionsOf } from '../workspace/progress.node.js';
import { hasDemo, hasProblemDemo, runDemo, runProblemDemo } from './picture.node.js';
import { type ReportFlags, ReportPrinter } from './report-printer.node.js';

export interface RunFlags extends ReportFlags {
  readonly seed?: number;
  readonly uncapped?: boolean;
  readonly with?: readonly Lab[];
  readonly json?: boolean;
}

export async function run(lab: Lab, flags: RunFlags): Promise<void> {
  if (flags.seed !== undefined && flags.check === undefined) {
    throw new LabError('--seed requires --check. Example: npm run lab 11 -- --check s1 --seed 7');
  }
  if (flags.fsyncMs !== undefined && lab.manifest.fsyncChecks === undefined) {
    throw new LabError('Only lab 7 has a cost model for --fsync-ms. Example: npm run lab 7 -- --fsync-ms 0.1');
  }
  const isNew = ensureLearnerFile(projectWorkspace, lab);
  if (isNew && !flags.json && hasProblemDemo(lab)) await runProblemDemo(lab, flags);
  const wasOnFirstStep = isOnFirstStep(projectWorkspace, lab);
  const result = await gradeOnce(lab, flags);
  if (flags.json) {
    process.stdout.write(
      `${JSON.stringify({ ...result, modules: result.modules.map((path) => displayPath(projectWorkspace, path)) }, null, 2)}\n`,
    );
  } else {
    process.stdout.write(`\n${formatFooter(lab, isNew, terminalTheme(flags))}`);
    if (flags.fsyncMs !== undefined)
      console.log(`An experiment with an fsync of ${flags.fsyncMs} ms: no target applies, and nothing is recorded.`);
    const step = currentStep(projectWorkspace, lab) ?? 1;
    const isFirstStepDone = wasOnFirstStep && step > 1 && result.state === 'failed';
    if (isFirstStepDone || (result.state === 'passed' && hasDemo(lab))) await runDemo(lab, flags);
    if (isFirstStepDone) console.log(`Continue with step ${step}, whose report is above the demo.`);
    suggestNextLabs(lab, result);
  }
  process.exitCode = result.state === 'passed' || (result.state === 'partial run' && !hasFailure(result)) ? 0 : 1;
}

/** Grades every file that the learner has, without the reports. @returns whether all have passed */
export async function gradeStarted(labs: readonly Lab[]): Promise<boolean> {
  const started = labs.filter((lab) => existsSync(projectWorkspace.learnerFile(lab)));
  let passedCount = 0;
  for (const [index, lab] of started.entries()) {
    console.error(`Grading lab ${Number(lab.number)} (${index + 1} of ${started.length})`);
    try {
      ensureLearnerFile(projectWorkspace, lab);
      if ((await gradeOnce(lab, { json: true })).state === 'passed') passedCount++;
    } catch (error) {
      if (!(error instanceof LabError)) throw error;
      console.error(error.message);
    }
  }
  return passedCount === started.length;
}

/** @throws {LabError} if the other lab has unfilled gaps, whose failures would be blamed on this lab */
function requireImplemented(other: Lab): void {
  const text = readTextOrEmpty(projectWorkspace.learnerFile(other));
  if (text !== '') requireLoadable(projectWorkspace, other);
  if (text !== '' && unwrittenGaps(text).length === 0) return;
  const number = Number(other.number);
  throw new LabError(`Cannot include lab ${number} until all its gaps are filled: npm run lab ${number}`);
}

const POLL_INTERVAL_MS = 100;

/** Runs until the terminal is closed or Ctrl-C is pressed. */
export async function watch(lab: Lab, flags: RunFlags): Promise<void> {
  ensureLearnerFile(projectWorkspace, lab);
  const path = projectWorkspace.learnerFile(lab);
  const runner = new CheckRunner(projectWorkspace, lab, []);
  let lastGraded = '';
  let controller = new AbortController();
  let wake = (): void => {};
  // Polling works on every file system. File events do not arrive from a Windows drive under WSL 2, for example.
  setInterval(() => {
    if (!hasChanged(readTextOrEmpty(path))) return;
    controller.abort();
    wake();
  }, POLL_INTERVAL_MS);
  process.once('SIGINT', () => process.exit(0));
  for (;;) {
    if (!hasChanged(readTextOrEmpty(path))) {
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
      continue;
    }
    lastGraded = readTextOrEmpty(path);
    controller = new AbortController();
    await gradeSaved(lab, flags, runner, controller.signal);
  }

  /** Ignores an empty file, because an editor may truncate it before writing. */
  function hasChanged(text: string): boolean {
    return text !== '' && text !== lastGraded;
  }
}

/** @param signal aborted when the file is saved again */
async function gradeSaved(lab: Lab, flags: RunFlags, runner: CheckRunner, signal: AbortSignal): Promise<void> {
  const theme = terminalTheme(flags);
  process.stdout.write(process.stdout.isTTY ? '\x1b[2J\x1b[3J\x1b[H' : '\n');
  process.stdout.write(theme.dim(`Grading ${displayPath(projectWorkspace, projectWorkspace.learnerFile(lab))} …\n`));
  try {
    suggestNextLabs(lab, await gradeOnce(lab, flags, { runner, signal }));
  } catch (error) {
    if (signal.aborted) return;
    if (!(error instanceof NotGradedError)) throw error;
    process.stdout.write(`\n${error.message}\n`);
  } finally {
    runner.prepare();
  }
  process.stdout.write(theme.dim('\nWatching. Save the file to grade it again, or press Ctrl-C to quit.\n'));
}

/** Grades the file, prints results as they become available, and records the progress. */
async function gradeOnce(
  lab: Lab,
  flags: RunFlags,
  watchOptions: Pick<GradeOptions, 'runner' | 'signal'> = {},
): Promise<GradeResult> {
  for (const other of flags.with ?? []) requireImplemented(other);
  const progress = new ProgressLine(flags.json !== true);
  const printer = flags.json ? null : new ReportPrinter(lab, flags, progress);
  const options: GradeOptions = {
    otherLabs: flags.with ?? [],
    only: flags.check ?? (flags.fsyncMs === undefined ? null : (lab.manifest.fsyncChecks ?? null)),
    fsyncMs: flags.fsyncMs,
    seeds: flags.seed === undefined ? null : [flags.seed],
    isReplay: flags.check !== undefined,
    // JSON has points even if a step fails, so they must be the grade.
    keepGoing: flags.all ?? (flags.json === true && lab.manifest.steps !== undefined),
    isUncapped: flags.uncapped,
    onCheck: (check) => {
      printer?.onCheck(check);
      progress.show(`${check.id} ${check.name}`);
    },
    onEarlyResult: (result) => printer?.printEarly(result),
    ...watchOptions,
  };
  progress.show('starting');
  try {
    const versions = versionsOf(projectWorkspace, lab);
    const result = await grade(projectWorkspace, lab, options);
    printer?.printFinal(result);
    if (flags.fsyncMs !== undefined) return result;
    // With other labs' files, a failure may be theirs.
    recordResult(projectWorkspace, lab, result, flags.with && result.state !== 'passed' ? null : versions);
    return result;
  } finally {
    progress.clear();
  }
}

function suggestNextLabs(lab: Lab, { state }: GradeResult): void {
  if (lab.number !== '00' || state !== 'passed') return;
  console.log('\nYou have finished the first lab. Try next:');
  for (const { argument, name, task } of AFTER_FIRST_LAB) {
    console.log(`  npm run lab ${argument.padEnd(8)}   ${name}: ${task}`);
  }
}

function formatFooter(lab: Lab, isNew: boolean, theme: Theme): string {
  const number = Number(lab.number);
  if (isNew)
    return theme.dim(
      `Created ${displayPath(projectWorkspace, projectWorkspace.learnerFile(lab))}.\nInstructions: labs/${lab.folder}/README.md\nChapter, with the answers hidden: npm run site ${number}\n`,
    );
  if (hasNewStarter(projectWorkspace, lab))
    return theme.warn(`The starter has been updated. Merge the changes: npm run lab ${number} update\n`);
  return '';
}
