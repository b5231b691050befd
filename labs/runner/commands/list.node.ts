/** `npm run lab`: lists the labs and the learner's progress. */
import { existsSync } from 'node:fs';
import { formatTable } from '#runtime/table.js';
import { type Lab, projectWorkspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { readProgress } from '../workspace/progress.node.js';

export interface ListFlags {
  readonly json?: boolean;
  readonly ascii?: boolean;
}

export function list(labs: readonly Lab[], flags: ListFlags): void {
  const rows = labs.map((lab) => {
    const { points, hasPassed } = readProgress(projectWorkspace, lab);
    const isStarted = existsSync(projectWorkspace.learnerFile(lab));
    const state = hasPassed ? 'passed' : isStarted ? 'begun' : 'not begun';
    const { title, goal, effortMinutes, after, points: of } = lab.manifest;
    return { lab: lab.folder, number: lab.number, title, goal, state, points, of, effortMinutes, after } as const;
  });
  if (flags.json) {
    process.stdout.write(`${JSON.stringify(rows, null, 2)}\n`);
    return;
  }
  const theme = terminalTheme(flags);
  const { symbols, terminal } = theme;
  const cells = rows.map(({ number, title, state, points, of, effortMinutes, after }) => {
    const symbol = state === 'passed' ? theme.good(symbols.passed) : theme.dim(symbols.open);
    const score = state === 'not begun' ? `${effortMinutes.join(' to ')} min` : `${points} of ${of} points`;
    const prerequisites = after.length > 0 ? `after ${after.join(', ')}` : '';
    return [`${symbol} ${theme.bold(number)}`, title, score, prerequisites];
  });
  const lines = formatTable(cells, { indent: '  ' });
  const next = rows.find(({ state }) => state !== 'passed');
  const advice =
    next === undefined
      ? ['You have passed every lab. Run them all together:  npm run lab finale']
      : [
          `${theme.bold(`${next.state === 'begun' ? 'Continue' : 'Start'} with lab ${Number(next.number)}`)}:  npm run lab ${Number(next.number)}`,
          ...wrap(next.goal, terminal.width - 2).map((line) => `  ${line}`),
        ];
  process.stdout.write(
    `\n${theme.bold('Labs')}\n\n${lines.join('\n')}\n\n${advice.join('\n')}\n\nAll commands:  npm run lab help\n`,
  );
}
