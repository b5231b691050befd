/** The same questions, divided by different strategies among three workers, one of which is not well. */

import { runPayoutService, type WorkerFault } from '#23-load-balancing/simulation/payout-service.js';
import type { RequestStats } from '#23-load-balancing/simulation/request-workload.js';
import type { StrategyName } from '#23-load-balancing/strategies.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const STRATEGIES: Readonly<Record<string, StrategyName>> = {
  'any of them': 'random',
  'one after the other': 'roundRobin',
  'the least loaded': 'leastLoaded',
  'the better of two': 'twoChoices',
  'always the same for a seller': 'consistentHash',
};
const FAULTS: readonly WorkerFault[] = ['is five times as slow', 'crashes', 'is well'];

const DURATION_MS = 2000;
const REPORT_INTERVAL_MS = 250;

export const strategyComparison: EnsembleScenario = {
  title: 'Who answers?',
  description:
    'Two shops ask the workers 150 questions a second, and each worker answers about 100. Choose whom the shops ask, and what is the matter with w3.',
  clients: { shop1: 1, shop2: 1, w1: 1, w2: 1, w3: 1 },
  servers: 1,
  choices: { 'the shops ask': Object.keys(STRATEGIES), w3: FAULTS },
  async run({ zoo, choice, client, wait, narrate }) {
    const service = {
      simulation: zoo.simulation,
      connect: async (name: string) => (client(name).status === 'lost' ? zoo.connect(name) : client(name)),
      shops: ['shop1', 'shop2'],
      options: { strategy: STRATEGIES[choice('the shops ask')] ?? 'random' },
      fault: choice('w3') as WorkerFault,
    };
    const stats = await runPayoutService(service, DURATION_MS, async (workers) => {
      for (let elapsedMs = 0; elapsedMs < DURATION_MS; elapsedMs += REPORT_INTERVAL_MS) {
        await wait(REPORT_INTERVAL_MS);
        for (const [name, { queueLength }] of workers) narrate(name, `${queueLength} wait`);
      }
    });
    return summarizeLatency(stats);
  },
};

function summarizeLatency({ latenciesMs, total }: RequestStats): string {
  const slowCount = total - latenciesMs.filter((ms) => ms <= 100).length;
  if (slowCount * 100 <= total) return '99 of 100 answers within 100 ms';
  return `${slowCount * 10 <= total ? 'less' : 'more'} than 1 of 10 answers takes more than 100 ms`;
}
