/** Scenario: a write that needs a quorum, compared with one that needs all three servers. */

import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import type { RolesFactory } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { withOverrides } from '#simulator/cluster/ensemble/with-overrides.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { quorumVersusUnanimityStory } from '#simulator/scenarios/31-two-phase-commit-in-zookeeper/quorum-versus-unanimity-story.js';

/** Servers that need all three to make progress, as in the two-phase commit of databases. */
export const unanimousRoles: RolesFactory = (peer) =>
  createServerRoles({
    get member() {
      const { member } = peer;
      const verifier = withOverrides(member.verifier, { containsQuorum: (ids) => ids.size === 3 });
      return { ...member, verifier };
    },
  });

const PAUSE_MS = 5000;
const TIMEOUT_MS = 20_000;

export const quorumVersusUnanimity: EnsembleStory = {
  title: 'One of three servers does not respond',
  description:
    'w1 writes batch=8 through zoo3, the leader. Choose how many ACKs a commit needs, and what happens to zoo2.',
  clients: { w1: 3 },
  choices: {
    'a commit needs': ['a quorum', 'all three servers'],
    zoo2: ['pauses for 5 s', 'crashes', 'is healthy'],
  },
  roles: (choice) => (choice('a commit needs') === 'all three servers' ? unanimousRoles : createServerRoles),
  quorumSize: (choice) => (choice('a commit needs') === 'all three servers' ? 3 : undefined),
  story: quorumVersusUnanimityStory,
  async run({ zoo, choice, client, wait, narrate }) {
    const zoo2 = zoo.member(2);
    if (choice('zoo2') === 'crashes') zoo2.crash();
    if (choice('zoo2') === 'pauses for 5 s') zoo2.machine.freeze(PAUSE_MS);
    const { simulation } = zoo;
    const startMs = simulation.nowMs;
    while (simulation.nowMs < startMs + TIMEOUT_MS) {
      const isDone = await client('w1')
        .setData('/payout', 'batch=8')
        .then(
          () => true,
          (error: Error) => {
            narrate('w1', error.message);
            return false;
          },
        );
      if (isDone) return simulation.nowMs - startMs < 1000 ? 'done within a second' : 'done after more than a second';
      await wait(1000);
    }
    return `not done after ${TIMEOUT_MS / 1000} s`;
  },
};
