/** An ensemble and two workers that wait for the reader. */
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const threeServers: EnsembleScenario = {
  title: 'Three servers',
  description:
    'zoo3 leads, w1 is connected to zoo1 and w2 to zoo3, and there is a node /payout. What happens next is up to you.',
  clients: { w1: 1, w2: 3 },
  async run({ zoo }) {
    return `zoo${zoo.leader?.id} leads`;
  },
};
