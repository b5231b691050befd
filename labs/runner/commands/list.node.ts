/** `npm run lab`: lists the labs, and what is known about each of the learner's files as it is now. */
import { existsSync } from 'node:fs';
import { formatTable } from '#runtime/table.js';
import type { LabManifest } from '../manifest.js';
import { type Lab, projectWorkspace, type Workspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { type Theme, wrap } from '../report/theme.js';
import { isStarter } from '../workspace/learner-file.node.js';
import { readProgress, versionsOf } from '../workspace/progress.node.js';

export interface ListFlags {
  readonly json?: boolean;
  readonly ascii?: boolean;
}

export interface LabStatus {
  readonly state: 'passed' | 'begun' | 'not begun';
  /** From the last grading; 0 if there is no total. */
  readonly points: number;
  /** Why `points` may not be what the file earns now; null if it is. */
  readonly outdated: 'not graded' | 'file changed' | 'checks changed' | 'partial run' | null;
  readonly isUnsafe: boolean;
}

export function list(labs: readonly Lab[], flags: ListFlags): void {
  const rows = labs.map((lab) => {
    const { title, goal, effortMinutes, after, points: of } = lab.manifest;
    const status = statusOf(projectWorkspace, lab);
    const bestPoints = readProgress(projectWorkspace, lab).points;
    return { lab: lab.folder, number: lab.number, title, goal, ...status, of, bestPoints, effortMinutes, after };
  });
  if (flags.json) {
    process.stdout.write(`${JSON.stringify(rows, null, 2)}\n`);
    return;
  }
  const theme = terminalTheme(flags);
  const cells = rows.map((row, index) => [
    `${formatSymbol(row, theme)} ${theme.bold(row.number)}`,
    row.title,
    row.state === 'not begun' ? formatEffort(row) : (formatStep(row, labs[index] as Lab) ?? formatScore(row, row.of)),
  ]);
  const lines = formatTable(cells, { indent: '  ' });
  const next = rows.find(({ state }) => state !== 'passed');
  const advice = [
    ...(rows.some(({ outdated }) => outdated !== null)
      ? ['Grade all your files as they are now:  npm run lab all', '']
      : []),
    ...(next === undefined
      ? ['You have passed every lab. Run them all together:  npm run lab finale']
      : [
          `${theme.bold(`${next.state === 'begun' ? 'Continue' : 'Start'} with lab ${Number(next.number)}`)}:  npm run lab ${Number(next.number)}`,
          ...wrap(next.goal, theme.terminal.width - 2).map((line) => `  ${line}`),
        ]),
  ];
  process.stdout.write(
    `\n${theme.bold('Labs')}\n\n${lines.join('\n')}\n\n${advice.join('\n')}\n\nAll commands:  npm run lab help\n`,
  );
}

export function statusOf(workspace: Workspace, lab: Lab): LabStatus {
  const blank = { state: 'begun', points: 0, outdated: null, isUnsafe: false } as const;
  if (!existsSync(workspace.learnerFile(lab))) return { ...blank, state: 'not begun' };
  if (isStarter(workspace, lab)) return blank;
  const grade = readProgress(workspace, lab).lastGrade;
  if (!grade) return { ...blank, outdated: 'not graded' };
  const { file, checks } = versionsOf(workspace, lab);
  const points = grade.points ?? 0;
  if (grade.file !== file) return { ...blank, points, outdated: 'file changed' };
  return {
    state: grade.state === 'passed' ? 'passed' : 'begun',
    points,
    outdated: grade.points === null ? 'partial run' : grade.checks === checks ? null : 'checks changed',
    isUnsafe: grade.state === 'unsafe',
  };
}

function formatSymbol({ state, outdated }: LabStatus, { symbols, good, warn, dim }: Theme): string {
  if (state !== 'passed') return outdated === null ? dim(symbols.open) : warn('?');
  return (outdated === null ? good : warn)(symbols.passed);
}

function formatEffort({ effortMinutes, after }: Pick<LabManifest, 'effortMinutes' | 'after'>): string {
  return `${effortMinutes.join(' to ')} min`.padEnd(16) + (after.length > 0 ? `after ${after.join(', ')}` : '');
}

/** A run of the capstone stops at a step that fails, so its points are not the grade. */
function formatStep({ state, outdated }: LabStatus, lab: Lab): string | null {
  const { steps } = lab.manifest;
  if (steps === undefined || state === 'passed' || outdated !== null) return null;
  return `step ${readProgress(projectWorkspace, lab).step} of ${steps.length}`;
}

function formatScore({ state, points, outdated, isUnsafe }: LabStatus, of: number): string {
  const suffix = isUnsafe ? ', unsafe' : '';
  switch (outdated) {
    case null:
      return `${points} of ${of} points${suffix}`;
    case 'not graded':
      return 'not graded yet';
    case 'file changed':
      return 'changed since graded';
    case 'checks changed':
      return `${state === 'passed' ? 'passed' : 'failed'} earlier checks: ${points} points`;
    case 'partial run':
      return `fails a check${suffix}`;
  }
}
