/** Servers that want different things, and choose one: a play for the page. */

import { PaxosTrial } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import type { PartiesScenario } from '#simulator/player/protocol-run.js';

const WISHES = ['w1 leads', 'w2 leads', 'w3 leads'];

export const oneValue: PartiesScenario = {
  title: 'One value, for ever',
  about:
    'zoo1 wants w1 to lead tonight, zoo2 wants w2, zoo3 wants w3. Kill them, cut them off, start them again, and try to get two answers.',
  choices: { 'who wants something': ['all three', 'zoo1 and zoo3', 'zoo1'] },
  play(choice, seed) {
    const trial = new PaxosTrial({ seed, network: { latencyMs: [0.5, 3] } });
    const { parties, servers } = trial;
    const who = choice('who wants something');
    return {
      parties,
      async begin() {
        await parties.start();
        for (const [index, name] of servers.entries()) {
          if (who === 'all three' || who.includes(name)) trial.server(name)?.propose(WISHES[index] as string);
        }
      },
      isOver: () => servers.every((name) => (trial.server(name)?.chosen ?? null) !== null),
      outcome: () => (trial.chosen.size === 0 ? 'nothing is known to be chosen' : [...trial.chosen].join(' and ')),
    };
  },
};
