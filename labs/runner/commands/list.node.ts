/** `npm run lab`: which labs there are, and how far the learner is. */
import { existsSync } from 'node:fs';
import { type Lab, ownWorkspace } from '../project.node.js';
import { terminalPaint } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { readProgress } from '../workspace/progress.node.js';

export interface ListFlags {
  readonly json?: boolean;
  readonly ascii?: boolean;
}

export function list(labs: readonly Lab[], flags: ListFlags): void {
  const rows = labs.map((lab) => {
    const { points, hasPassed } = readProgress(ownWorkspace, lab);
    const isBegun = existsSync(ownWorkspace.learnerFile(lab));
    const state = hasPassed ? 'passed' : isBegun ? 'begun' : 'not begun';
    const { title, goal, effortMinutes, after, points: of } = lab.manifest;
    return { lab: lab.folder, number: lab.number, title, goal, state, points, of, effortMinutes, after } as const;
  });
  if (flags.json) {
    process.stdout.write(`${JSON.stringify(rows, null, 2)}\n`);
    return;
  }
  const paint = terminalPaint(flags);
  const { signs, terminal } = paint;
  const titleWidth = Math.max(...rows.map(({ title }) => title.length));
  const lines = rows.map(({ number, title, state, points, of, effortMinutes, after }) => {
    const sign = state === 'passed' ? paint.good(signs.passed) : paint.dim(signs.open);
    const score = state === 'not begun' ? `${effortMinutes.join(' to ')} min` : `${points} of ${of} points`;
    const needs = after.length > 0 ? `after ${after.join(', ')}` : '';
    return `  ${sign} ${paint.bold(number)}  ${title.padEnd(titleWidth)}  ${score.padEnd(15)} ${needs}`.trimEnd();
  });
  const next = rows.find(({ state }) => state !== 'passed');
  const advice =
    next === undefined
      ? ['You have passed them all. Let them serve:  npm run lab finale']
      : [
          `${paint.bold(`${next.state === 'begun' ? 'Go on' : 'Begin'} with lab ${Number(next.number)}`)}:  npm run lab ${Number(next.number)}`,
          ...wrap(next.goal, terminal.width - 2).map((line) => `  ${line}`),
        ];
  process.stdout.write(
    `\n${paint.bold('Labs')}\n\n${lines.join('\n')}\n\n${advice.join('\n')}\n\nAll verbs:  npm run lab help\n`,
  );
}
