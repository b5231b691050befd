/** Tests the data of the benchmarks page. bench/saved/ tests how the current results are selected. */
import { describe, expect, test } from 'vitest';
import type { BenchResults } from '../../bench/results';
import { currentResults } from '../../bench/saved/current-results';
import { sampleLoad, sampleRun } from '../../bench/saved/sample-runs';
import { parseTopologies } from '../../bench/servers/topology';
import { chartsOf } from '../plugins/benchmarks';
import { citedFacts } from '../plugins/tested-facts';

describe('chartsOf', () => {
  const outline = (...runs: BenchResults[]): unknown[] =>
    chartsOf(currentResults(runs)).map(({ section, title, rows }) => [section, title, rows.map(({ label }) => label)]);

  test('merges runs into one chart per workload, from the lightest load to the heaviest', () => {
    const older = sampleRun(1, { loads: ['get 1:1', 'get 10:16'].map((name) => sampleLoad(name)) });
    const newer = sampleRun(2, { loads: ['set 10:1', 'get 10:16'].map((name) => sampleLoad(name)) });
    expect(outline(older, newer)).toEqual([
      ['standalone', 'Reads', ['1 client with 1 request in flight', '10 clients, each with 16 requests in flight']],
      ['standalone', 'Writes', ['10 clients, each with 1 request in flight']],
    ]);
    expect(chartsOf(currentResults([older, newer]))[0]?.runs).toEqual([
      { description: expect.stringContaining('January 1,'), commands: ['npm run bench get -- --load 1:1 --vs apache'] },
      {
        description: expect.stringContaining('January 2,'),
        commands: ['npm run bench get -- --load 10:16 --vs apache'],
      },
    ]);
  });

  test('gives a fixed rate, a revision and another Node.js their own sections', () => {
    const loads = [sampleLoad('set 1:1', [[3, 2, 1]])];
    const variants = [
      { name: 'abc1234', commit: 'abc1234def', node: null },
      { name: 'node26', commit: null, node: 'v26.1.0' },
    ];
    expect(
      outline(
        sampleRun(3, { loads }),
        sampleRun(2, { loads, variants, servers: ['ours', 'abc1234', 'node26'] }),
        sampleRun(1, { loads }, { rate: 2000 }),
      ),
    ).toEqual([
      ['standalone', 'Writes', ['1 client with 1 request in flight']],
      ['revisions', 'Writes', ['1 client with 1 request in flight']],
      ['node', 'Writes', ['1 client with 1 request in flight']],
      ['rate', 'Writes', ['2,000 requests per second from 1 client']],
    ]);
  });

  test('gives ensembles and TLS their own charts', () => {
    const loads = [sampleLoad('set 1:1')];
    const observer = { members: 3, layouts: parseTopologies('3+1'), isPerRole: true };
    expect(
      outline(
        sampleRun(1, { loads }),
        sampleRun(2, { loads }, { isTls: true }),
        sampleRun(3, { loads }, { members: 3 }),
        sampleRun(4, { loads: [sampleLoad('set 1:1 observer')] }, observer),
      ),
    ).toEqual([
      ['standalone', 'Writes', ['1 client with 1 request in flight']],
      ['standalone', 'Writes over TLS', ['1 client with 1 request in flight']],
      ['ensemble', 'Writes on 3 servers', ['1 client with 1 request in flight']],
      ['ensemble', 'Writes on 3 voters and 1 observer', ['1 client on an observer with 1 request in flight']],
    ]);
  });
});

describe('citedFacts', () => {
  const ids = ['ER-01', 'ER-02', 'FR-01', 'FR-02', 'OP-01'];

  test.each([
    ['a direct call', `test('a', () => proves('FR-01', 'XX-01'));`, ['FR-01']],
    ['a table', `test.each(['FR-01', 'FR-02'])('%s', (id) => proves(id));`, ['FR-01', 'FR-02']],
    ['a prefix', `test('a', () => proves(...all.filter((id) => id.startsWith('ER-'))));`, ['ER-01', 'ER-02']],
  ])('finds the facts in %s', (_, source, cited) => {
    expect(citedFacts(source, ids)).toEqual(cited);
  });

  test('ignores comments, and tests and files that prove nothing', () => {
    const source = `
      // proves('FR-02')
      test('a', () => proves('FR-01'));
      test('b', () => all.filter((id) => id.startsWith('OP-') || id === 'ER-01'));`;
    expect(citedFacts(source, ids)).toEqual(['FR-01']);
    expect(citedFacts(`const id = 'FR-01';`, ids)).toEqual([]);
  });
});
