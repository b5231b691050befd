/**
 * How a play went, for the terminal: a line for each client, as high as it had writes, and numbers where something happened.
 *
 *                      1  2       3    4
 *       our client ▅▇▆▂   ▃▆▇█▇▆▇▆▅▇▆▇▆▇
 *       kazoo      ▆▇█▁      ▅▇▆▇█▆▇▇▆▇▆
 *
 *       1 server 3 is killed   2 server 2 leads
 */
import { type Paint, wrap } from '../report/theme.js';
import { type Course, partOf, writesInParts } from './timeline.js';

const MARGIN = '  ';
const BARS = { unicode: '▁▂▃▄▅▆▇█', ascii: '.:-=+*%#' };

export function courseLines(course: Course, paint: Paint): string[] {
  const names = [...course.writes.keys()];
  const nameWidth = Math.max(...names.map((name) => name.length)) + 1;
  const parts = paint.terminal.width - nameWidth - 2 * MARGIN.length;
  const bars = paint.terminal.hasUnicode ? BARS.unicode : BARS.ascii;
  const events = course.events.map(({ text }, index) => `${index + 1} ${text}`.replaceAll(' ', NO_BREAK));
  return [
    `${MARGIN}${' '.repeat(nameWidth)}${numberLine(course, parts)}`,
    ...names.map((name) => {
      const counts = writesInParts(course, name, parts);
      return `${MARGIN}${name.padEnd(nameWidth)}${paint.good(barLine(counts, bars))}`;
    }),
    '',
    ...wrap(`${MARGIN}${events.join('   ')}`, paint.terminal.width).map((line) =>
      line.replaceAll(NO_BREAK, ' ').trimEnd(),
    ),
  ];
}

/** So that an event stays in one line. */
const NO_BREAK = '\u00a0';

/** Two that would be at the same place stand beside each other. */
function numberLine(course: Course, parts: number): string {
  let line = '';
  for (const [index, { atMs }] of course.events.entries()) {
    line = `${line.padEnd(partOf(course, atMs, parts))}${index + 1}`;
  }
  return line;
}

function barLine(counts: readonly number[], bars: string): string {
  const most = Math.max(1, ...counts);
  return counts.map((count) => (count === 0 ? ' ' : bars[Math.ceil((count / most) * bars.length) - 1])).join('');
}
