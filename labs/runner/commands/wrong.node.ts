/** `npm run lab 11 wrong touch-only-later`: grades a known wrong answer in a copy of the project, for use in class. */
import { writeFileSync } from 'node:fs';
import { grade } from '../grading/grade.node.js';
import { FIRST_PLACE } from '../grading/place.js';
import { copyWorkspace, type Lab, LabError, loadLabs, projectWorkspace } from '../project.node.js';
import { formatFinalReport } from '../report/step-report.js';
import { terminalTheme } from '../report/terminal.node.js';
import { type Theme, wrap } from '../report/theme.js';
import { requireWrongAnswers, type WrongAnswer } from '../verify/known-answers.node.js';
import { readProgress } from '../workspace/progress.node.js';
import { createReportContext } from './report-printer.node.js';

export interface WrongFlags {
  readonly ascii?: boolean;
  /** List the names before the lab is passed, although each gives away a pitfall. */
  readonly spoil?: boolean;
}

export async function wrong(lab: Lab, name: string | undefined, flags: WrongFlags): Promise<void> {
  const answers = requireWrongAnswers(projectWorkspace, lab);
  const theme = terminalTheme(flags);
  const number = Number(lab.number);
  const isUnlocked = flags.spoil === true || readProgress(projectWorkspace, lab).hasPassed;
  if (name === undefined) {
    if (!isUnlocked) {
      throw new LabError(
        `You have not passed lab ${number} yet, and its ${answers.length} wrong answers would give away the pitfalls.\n` +
          `To see them anyway: npm run lab ${number} wrong -- --spoil`,
      );
    }
    process.stdout.write(formatList(lab, answers, theme));
    return;
  }
  const answer = answers.find((each) => each.name === name);
  if (answer === undefined) {
    const names = isUnlocked
      ? `Available:\n\n${answers.map((each) => `    ${each.name}`).join('\n')}`
      : `To list them:\n  npm run lab ${number} wrong -- --spoil`;
    throw new LabError(`Lab ${number} has no wrong answer "${name}". ${names}`);
  }
  using workspace = copyWorkspace(await loadLabs());
  writeFileSync(workspace.learnerFile(lab), answer.text);
  // The capstone would otherwise stop at a step, before the check that the answer names.
  const result = await grade(workspace, lab, { keepGoing: lab.manifest.steps !== undefined });
  const file = { path: `${answer.name} (in a copy)`, source: answer.text };
  const context = { ...createReportContext(lab, result, FIRST_PLACE), ...file, isDemonstration: true };
  process.stdout.write(`${formatFinalReport(result, context, theme)}\n${formatMisconception(lab, answer, theme)}`);
}

function formatList(lab: Lab, answers: readonly WrongAnswer[], theme: Theme): string {
  const lines = answers.flatMap(({ name, gap, caughtBy, misconception }) => [
    '',
    `  ${theme.bold(name)}  ${theme.dim(`gap ${gap}, caught by ${caughtBy}`)}`,
    ...wrap(misconception, theme.terminal.width - 4).map((line) => `    ${line}`),
  ]);
  const number = Number(lab.number);
  return [
    '',
    theme.bold(`Wrong answers for lab ${number}, and the misconceptions behind them`),
    ...lines,
    '',
    `See one fail:  npm run lab ${number} wrong ${answers[0]?.name ?? 'NAME'}`,
    '',
  ].join('\n');
}

function formatMisconception(lab: Lab, { name, misconception, gap }: WrongAnswer, theme: Theme): string {
  return [
    `  ${theme.bold('Misconception')}`,
    ...wrap(misconception, theme.terminal.width - 4).map((line) => `    ${line}`),
    '',
    theme.dim(`  Source, which changes gap ${gap}:`),
    theme.dim(`  solutions/${lab.folder}/wrong/${name}.*`),
    '',
  ].join('\n');
}
