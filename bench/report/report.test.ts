import { describe, expect, test } from 'vitest';
import { formatLoad, type LoadResult, parseLoad } from '../load/load-plan.js';
import type { BenchResults } from '../results.js';
import { sampleRun } from '../saved/sample-runs.js';
import { formatReport } from './report.js';
import { formatCount } from './table.js';

/** The report without the description of the machine and the note on ratios. */
const bodyOf = (report: string): string =>
  report
    .slice(report.indexOf('\n\n') + 2)
    .replace(/A ratio comes with.*/s, '')
    .trimEnd();

describe('formatReport', () => {
  test('shows geometric means, their ratios, and the verdict on a level one', () => {
    expect(formatReport(results)).toMatchInlineSnapshot(`
      "Some CPU, 2 cores, 8.0 GiB, Linux 6.1
      9.50k fdatasync/s; Node v20.20.2, Java 17.0.15, Apache ZooKeeper 3.8.0

      Geometric means. Rounds: 3, each of 3 s with a warm-up of 1 s.

                         p50   p99  p99.9  server   load
                 ops/s    µs    µs     µs   cores  cores      ours / apache
      get 10:16
        ours     1.23M  91.5   259    800    1.00  !0.90
        apache    126k  1425  2621  45000    1.50   0.30   9.78 (0.86..112)
                                                          too noisy to tell

      ! The load generator was nearly saturated; the server may be faster than shown.

      Time from process start to the first session, and resident memory at that point.

                           mean    min..max      ours / apache
      startup, ms  ours    81.0  70.0..95.0
                   apache   316    300..330  0.26 (0.14..0.47)
      RSS, MB      ours    43.0  43.0..43.0
                   apache  68.0  68.0..68.0  0.63 (0.63..0.63)

      A ratio comes with its 99% confidence interval. It shows a difference only if
      all of that interval is more than 5% from 1. More --rounds narrow the interval.
      "
    `);
  });

  test('says that the ceiling server was left out, and gives it no row', () => {
    const text = formatReport({ ...results, servers: [...results.servers, 'ceiling'] });
    expect(text.match(/.*ceiling.*/g)).toEqual([expect.stringContaining('is left out')]);
  });

  test('widens the first column for the names of per-role loads', () => {
    const loads = results.loads.map((load) => ({ ...load, name: 'set 1:1 follower' }));
    const settings = sampleRun({}, { ...SETTINGS, members: 3, isPerRole: true }).settings;
    expect(bodyOf(formatReport({ ...results, settings, loads, startUp: null }))).toMatchInlineSnapshot(`
      "Each ensemble has 3 servers.
      All sessions connect to one member with the named role.
      Cores are summed over all members.
      Geometric means. Rounds: 3, each of 3 s with a warm-up of 1 s.

                                p50   p99  p99.9  server   load
                        ops/s    µs    µs     µs   cores  cores      ours / apache
      set 1:1 follower
        ours            1.23M  91.5   259    800    1.00  !0.90
        apache           126k  1425  2621  45000    1.50   0.30   9.78 (0.86..112)
                                                                 too noisy to tell

      ! The load generator was nearly saturated; the server may be faster than shown."
    `);
  });

  test('shows the throughput of our client relative to each other client', () => {
    const round = (ours: number, kazoo: number) => [
      { client: 'ours', operationsPerSecond: ours, bytesPerWatch: null },
      { client: 'kazoo', operationsPerSecond: kazoo, bytesPerWatch: null },
    ];
    const clients = [{ name: 'get 100', rounds: [round(90_000, 6000), round(60_000, 6000), round(72_000, 6000)] }];
    const text = formatReport({ ...results, loads: [], startUp: null, clients });
    expect(bodyOf(text)).toMatchInlineSnapshot(`
      "Clients on one server, by operation and requests in flight. Geometric means.

                      ops/s  RSS B/watch  ours / this client
      get 100  ours   73.0k
               kazoo  6.00k                12.2 (3.80..38.9)"
    `);
  });

  test('shows the duration of the lock benchmark and the cost per handover', () => {
    const result = (client: string, seconds: number) => ({
      client,
      count: 1000,
      seconds,
      requestsPerHandover: 3.004,
      eventsPerHandover: 1,
    });
    const rounds = [0.5, 0.4, 0.6].map((seconds) => [result('ours', seconds), result('curator', 1)]);
    const text = formatReport({ ...results, loads: [], startUp: null, lock: { name: '1000 for one lock', rounds } });
    expect(bodyOf(text)).toMatchInlineSnapshot(`
      "Time from the first release until all waiters have held the lock.

                                            requests    watches
                                  seconds  /handover  /handover  this client / ours
      1000 for one lock  ours        0.49        3.0        1.0
                         curator     1.00        3.0        1.0   2.03 (0.63..6.49)
                                                                  too noisy to tell"
    `);
  });

  test('formats the successor comparison as a Markdown table', () => {
    const figures = [
      { name: 'writes/s', rounds: [1, 2, 3].map((round) => [13_512 * round, 4321 * round]) },
      { name: 'failover, s', rounds: [[0.523_4, 1]] },
    ];
    const successors = { titles: ['Apache ZooKeeper 3.8.0', 'etcd 3.4.23'], figures };
    const text = formatReport({ ...results, loads: [], startUp: null, successors });
    expect(bodyOf(text)).toMatchInlineSnapshot(`
      "ZooKeeper and its successors. Medians of all rounds.

      | Measurement | Apache ZooKeeper 3.8.0 | etcd 3.4.23 |
      | --- | --- | --- |
      | writes/s | 27,000 | 8,640 |
      | failover, s | 0.523 | 1 |"
    `);
  });

  test('shows storage results and leaves a cell empty if a server lacks that tool', () => {
    const tool = (seconds: number) => ({ seconds, cpuSeconds: seconds / 2 });
    const oursStartingIn = (startSeconds: number) => ({
      startSeconds,
      startCpuSeconds: 3,
      startRssBytes: 480e6,
      loadedRssBytes: 500e6,
      quiet: { ...ours, maxUs: 9000 },
      duringSnapshots: { ...ours, opsPerSecond: 1_100_000, maxUs: 12_000 },
      tools: { 'files log': tool(1), 'files check': tool(4) },
    });
    const theirs = {
      startSeconds: 5,
      startCpuSeconds: 10,
      startRssBytes: 1030e6,
      loadedRssBytes: 1200e6,
      quiet: apache,
      duringSnapshots: apache,
      tools: { 'files log': tool(2) },
    };
    const rounds = [2, 2.5, 3].map((seconds) => [oursStartingIn(seconds), theirs]);
    const text = formatReport({ ...results, loads: [], startUp: null, storage: { name: '1000000 nodes', rounds } });
    expect(bodyOf(text)).toMatchInlineSnapshot(`
      "A server with 1000000 nodes. Geometric means of all rounds.

                                              ours  apache      ours / apache
      start on prepared files, s              2.47    5.00  0.49 (0.15..1.58)
                                                            too noisy to tell
      start on prepared files, CPU s          3.00    10.0  0.30 (0.30..0.30)
      RSS after startup, MB                    480    1030  0.47 (0.47..0.47)
      RSS after writes, MB                     500    1200  0.42 (0.42..0.42)
      set 10:16, 1000 ops/s                   1200     100  12.0 (12.0..12.0)
      set 10:16 during snapshots, 1000 ops/s  1100     100  11.0 (11.0..11.0)
      max latency, ms                         9.00    4.00  2.25 (2.25..2.25)
      max latency during snapshots, ms        12.0    4.00  3.00 (3.00..3.00)
      files log, s                            1.00    2.00  0.50 (0.50..0.50)
      files log, CPU s                        0.50    1.00  0.50 (0.50..0.50)
      files check, s                          4.00
      files check, CPU s                      2.00"
    `);
  });

  test('shows calls per second and nanoseconds per call', () => {
    const micro = [{ name: 'write a Stat', callsPerSecond: 12_500_000, marginPercent: 0.84 }];
    expect(bodyOf(formatReport({ ...results, loads: [], startUp: null, micro }))).toMatchInlineSnapshot(`
      "              calls/s     ±    ns
      write a Stat    12.5M  0.8%  80.0"
    `);
  });

  test('gives each of several competitors its own ratio', () => {
    expect(bodyOf(formatReport(threeServers))).toMatchInlineSnapshot(`
      "Geometric means. Rounds: 1, each of 3 s with a warm-up of 1 s.

                            p50   p99  p99.9  server   load
                    ops/s    µs    µs     µs   cores  cores       ours / this
      create 10:16
        ours        1.20M  91.5   259    800    1.00  !0.90
        apache       100k  1425  2621  45000    1.50   0.30  12.0 (one round)
        abc1234     1.50M  91.5   259    800    1.00  !0.90  0.80 (one round)

      ! The load generator was nearly saturated; the server may be faster than shown."
    `);
  });

  test('marks a server that did not sustain the rate', () => {
    const settings = { ...results.settings, rate: 1_200_000 };
    expect(bodyOf(formatReport({ ...threeServers, settings }))).toMatchInlineSnapshot(`
      "Geometric means. Rounds: 1, each of 3 s with a warm-up of 1 s.
      Open loop at 1200000 requests/s. Latency is in ms, from when a request was due.

                    ops/s   p50   p90   p99  p99.9   max    p99 ours / this
      create 10:16
        ours        1.20M  0.09  0.15  0.26   0.80  4.00
        apache      *100k  1.43  2.00  2.62   45.0  4.00  0.099 (one round)
        abc1234     1.50M  0.09  0.15  0.26   0.80  4.00   1.00 (one round)

      * The rate was not sustained in at least one round. Latency then includes a
        backlog, which grows with the length of the run.

      ! The load generator was nearly saturated; the server may be faster than shown."
    `);
  });

  test('states the timeouts of a one-way partition, and which times are lower bounds', () => {
    const settings = { ...results.settings, failover: { fault: 'one-way', tickTimeMs: 2000, syncLimit: 5 } } as const;
    const failover = {
      name: 'failover',
      rounds: [
        [
          { failoverMs: 12_000, isTimedOut: false },
          { failoverMs: 60_000, isTimedOut: true },
        ],
      ],
    };
    expect(bodyOf(formatReport({ ...results, settings, loads: [], startUp: null, failover }))).toMatchInlineSnapshot(`
      "Time without writes when the leader can send but not receive.
      tickTime is 2000 ms and syncLimit is 5 ticks.

                             mean      min..max     ours / apache
      failover, ms  ours    12000  12000..12000
                    apache  60000  60000..60000  0.20 (one round)
      apache did not recover in every round, so its times are lower bounds."
    `);
  });

  test('is at most 80 columns wide', () => {
    const atRate = { ...threeServers, settings: { ...results.settings, rate: 1_200_000 } };
    const lines = [results, threeServers, atRate].flatMap((run) => formatReport(run).split('\n'));
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });

  test('omits the ratio for a single server', () => {
    const singleServer: BenchResults = {
      ...results,
      machine: { ...results.machine, java: null, apacheVersion: null },
      servers: ['ours'],
      loads: results.loads.map(({ name, rounds }) => ({ name, rounds: rounds.map((round) => round.slice(0, 1)) })),
      startUp: null,
      failover: null,
    };
    expect(formatReport(singleServer)).not.toContain('(');
    expect(formatReport(singleServer)).not.toMatch(/apache|java/i);
  });
});

