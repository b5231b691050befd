/**
 * Scenario: compares load balancing strategies on the same requests to three workers, one of which is slow or has
 * crashed.
 */

import type { CustomStrategy } from '#23-load-balancing/balancer.js';
import { type Strategy, type StrategyName, strategies } from '#23-load-balancing/strategies.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import {
  type Counts,
  queueStep,
  reportStep,
  STARTS,
  SWITCHES,
  SWITCHING,
  strategyStory,
} from '#simulator/scenarios/23-load-balancing/strategy-comparison-story.js';
import { runPayoutService, type WorkerFault } from '#simulator/workloads/payout-service.js';
import type { RequestStats } from '#simulator/workloads/request-workload.js';

const STRATEGIES: Readonly<Record<string, StrategyName>> = {
  random: 'random',
  'round robin': 'roundRobin',
  'least loaded': 'leastLoaded',
  'best of two choices': 'twoChoices',
  'consistent hashing by seller': 'consistentHash',
};
const FAULTS: readonly WorkerFault[] = ['is five times as slow', 'crashes', 'is healthy'];

const DURATION_MS = 2000;
const REPORT_INTERVAL_MS = 250;

export const strategyComparison: EnsembleStory = {
  title: 'Load balancing strategies',
  description:
    'Two shops send 150 requests per second to three workers, each of which can handle about 100. Choose the strategy and the state of w3.',
  clients: { shop1: 1, shop2: 1, w1: 1, w2: 1, w3: 1 },
  servers: 1,
  choices: { strategy: [...Object.keys(STRATEGIES), SWITCHING], w3: FAULTS },
  async run({ zoo, choice, client, wait, narrate }) {
    const random = zoo.simulation.random.fork('strategy');
    let current: Strategy = strategies.random(random);
    const switching: CustomStrategy = (candidates, key) => current(candidates, key);
    const service = {
      simulation: zoo.simulation,
      connect: async (name: string) => (client(name).status === 'lost' ? zoo.connect(name) : client(name)),
      shops: ['shop1', 'shop2'],
      options: { strategy: STRATEGIES[choice('strategy')] ?? switching },
      fault: choice('w3') as WorkerFault,
    };
    let reportQueues = (): void => {};
    const stats = await runPayoutService(service, DURATION_MS, async (workers) => {
      reportQueues = () => {
        for (const [name, worker] of workers) narrate(name, `queue length ${worker.queueLength}`, queueStep(worker));
      };
      narrate('shop1', 'starts to send requests', STARTS);
      const history = new Map<number, Counts>();
      for (let elapsedMs = REPORT_INTERVAL_MS; elapsedMs <= DURATION_MS; elapsedMs += REPORT_INTERVAL_MS) {
        await wait(REPORT_INTERVAL_MS);
        reportQueues();
        const now = [...workers].map(([name, { received, queueLength }]) => ({ name, received, queueLength }));
        history.set(elapsedMs, now);
        const sent = now.map(({ name, received }) => `${received} to ${name}`).join(', ');
        const step = reportStep(now, history.get(elapsedMs - 1000) ?? [], elapsedMs, choice('strategy'));
        narrate('shop1', `The shops have sent ${sent}.`, step);
        if (choice('strategy') === SWITCHING && elapsedMs === DURATION_MS / 2) {
          await wait(1);
          current = strategies.leastLoaded(random);
          narrate('shop1', 'switches to least loaded', SWITCHES);
        }
      }
    });
    reportQueues();
    return summarizeLatency(stats);
  },
  story: strategyStory,
};

function summarizeLatency({ latenciesMs, total }: RequestStats): string {
  const slowCount = total - latenciesMs.filter((ms) => ms <= 100).length;
  if (slowCount * 100 <= total) return '99% of requests complete within 100 ms';
  return `${slowCount * 10 <= total ? 'at most' : 'more than'} 10% of requests take longer than 100 ms`;
}
