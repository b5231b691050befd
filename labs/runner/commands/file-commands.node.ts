/** The commands that operate on the learner's file: diff, reset, update and solution. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTwoFilesPatch } from 'diff';
import { withImportRule } from '../grading/import-rule.js';
import { FIRST_PLACE } from '../grading/place.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { type Theme, wrap } from '../report/theme.js';
import * as file from '../workspace/learner-file.node.js';
import { readProgress, saveProgress } from '../workspace/progress.node.js';

interface Flags {
  readonly ascii?: boolean;
}

export function diff(lab: Lab, flags: Flags): void {
  const path = requireLearnerFile(lab);
  const name = file.displayPath(projectWorkspace, path);
  if (file.isStarter(projectWorkspace, lab)) {
    printWrapped(`${name} is identical to the starter.`);
    return;
  }
  const starter = readText(projectWorkspace.starterFile(lab));
  printVerbatim(formatDiff(starter, name, readText(path), terminalTheme(flags)));
}

export function reset(lab: Lab): void {
  // The grade stays, because it applies again if the backup is restored.
  saveProgress(projectWorkspace, lab, { ...FIRST_PLACE, failedRun: undefined, hints: {} });
  const backup = file.reset(projectWorkspace, lab);
  const path = file.displayPath(projectWorkspace, projectWorkspace.learnerFile(lab));
  printWrapped(`Reset ${path} to the starter.${backup === null ? '' : ` Your previous version is in ${backup}.`}`);
}

export function update(lab: Lab): void {
  requireLearnerFile(lab);
  const outcome = file.update(projectWorkspace, lab);
  const path = file.displayPath(projectWorkspace, projectWorkspace.learnerFile(lab));
  if (outcome.kind === 'nothing new') {
    printWrapped(`Found no update. To compare your file with the starter: npm run lab ${Number(lab.number)} diff`);
    return;
  }
  const { conflicts, backup } = outcome;
  const conflictCount = conflicts === 1 ? '1 conflict' : `${conflicts} conflicts`;
  printWrapped(
    conflicts === 0
      ? `Merged the new starter into ${path} without conflicts.\nBackup: ${backup}`
      : `Merged the new starter into ${path}. Resolve ${conflictCount} between <<<<<<< and >>>>>>>.\nBackup: ${backup}`,
  );
}

export async function solution(lab: Lab, flags: Flags & { readonly spoil?: boolean }): Promise<void> {
  const { hasPassed } = readProgress(projectWorkspace, lab);
  const number = Number(lab.number);
  if (!hasPassed && !flags.spoil) {
    throw new LabError(
      `You have not passed lab ${number} yet. Try a hint first: npm run lab ${number} hint\n` +
        `To see the solution anyway: npm run lab ${number} solution -- --spoil`,
    );
  }
  const text = join(projectWorkspace.solutionDir(lab), 'README.md');
  const theme = terminalTheme(flags);
  const { solvedStarter } = await import('../generate/solved-starter.node.js');
  const reference = withImportRule(solvedStarter(projectWorkspace, lab));
  const patch = formatDiff(readText(projectWorkspace.starterFile(lab)), 'the reference', reference, theme);
  // Imported lazily: no other command needs the Markdown parser.
  const { renderMarkdown } = await import('../report/markdown.js');
  const explanation = existsSync(text)
    ? renderMarkdown(readText(text), theme).join('\n')
    : `This copy has no solutions/${lab.folder}/, so the explanation is missing.`;
  print(`${explanation}\n\n${theme.bold('Diff from the starter to the reference solution')}`);
  printVerbatim(patch);
}

function requireLearnerFile(lab: Lab): string {
  const path = projectWorkspace.learnerFile(lab);
  if (!existsSync(path))
    throw new LabError(
      `You have not started lab ${Number(lab.number)}. To start it: npm run lab ${Number(lab.number)}`,
    );
  return path;
}

function formatDiff(starter: string, name: string, text: string, theme: Theme): string {
  const lines = createTwoFilesPatch('the starter', name, starter, text, '', '', { context: 2 }).split('\n');
  return lines
    .slice(1)
    .map((line) => colorDiffLine(line, theme))
    .join('\n');
}

function colorDiffLine(line: string, theme: Theme): string {
  if (line.startsWith('+')) return theme.good(line);
  if (line.startsWith('-')) return theme.bad(line);
  return line.startsWith('@@') ? theme.dim(line) : line;
}

const printWrapped = (text: string): void => print(wrap(text, terminalTheme().terminal.width, false).join('\n'));

/** On Windows, scripts/launch.cjs rewrites the npm commands in a string. */
const printVerbatim = (text: string): void => void process.stdout.write(Buffer.from(`\n${text.trimEnd()}\n`));

const print = (text: string): void => void process.stdout.write(`\n${text.trimEnd()}\n`);