test.each([
  [0, '0'],
  [842, '842'],
  [999.6, '1.00k'],
  [8424, '8.42k'],
  [84_240, '84.2k'],
  [842_400, '842k'],
  [999_600, '1.00M'],
  [1_350_000, '1.35M'],
])('formatCount formats %d as %s', (value, text) => {
  expect(formatCount(value)).toBe(text);
});

describe('parseLoad', () => {
  test('round-trips with formatLoad', () => {
    expect(parseLoad('10:16')).toEqual({ sessions: 10, outstanding: 16 });
    expect(formatLoad(parseLoad('50:64'))).toBe('50:64');
  });

  test.each(['', '10', '10:', ':1', '0:1', '1:0', '1:2:3', '10 : 16', '-1:1', '10001:1', '1.5:1'])(
    'rejects "%s"',
    (text) => {
      expect(() => parseLoad(text)).toThrow('expected sessions:outstanding');
    },
  );
});

const ours: LoadResult = {
  seconds: 3,
  operations: 3_600_000,
  opsPerSecond: 1_200_000,
  p50Us: 91.5,
  p90Us: 150,
  p99Us: 259,
  p999Us: 800,
  maxUs: 4000,
  errors: {},
  generatorCores: 0.9,
  serverCores: 1,
  compilerCores: null,
  serverRssBytes: 50e6,
};
const apache: LoadResult = {
  ...ours,
  opsPerSecond: 100_000,
  p50Us: 1425,
  p90Us: 2000,
  p99Us: 2621,
  p999Us: 45_000,
  generatorCores: 0.3,
  serverCores: 1.5,
};

