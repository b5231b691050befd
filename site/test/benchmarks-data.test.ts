/** Tests the data of the benchmarks page. bench/saved/ tests how results are summarized. */
import { describe, expect, test } from 'vitest';
import type { BenchResults } from '../../bench/results';
import { measurementsOf } from '../../bench/saved/measurements';
import { sampleLoad, samplePage, sampleRun } from '../../bench/saved/sample-runs';
import { parseTopologies } from '../../bench/servers/topology';
import { chartsOf } from '../plugins/benchmarks';
import { citedFacts } from '../plugins/tested-facts';

describe('chartsOf', () => {
  const outline = (...runs: BenchResults[]): unknown[] =>
    chartsOf(measurementsOf(samplePage(...runs))).map(({ section, title, rows }) => [
      section,
      title,
      rows.map(({ label }) => label),
    ]);

  test('has one chart per workload, from the lightest load to the heaviest', () => {
    const run = sampleRun({ loads: ['set 10:1', 'get 10:16', 'get 1:1'].map((name) => sampleLoad(name)) });
    expect(outline(run)).toEqual([
      ['standalone', 'Reads', ['1 client with 1 request in flight', '10 clients, each with 16 requests in flight']],
      ['standalone', 'Writes', ['10 clients, each with 1 request in flight']],
    ]);
    expect(chartsOf(measurementsOf(samplePage(run)))[0]?.commands).toEqual(['npm run bench step-0']);
  });

  test('gives a fixed rate and the fan-out their own sections', () => {
    const fanOut = [{ name: '1000 sessions', rounds: [[{ sessions: 1000, lastNotifiedMs: 10 }]] }];
    expect(outline(sampleRun({ fanOut }), sampleRun({ loads: [sampleLoad('set 1:1')] }, { rate: 2000 }))).toEqual([
      ['rate', 'Writes', ['2,000 requests per second from 1 client']],
      ['fanout', null, ['1,000 watching sessions']],
    ]);
  });

  test('gives ensembles and TLS their own charts', () => {
    const loads = [sampleLoad('set 1:1')];
    const observer = { members: 3, layouts: parseTopologies('3+1'), isPerRole: true };
    expect(
      outline(
        sampleRun({ loads }),
        sampleRun({ loads }, { isTls: true }),
        sampleRun({ loads }, { members: 3 }),
        sampleRun({ loads: [sampleLoad('set 1:1 observer')] }, observer),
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
