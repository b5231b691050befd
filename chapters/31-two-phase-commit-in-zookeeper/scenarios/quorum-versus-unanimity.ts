/** A write that a quorum has to agree to, and one that all three have to. */

import { rolesOfServer } from '#08-cluster-startup/quorum-peer.js';
import { altered } from '#29-zab/simulation/with-overrides.js';
import type { MakeRoles } from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';

/** Servers that go on when all three are there, as in the two-phase commit of databases. */
export const allThreeAgree: MakeRoles = (peer) =>
  rolesOfServer({
    get member() {
      const { member } = peer;
      const verifier = altered(member.verifier, { containsQuorum: (ids) => ids.size === 3 });
      return { ...member, verifier };
    },
  });

const STANDS_STILL_MS = 5000;
const GIVES_UP_MS = 20_000;

export const whoHasToAgree: EnsembleScenario = {
  title: 'One of three does not answer',
  about: 'w1 writes batch=8, through zoo3, which leads. Choose who has to agree, and what is the matter with zoo2.',
  clients: { w1: 3 },
  choices: {
    agree: ['a quorum has to', 'all three have to'],
    zoo2: ['stands still for 5 s', 'is dead', 'is well'],
  },
  roles: (choice) => (choice('agree') === 'all three have to' ? allThreeAgree : rolesOfServer),
  async play({ zoo, choice, client, wait, say }) {
    const second = zoo.member(2);
    if (choice('zoo2') === 'is dead') second.crash();
    if (choice('zoo2') === 'stands still for 5 s') second.machine.freeze(STANDS_STILL_MS);
    const { simulation } = zoo;
    const startMs = simulation.nowMs;
    while (simulation.nowMs < startMs + GIVES_UP_MS) {
      const isDone = await client('w1')
        .setData('/payout', 'batch=8')
        .then(
          () => true,
          (error: Error) => {
            say('w1', error.message);
            return false;
          },
        );
      if (isDone) return simulation.nowMs - startMs < 1000 ? 'done within a second' : 'done after more than a second';
      await wait(1000);
    }
    return `not done after ${GIVES_UP_MS / 1000} s`;
  },
};
