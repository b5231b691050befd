/** Scenario: a follower lags behind the leader, so its client reads an old value until it calls `sync`. */

import { withSlowCommits } from '#simulator/player/story/ensemble/editing.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { pathOf } from '#simulator/player/story/ensemble/requests.js';
import { only } from '#simulator/player/story/moment.js';

const LAG_MS = 500;

export const staleRead: EnsembleStory = {
  title: 'A stale read, and sync',
  description:
    'Messages from the leader to zoo1 take half a second. w1 writes, and then w2 reads, syncs and reads again.',
  clients: { w1: 3, w2: 1 },
  async run({ zoo, client }) {
    zoo.simulation.network.setLatency('zoo3', 'zoo1', [LAG_MS, LAG_MS]);
    await client('w1').setData('/payout', 'batch=8');
    const before = await client('w2').getData('/payout');
    await client('w2').sync('/payout');
    const after = await client('w2').getData('/payout');
    return `w2 reads ${before.data}, and then ${after.data}`;
  },
  story: {
    question: 'After a write has succeeded, does every client see it?',
    opening:
      'w1 and w2 are clients. The link from the leader to zoo1 is slow. A write is committed, or final, once a majority (a quorum) has it.',
    moments(run) {
      const [write, ...others] = run.calls;
      const writing = only(pathOf(run, write), 'request', 'commit', 'result', 'error');
      return withSlowCommits(run, [...writing, ...others.flatMap((call) => pathOf(run, call))], 'zoo1');
    },
    ending({ calls: [, before, , after] }) {
      const [first, second] = [before?.end?.value, after?.end?.value];
      return {
        what: `After batch=8 had succeeded, w2 read ${first}. After a sync, it read ${second}.`,
        why: "Reads are local, which makes them fast but possibly stale. A sync makes the client's server catch up with the leader first.",
      };
    },
  },
};
