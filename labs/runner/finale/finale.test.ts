/** Tests the finale's output and its bisection. */
import { expect, test } from 'vitest';
import { type Lab, loadLabs } from '../project.node.js';
import { Theme } from '../report/theme.js';
import { bisectLabs, findLearnerError } from './bisect.js';
import { renderFinaleSvg } from './finale-svg.js';
import { formatServerDiagram, isInZooKeeper } from './server-diagram.js';
import type { Timeline } from './timeline.js';
import { formatTimeline } from './timeline-chart.js';
import { Writer } from './writers.node.js';

const labs = await loadLabs();
/** Labs whose files are not part of ZooKeeper itself. */
const NON_ZOOKEEPER_LABS = ['00', '28', '30', '33'];

test('the diagram shows every lab with its owner, within the terminal width', () => {
  const theme = new Theme({ width: 60, hasColor: false, hasUnicode: true });
  const zooKeeperLabs = labs.filter(({ number }) => isInZooKeeper(number));
  expect(labs.filter((lab) => !zooKeeperLabs.includes(lab) && !NON_ZOOKEEPER_LABS.includes(lab.number))).toEqual([]);
  const components = zooKeeperLabs.map(({ number, manifest }) => ({
    number,
    title: manifest.title,
    isYours: number === '11',
  }));
  const lines = formatServerDiagram(components, theme);
  for (const { number, title, isYours } of components) {
    expect(lines.join('\n')).toContain(`${isYours ? '✓' : '·'} ${number} ${title}`);
  }
  expect(lines.filter((line) => line.length > 60)).toEqual([]);
});

/** Simulates runs that fail if one, or all, of the given labs are included. */
function fakeRuns(guilty: readonly string[], failsWith: 'one' | 'all') {
  const runs: number[] = [];
  const breaks = async (some: readonly Lab[]): Promise<boolean> => {
    runs.push(some.length);
    const included = guilty.filter((number) => some.some((lab) => lab.number === number));
    return failsWith === 'one' ? included.length > 0 : included.length === guilty.length;
  };
  return { runs, breaks };
}

test('bisection finds the faulty lab in a logarithmic number of runs', async () => {
  for (const { number } of labs) {
    const { runs, breaks } = fakeRuns([number], 'one');
    expect((await bisectLabs(labs, '', breaks)).map((lab) => lab.number)).toEqual([number]);
    expect(runs.length).toBeLessThanOrEqual(Math.ceil(Math.log2(labs.length)) + 1);
  }
});

test('a file named in a stack trace is tried first, but blamed only if it fails', async () => {
  const log =
    '2026-12-23T04:12:08.276Z ERROR TypeError: x is not a function\n    at Proposals.add (/home/ann/labs/17-leader/proposals.ts:120:5)\n';
  expect(findLearnerError(log)).toEqual({
    message: 'TypeError: x is not a function',
    location: 'labs/17-leader/proposals.ts:120',
  });
  const guilty = fakeRuns(['17'], 'one');
  expect((await bisectLabs(labs, log, guilty.breaks)).map(({ number }) => number)).toEqual(['17']);
  expect(guilty.runs).toEqual([1]);
  const innocent = fakeRuns(['04'], 'one');
  expect((await bisectLabs(labs, log, innocent.breaks)).map(({ number }) => number)).toEqual(['04']);
});

test('no lab is singled out if none fails on its own', async () => {
  expect(await bisectLabs(labs, '', fakeRuns(['01', '32'], 'all').breaks)).toEqual(labs);
});

const timeline: Timeline = {
  durationMs: 1000,
  writes: new Map([
    ['our client', [20, 30, 500, 990].map((atMs) => ({ atMs, count: 1 }))],
    ['kazoo', [{ atMs: 1000, count: 40 }]],
  ]),
  events: [
    { atMs: 499, text: 'server 3 is killed' },
    { atMs: 500, text: 'server 2 leads' },
    { atMs: 1000, text: 'server 3 is back' },
  ],
};

test('the timeline places writes and events by their time', () => {
  const lines = formatTimeline(timeline, new Theme({ width: 35, hasColor: false, hasUnicode: true }));
  expect(lines).toEqual([
    '                      12        3',
    '  our client █         ▄        ▄',
    '  kazoo                         █',
    '',
    '  1 server 3 is killed',
    '  2 server 2 leads',
    '  3 server 3 is back',
  ]);
});

test('the SVG marks the owner of each component and escapes lab titles', () => {
  const components = [
    { number: '11', title: 'Sessions & <buckets>', isYours: true },
    { number: '17', title: 'Proposals', isYours: false },
  ];
  const svg = renderFinaleSvg({ components, timeline, date: '23 December 2026', summary: 'Nothing is lost.' });
  expect(svg).toMatch(/class="on-yours"[^>]*>11 Sessions &amp; &lt;buckets></);
  expect(svg).toMatch(/class="on-ours"[^>]*>17 Proposals</);
  expect(svg).toContain('I wrote 1 of its 2 components. 23 December 2026');
  expect(svg.match(/height="20\.0" class="yours"/g)).toHaveLength(5);
});

test.each([
  [
    "a location in the learner's file",
    'client.js:7\n\nTypeError: x is not a function\n    at CachedTree.put (/home/ann/labs/13-curator/cached-tree.ts:56:20)\n',
    'TypeError: x is not a function, at labs/13-curator/cached-tree.ts:56',
  ],
  [
    'the last line of a Python traceback',
    'Traceback (most recent call last):\n  File "<string>", line 9\nkazoo.exceptions.NoAuthError\n',
    'kazoo.exceptions.NoAuthError',
  ],
  [
    'the first line of a Java stack trace',
    'Exception in thread "main" java.lang.Error: no\n\tat Program.main(Program.java:18)\n',
    'Exception in thread "main" java.lang.Error: no',
  ],
])("the reason for a client's exit is extracted: %s", async (_, output, reason) => {
  const writer = new Writer('a client', {
    sendLine: () => {},
    waitFor: () => Promise.reject(new Error(`node ended without a word:\n${output}`)),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });
  writer.start();
  await expect(writer.waitForWrites(1)).rejects.toThrow(new Error(`a client: ${reason}`));
});
