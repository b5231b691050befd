/**
 * Draws a timeline in the terminal: a sparkline of each client's writes, with numbered event markers.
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

/** Prevents line breaks within an event. */
const NBSP = '\u00a0';

/** Markers that would overlap are placed side by side. */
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
