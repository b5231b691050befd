/** `npm run lab 11 hint`: reveals the next hint for the gap that failed last. */

import { hintTopicsOf, topicName } from '../manifest.js';
import { type Lab, LabError, projectWorkspace } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { isCurrentFilePassing, readProgress, saveProgress } from '../workspace/progress.node.js';

export function hint(lab: Lab, gapId: string | undefined, flags: { readonly ascii?: boolean }): void {
  const gaps = hintTopicsOf(lab.manifest);
  const progress = readProgress(projectWorkspace, lab);
  const number = Number(lab.number);
  if (gapId === undefined && isCurrentFilePassing(projectWorkspace, lab)) {
    print(
      `All checks pass, so you need no more hints.

  npm run lab ${number} solution   read the explained solution`,
    );
    return;
  }
  const id = gapId ?? progress.gap ?? gaps[0]?.id;
  const gap = gaps.find((each) => each.id === id || each.id.endsWith(`.${id}`));
  if (gap === undefined)
    throw new LabError(
      `Lab ${lab.number} has no gap ${id}. Available gaps: ${gaps.map((each) => each.id).join(', ')}.`,
    );
  const theme = terminalTheme(flags);
  const shownCount = Math.min(gap.hints.length, (progress.hints[gap.id] ?? 0) + 1);
  const lines = gap.hints.slice(0, shownCount).flatMap((text, index) => {
    const isNew = index === shownCount - 1;
    const wrapped = wrap(text, theme.terminal.width - 6).map(
      (line, row) => `${row === 0 ? `${String(index + 1).padStart(3)}. ` : '     '}${line}`,
    );
    return isNew ? wrapped : wrapped.map(theme.dim);
  });
  const remaining = gap.hints.length - shownCount;
  const solution = `npm run lab ${number} solution${progress.hasPassed ? '' : ' -- --spoil'}`;
  const more =
    remaining > 0
      ? `${remaining} more: npm run lab ${number} hint ${gap.id}`
      : `That was the last hint. See the solution: ${solution}`;
  const name = topicName(gap.id).replace(/^./, (letter) => letter.toUpperCase());
  print(`${theme.bold(`${name}  ${gap.title}`)}\n\n${lines.join('\n')}\n\n  ${theme.dim(more)}`);
  saveProgress(projectWorkspace, lab, { hints: { ...progress.hints, [gap.id]: shownCount } });
}

const print = (text: string): void => void process.stdout.write(`\n${text}\n`);
