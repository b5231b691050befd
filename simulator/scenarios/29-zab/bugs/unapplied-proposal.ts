/** Scenario: a follower leaves its role with a proposal that it has logged, and never applies it to its tree. */

import { disconnectFollower, untilLogFsync } from '#simulator/player/ensemble-conditions.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { bugChoice, NEXT_FRAME_MS } from '#simulator/scenarios/29-zab/bugs/bug-choice.js';
import { unappliedProposalStory } from '#simulator/scenarios/29-zab/bugs/unapplied-proposal-story.js';

/** Long enough that zoo1 always logs the proposal before it can be committed. */
const SLOW_FSYNC_MS = 20;

export const unappliedProposal: EnsembleStory = {
  title: 'Logged, but never applied',
  description:
    'zoo1 logs batch=8, but its connection to the leader is reset before the COMMIT. It reconnects without restarting.',
  clients: { w1: 3 },
  ...bugChoice('ZOOKEEPER-2845'),
  story: unappliedProposalStory,
  async run({ zoo, client, wait, untilAgreed, narrate }) {
    zoo.member(2).machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    const write = client('w1').setData('/payout', 'batch=8');
    await untilLogFsync(zoo, 'zoo1');
    narrate('zoo1', 'zoo1 has fsynced its log, and its connection to the leader is reset.');
    await disconnectFollower(zoo, 1);
    await write;
    await wait(NEXT_FRAME_MS);
    zoo.simulation.network.heal();
    await untilAgreed();
    const replicas = describeReplicas(zoo);
    narrate('zoo1', `In the trees, ${replicas}.`);
    return `batch=8 was acknowledged; ${replicas}`;
  },
};