const SETTINGS = { rounds: 3, startUpRounds: 3, warmUpSeconds: 1, measuredSeconds: 3 };

const results: BenchResults = {
  ...sampleRun({}, SETTINGS),
  startedAt: '2026-01-02T03:04:05.000Z',
  loads: [
    {
      name: 'get 10:16',
      rounds: [
        [ours, apache],
        [{ ...ours, opsPerSecond: 1_300_000 }, apache],
        [ours, { ...apache, opsPerSecond: 200_000 }],
      ],
    },
  ],
  startUp: {
    name: 'startup',
    rounds: [
      [
        { startUpMs: 80, rssBytes: 43e6 },
        { startUpMs: 320, rssBytes: 68e6 },
      ],
      [
        { startUpMs: 95, rssBytes: 43e6 },
        { startUpMs: 330, rssBytes: 68e6 },
      ],
      [
        { startUpMs: 70, rssBytes: 43e6 },
        { startUpMs: 300, rssBytes: 68e6 },
      ],
    ],
  },
  failover: null,
  memory: [],
  micro: [],
  clients: [],
};

const threeServers: BenchResults = {
  ...results,
  servers: ['ours', 'apache', 'abc1234'],
  variants: [{ name: 'abc1234', commit: 'abc1234'.padEnd(40, '0'), node: null }],
  loads: [{ name: 'create 10:16', rounds: [[ours, apache, { ...ours, opsPerSecond: 1_500_000 }]] }],
  startUp: null,
};
