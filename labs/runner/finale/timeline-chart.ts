/**
 * How a play went, for the terminal: a line for each client, as high as it had writes, and numbers where something happened.
 *
 *                      1  2       3    4
 *       our client ▅▇▆▂   ▃▆▇█▇▆▇▆▅▇▆▇▆▇
 *       kazoo      ▆▇█▁      ▅▇▆▇█▆▇▇▆▇▆
 *
 *       1 server 3 is killed   2 server 2 leads
 */
import { type Theme, wrap } from '../report/theme.js';
import { bucketOf, type Timeline, writesPerBucket } from './timeline.js';

const MARGIN = '  ';
const BARS = { unicode: '▁▂▃▄▅▆▇█', ascii: '.:-=+*%#' };

export function formatTimeline(timeline: Timeline, theme: Theme): string[] {
  const names = [...timeline.writes.keys()];
  const nameWidth = Math.max(...names.map((name) => name.length)) + 1;
  const buckets = theme.terminal.width - nameWidth - 2 * MARGIN.length;
  const bars = theme.terminal.hasUnicode ? BARS.unicode : BARS.ascii;
  const events = timeline.events.map(({ text }, index) => `${index + 1} ${text}`.replaceAll(' ', NBSP));
  return [
    `${MARGIN}${' '.repeat(nameWidth)}${formatEventMarkers(timeline, buckets)}`,
    ...names.map((name) => {
      const counts = writesPerBucket(timeline, name, buckets);
      return `${MARGIN}${name.padEnd(nameWidth)}${theme.good(formatSparkline(counts, bars))}`;
    }),
    '',
    ...wrap(`${MARGIN}${events.join('   ')}`, theme.terminal.width).map((line) => line.replaceAll(NBSP, ' ').trimEnd()),
  ];
}

/** So that an event stays in one line. */
const NBSP = '\u00a0';

/** Two that would be at the same place stand beside each other. */
function formatEventMarkers(timeline: Timeline, buckets: number): string {
  let line = '';
  for (const [index, { atMs }] of timeline.events.entries()) {
    line = `${line.padEnd(bucketOf(timeline, atMs, buckets))}${index + 1}`;
  }
  return line;
}

function formatSparkline(counts: readonly number[], bars: string): string {
  const max = Math.max(1, ...counts);
  return counts.map((count) => (count === 0 ? ' ' : bars[Math.ceil((count / max) * bars.length) - 1])).join('');
}
