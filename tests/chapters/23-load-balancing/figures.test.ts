/** Checks the figures in this chapter's text against the runs that it describes. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Balancer, BalancerOptions } from '#23-load-balancing/balancer.js';
import { HashRing } from '#23-load-balancing/hash-ring.js';
import { type Candidate, type Strategy, type StrategyName, strategies } from '#23-load-balancing/strategies.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';
import { runPayoutService, type WorkerFault } from '#simulator/workloads/payout-service.js';
import type { RequestStats, Worker } from '#simulator/workloads/request-workload.js';
import { chapterText, formatRoundedMs, formatSigned, formatThousands } from '#tests/harness/chapter-text.node.js';

const TEXT = chapterText('23-load-balancing');
const STALE_LIST = readFileSync(
  new URL('../../../chapters/23-load-balancing/figures/stale-list.svg', import.meta.url),
  'utf8',
);
const DURATION_MS = 20_000;
const SESSION_TIMEOUT_MS = 6000;

interface Load {
  readonly trouble?: WorkerFault;
  readonly options?: BalancerOptions;
  readonly weights?: Readonly<Record<string, number>> | undefined;
  readonly durationMs?: number;
  readonly onStart?: (workers: ReadonlyMap<string, Worker>, shops: readonly Balancer[]) => void;
}

async function startServer(): Promise<SimulatedServer> {
  const zoo = new SimulatedServer({ seed: 7, config: { tickTimeMs: 2000 } });
  await zoo.settle(zoo.start());
  return zoo;
}

function runLoad(zoo: SimulatedServer, load: Load): Promise<RequestStats> {
  const { trouble: fault = 'is healthy', options = {}, durationMs = DURATION_MS, weights, onStart } = load;
  const { simulation } = zoo;
  const connect = (name: string) => zoo.connect(name, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
  return zoo.settle(
    runPayoutService({ simulation, connect, shops: ['shop1', 'shop2'], options, fault, weights }, durationMs, onStart),
  );
}

const formatStats = ({ failed, p99LatencyMs }: RequestStats): string =>
  `${formatRoundedMs(p99LatencyMs)} ms${failed > 0 ? `, ${failed} failed` : ''}`;

test('latency and failures by strategy', async () => {
  const rows: string[][] = [];
  const runs = new Map<string, RequestStats>();
  for (const strategy of Object.keys(strategies) as StrategyName[]) {
    const row = [`\`${strategy}\``];
    const weights = strategy.startsWith('weighted') ? { w1: 5, w2: 5, w3: 1 } : undefined;
    for (const trouble of ['is healthy', 'is five times as slow', 'crashes'] as const) {
      const stats = await runLoad(await startServer(), { trouble, options: { strategy }, weights });
      row.push(formatStats(stats));
      runs.set(`${strategy}, w3 ${trouble}`, stats);
    }
    rows.push(row);
  }
  TEXT.hasTable('| Strategy | All healthy | `w3` is five times as slow | `w3` crashes |', rows);
  const { total = Number.NaN, p99LatencyMs = Number.NaN } = runs.get('random, w3 is healthy') ?? {};
  TEXT.says`two shops send ${formatThousands(total)} requests in 20 seconds`;
  TEXT.says`It rises from ${formatRoundedMs(p99LatencyMs)} ms to`;
  TEXT.says`Under round robin, ${runs.get('roundRobin, w3 is five times as slow')?.failed} requests fail`;
  expect(STALE_LIST).toContain(`>${runs.get('random, w3 crashes')?.failed}<`);
});

test('one cycle of smooth weighted round robin', () => {
  const weights = [5, 2, 1];
  const candidates = weights.map(
    (weight, index) => ({ instance: { id: `w${index + 1}`, payload: { weight } }, underWay: 0 }) as Candidate,
  );
  const strategy = strategies.weightedRoundRobin();
  const format = (values: readonly number[]): string => values.map(formatSigned).join(', ');
  let credits = [0, 0, 0];
  const rows = Array.from({ length: 8 }, (_, call) => {
    const picked = strategy(candidates, undefined);
    const raised = weights.map((weight, index) => weight + (credits[index] ?? 0));
    credits = raised.map((credit, index) => (candidates[index] === picked ? credit - 8 : credit));
    return [`${call + 1}`, format(raised), `\`${picked.instance.id}\``, format(credits)];
  });
  TEXT.hasTable('| Call | Credits after adding the weights | Picked | Credits after subtracting 8 |', rows);
  TEXT.says`interleaves the turns: \`${rows.map(([, , picked]) => picked?.replaceAll('`', '')).join(' ')}\`.`;
});

test('when each component learns that a worker has crashed', async () => {
  const zoo = await startServer();
  const { simulation, transcript } = zoo;
  let startMs = 0;
  const rows: [string, string][] = [];
  const recordFirst = (observer: string): void => {
    if (!rows.some(([, known]) => known === observer))
      rows.push([((simulation.nowMs - startMs) / 1000).toFixed(1), observer]);
  };
  const isFailure = (): boolean => {
    recordFirst('a shop');
    return true;
  };
  await runLoad(zoo, {
    trouble: 'crashes',
    options: { strategy: 'random', isFailure },
    onStart: (_, [shop]) => {
      startMs = simulation.nowMs;
      recordFirst('`w3`');
      const poll = (): void => {
        if (transcript.entries.some(({ kind, text }) => kind === 'log' && text.includes('expired')))
          recordFirst('server');
        if (shop?.instances.length === 2) recordFirst('`shop1`');
        simulation.schedule(1, poll);
      };
      poll();
    },
  });
  expect(rows.map(([, observer]) => observer)).toEqual(['`w3`', 'a shop', 'server', '`shop1`']);
  for (const [seconds] of rows.slice(1)) expect(STALE_LIST).toContain(`>${seconds} s<`);
});

test('calls succeed during a ZooKeeper outage', async () => {
  const zoo = await startServer();
  const { simulation } = zoo;
  const lists = new Set<number | undefined>();
  const onStart: Load['onStart'] = (_, [shop]) => {
    const poll = (): void => {
      lists.add(shop?.instances.length);
      simulation.schedule(1, poll);
    };
    poll();
    zoo.crash();
    simulation.schedule(15_000, () => void zoo.restart());
  };
  const { total, failed } = await runLoad(zoo, { durationMs: 40_000, onStart });
  expect([...lists]).toEqual([3]);
  expect(failed).toBe(0);
  expect(TEXT.answerTo('ZooKeeper is down for 15 seconds')).toBe('All three workers');
  TEXT.says`our shops sent ${formatThousands(total)} requests in 40 seconds, and none failed`;
  // Confirm that the clients lost their sessions and reconnected.
  const ids = zoo.transcript.entries.filter(({ text }) => text.startsWith('connected timeout'));
  expect(ids).toHaveLength(10);
});

test('failures without a cooldown', async () => {
  const options = { strategy: 'random', cooldownMs: 0 } as const;
  const { failed } = await runLoad(await startServer(), { trouble: 'crashes', options });
  expect(STALE_LIST).toContain(`>${failed}<`);
});

test('balancing on load figures that the workers publish', async () => {
  const runWithPublishedLoad = async (name: 'leastLoaded' | 'twoChoices', everyMs: number): Promise<string> => {
    const zoo = await startServer();
    const choose = strategies[name](zoo.simulation.random.fork('choices'));
    let published = new Map<string, number>();
    const strategy: Strategy = (candidates) => {
      const seen = candidates.map((candidate) => {
        const { instance } = candidate;
        return { candidate, instance, underWay: published.get(instance.address) ?? 0 };
      });
      return choose(seen).candidate;
    };
    const onStart: Load['onStart'] = (workers) => {
      const publish = (): void => {
        published = new Map(Array.from(workers, ([address, { queueLength }]) => [address, queueLength]));
        zoo.simulation.schedule(everyMs, publish);
      };
      publish();
    };
    return formatStats(await runLoad(zoo, { options: { strategy }, onStart }));
  };
  TEXT.says` ms to ${await runWithPublishedLoad('leastLoaded', 1000)}.`;
  TEXT.says`the 99th percentile falls to ${await runWithPublishedLoad('twoChoices', 1000)},`;
});

test('load imbalance by number of virtual nodes', () => {
  const keys = Array.from({ length: 10_000 }, (_, index) => `seller ${index}`);
  const groups = Array.from({ length: 20 }, (_, group) =>
    Array.from({ length: 10 }, (_, index) => `10.0.${group}.${index}:8080`),
  );
  const busiest = (points: number): number => {
    const parts = groups.map((ids) => {
      const ring = new HashRing(ids, points);
      const counts = new Map<string | undefined, number>();
      for (const key of keys) counts.set(ring.find(key), (counts.get(ring.find(key)) ?? 0) + 1);
      return Math.max(...counts.values()) / (keys.length / ids.length);
    });
    return parts.reduce((sum, part) => sum + part, 0) / parts.length;
  };
  TEXT.says`the busiest of ten workers gets ${busiest(1).toFixed(1)} times its share`;
  TEXT.says`uses 160, which brings that down to ${busiest(160).toFixed(1)}. Hashing`;

  const [ids = []] = groups;
  const moved = (ownerIn: (ids: readonly string[]) => (key: string) => string | undefined): string => {
    const [before, after] = [ownerIn(ids), ownerIn(ids.slice(0, -1))];
    return `${Math.round((100 * keys.filter((key) => before(key) !== after(key)).length) / keys.length)}%`;
  };
  const byRing = moved((all) => {
    const ring = new HashRing(all);
    return (key) => ring.find(key);
  });
  const byRemainder = moved((all) => (key) => all[Number(key.split(' ')[1]) % all.length]);
  TEXT.says`With one of ten workers gone, ${byRing} of the keys move`;
  TEXT.says`to nine then moves ${byRemainder} of the keys`;
});
