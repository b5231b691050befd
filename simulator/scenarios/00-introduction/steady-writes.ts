/** Scenario: a client writes once a second, and carries on after whatever the reader does. The landing page plays it. */

import { KeeperException } from '#06-network-protocol/error-codes.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { steadyWritesStory } from '#simulator/scenarios/00-introduction/steady-writes-story.js';

const INTERVAL_MS = 1000;
/** The script ends after this many writes in a row, during which no server has stopped or started. */
const CALM_WRITES = 6;

export const steadyWrites: EnsembleStory = {
  title: 'A client keeps writing',
  description: 'w1 writes to /payout once a second. It knows all three servers, so it can move to another one.',
  clients: { w1: 'any' },
  // The longest that the servers allow, so that the session outlasts the time without a quorum.
  sessionTimeoutMs: 40_000,
  async run({ zoo, client, wait }) {
    const w1 = client('w1');
    let succeeded = 0;
    for (let batch = 8, calmWrites = 0; calmWrites < CALM_WRITES; batch++) {
      const processes = zoo.members.map(({ peer }) => peer);
      await w1.until('connected');
      try {
        await w1.setData('/payout', `batch=${batch}`);
        succeeded++;
        calmWrites++;
      } catch (error) {
        if (!(error instanceof KeeperException) || error.codeName !== 'ConnectionLoss') throw error;
        calmWrites = 0;
      }
      await wait(INTERVAL_MS);
      if (zoo.members.some(({ peer }, index) => peer !== processes[index])) calmWrites = 0;
    }
    return `${succeeded} writes succeeded`;
  },
  story: steadyWritesStory,
};
