/** The command that the Gradescope autograder runs: grades one submission and writes the results file. */
import { writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { formatChoice } from '../classroom/best-candidate.js';
import { readSeeds } from '../classroom/seeds.node.js';
import { findSubmission, type MissingSubmission } from '../classroom/submissions.node.js';
import { FIRST_PLACE } from '../grading/place.js';
import { rankedChecks } from '../grading/records.js';
import type { BlockingError, CheckResult, GradeResult } from '../grading/result.js';
import { topicName } from '../manifest.js';
import { copyWorkspace, ensureDir, type Lab, NotGradedError, readText } from '../project.node.js';
import { formatFinalReport } from '../report/step-report.js';
import { Theme } from '../report/theme.js';
import { bundleChecks } from '../sandbox/check-bundle.node.js';
import { CheckRunner } from '../sandbox/check-runner.node.js';
import { TypeCheckProcess } from '../sandbox/types-process.node.js';
import { type GradedFile, gradeBest } from './class.node.js';
import { createReportContext } from './report-printer.node.js';

const PLAIN_THEME = new Theme({ width: 80, hasColor: false, hasUnicode: true });

/** @param resultsFile `results.json`, in the format of Gradescope's autograder specification */
export async function gradescope(
  labs: readonly Lab[],
  lab: Lab,
  folder: string,
  resultsFile: string,
  flags: { readonly seeds?: string; readonly uncapped?: boolean },
): Promise<void> {
  const save = (results: object): void => writeFileSync(resolve(resultsFile), `${JSON.stringify(results, null, 2)}\n`);
  ensureDir(dirname(resolve(resultsFile)));
  // This remains if the container kills the grader.
  save(notGraded('The grader stopped unexpectedly.'));
  const seeds = flags.seeds === undefined ? null : readSeeds(resolve(flags.seeds));
  const policy = { teacherSeeds: seeds, isUncapped: flags.uncapped };
  const submission = await findSubmission(labs, resolve(folder), lab);
  if (submission.candidates === null) return save(toEmptyResults(submission));
  using workspace = copyWorkspace(labs);
  // The compiler's process ends before the checks begin, because the container has no room for both.
  const checkTypes = (): Promise<BlockingError | null> => {
    const compiler = new TypeCheckProcess(workspace, lab, [lab.condition]);
    return compiler.check().finally(() => compiler.kill());
  };
  const program = await bundleChecks(workspace, lab);
  const runner = new CheckRunner(workspace, lab, [], { program, checkTypes });
  try {
    const graded = await gradeBest(workspace, submission, policy, runner);
    save(toGradescopeResults(lab, graded, readText(workspace.learnerFile(lab))));
  } catch (error) {
    if (!(error instanceof NotGradedError)) throw error;
    save(notGraded(error.message));
  } finally {
    runner.close();
  }
}

const notGraded = (reason: string): object => ({
  score: 0,
  output: `${reason}\nThis score is not a grade. If it happens again, tell your teacher.`,
  tests: [],
});

function toEmptyResults({ reason, passedOver }: MissingSubmission): object {
  const lines = [`There is nothing to grade: ${reason}.`, ...formatChoice(null, passedOver)];
  return { score: 0, output: lines.join('\n'), tests: [] };
}

function toGradescopeResults(lab: Lab, { result, file, passedOver }: GradedFile, source: string): object {
  const context = { ...createReportContext(lab, result, FIRST_PLACE), source, isDemonstration: true };
  const report = formatFinalReport(result, context, PLAIN_THEME);
  const leaderboard = toLeaderboard(result);
  return {
    score: result.points,
    max_score: result.of,
    output: [...formatChoice(file, passedOver), report].join('\n'),
    output_format: 'text',
    tests: result.checks.filter(({ cost }) => !cost?.isChallenge).map((check) => toGradescopeTest(check, result)),
    ...(leaderboard.length > 0 && { leaderboard }),
  };
}

export function toLeaderboard({ checks, obstacle }: Pick<GradeResult, 'checks' | 'obstacle'>): object[] {
  return (obstacle === null ? rankedChecks(checks) : []).flatMap(({ cost }) =>
    cost.leaderboard ? [{ name: cost.leaderboard, value: cost.used, order: cost.isMinimum ? 'desc' : 'asc' }] : [],
  );
}

const toGradescopeTest = (
  { id, gap, name, points, state, failure }: CheckResult,
  { state: overallState }: GradeResult,
): object => ({
  name: `${id} (${topicName(gap)}) ${name}`,
  score: state === 'passed' && overallState !== 'refused' ? points : 0,
  max_score: points,
  // Otherwise, Gradescope would show 0 of 0 points as a pass.
  ...(points === 0 && { status: state === 'passed' ? 'passed' : 'failed' }),
  ...(state === 'not run' ? { output: 'not run: a prerequisite failed' } : {}),
  ...(failure === null ? {} : { output: failure.summary }),
});
