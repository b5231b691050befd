/** The same questions, divided by different strategies among three workers, one of which is not well. */

import { askWorkers, type Trouble } from '#23-load-balancing/simulation/payout-service.js';
import type { Answers } from '#23-load-balancing/simulation/request-workload.js';
import type { StrategyName } from '#23-load-balancing/strategies.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

const STRATEGIES: Readonly<Record<string, StrategyName>> = {
  'any of them': 'random',
  'one after the other': 'roundRobin',
  'the least loaded': 'leastLoaded',
  'the better of two': 'twoChoices',
  'always the same for a seller': 'consistentHash',
};
const TROUBLES: readonly Trouble[] = ['is five times as slow', 'crashes', 'is well'];

const SHOWN_MS = 2000;
const TELL_MS = 250;

export const whoAnswers: EnsembleScenario = {
  title: 'Who answers?',
  about:
    'Two shops ask the workers 150 questions a second, and each worker answers about 100. Choose whom the shops ask, and what is the matter with w3.',
  clients: { shop1: 1, shop2: 1, w1: 1, w2: 1, w3: 1 },
  servers: 1,
  choices: { 'the shops ask': Object.keys(STRATEGIES), w3: TROUBLES },
  async play({ zoo, choice, client, wait, say }) {
    const service = {
      simulation: zoo.simulation,
      connect: async (name: string) => (client(name).status === 'lost' ? zoo.connect(name) : client(name)),
      shops: ['shop1', 'shop2'],
      options: { strategy: STRATEGIES[choice('the shops ask')] ?? 'random' },
      trouble: choice('w3') as Trouble,
    };
    const answers = await askWorkers(service, SHOWN_MS, async (workers) => {
      for (let toldMs = 0; toldMs < SHOWN_MS; toldMs += TELL_MS) {
        await wait(TELL_MS);
        for (const [name, { waiting }] of workers) say(name, `${waiting} wait`);
      }
    });
    return inWords(answers);
  },
};

function inWords({ tookMs, asked }: Answers): string {
  const late = asked - tookMs.filter((ms) => ms <= 100).length;
  if (late * 100 <= asked) return '99 of 100 answers within 100 ms';
  return `${late * 10 <= asked ? 'less' : 'more'} than 1 of 10 answers takes more than 100 ms`;
}
