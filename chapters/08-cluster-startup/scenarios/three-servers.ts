/** An interactive scenario with an idle ensemble and two workers. */
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

export const threeServers: EnsembleScenario = {
  title: 'Three servers',
  description:
    'zoo3 is the leader, w1 is connected to zoo1, w2 is connected to zoo3, and the node /payout exists. What happens next is up to you.',
  clients: { w1: 1, w2: 3 },
  async run({ zoo }) {
    return `zoo${zoo.leader?.id} leads`;
  },
};
