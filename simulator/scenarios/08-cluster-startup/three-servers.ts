/** An interactive scenario with an idle ensemble and two workers. */
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';

export const threeServers: EnsembleStory = {
  title: 'Three servers',
  description:
    'zoo3 is the leader, w1 is connected to zoo1, w2 is connected to zoo3, and the node /payout exists. What happens next is up to you.',
  clients: { w1: 1, w2: 3 },
  async run({ zoo }) {
    return `zoo${zoo.leader?.id} leads`;
  },
  story: {
    question: 'What does it take to stop this ensemble?',
    opening: 'Three servers hold /payout, and two workers are connected. Write to it, kill a server, or cut a link.',
  },
};
