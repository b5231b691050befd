/** Scenario: one write goes through a follower to the leader, and commits without waiting for the slowest server. */

import type { Zxid } from '#06-network-protocol/ids.js';
import { describeReplicas } from '#simulator/player/ensemble-outcomes.js';
import { withServerCards } from '#simulator/player/story/ensemble/editing.js';
import { cellOf, holdersOf, listMembers } from '#simulator/player/story/ensemble/members.js';
import type { EnsembleStory } from '#simulator/player/story/ensemble/narrator.js';
import { pathOf, zxidOf } from '#simulator/player/story/ensemble/requests.js';

const SLOW_FSYNC_MS = 200;

export const quorumWrite: EnsembleStory = {
  title: 'A write reaches a quorum',
  description: 'w1 writes batch=8 through zoo1, a follower. The disk of zoo2 is slow.',
  clients: { w1: 1 },
  async run({ zoo, client, wait }) {
    zoo.member(2).machine.disk.faults.syncMs = [SLOW_FSYNC_MS, SLOW_FSYNC_MS];
    await client('w1').setData('/payout', 'batch=8');
    await wait(2 * SLOW_FSYNC_MS);
    return describeReplicas(zoo);
  },
  story: {
    question: 'How many servers must have a write before the client is told "OK"?',
    opening:
      'Each of three servers keeps a log of all writes. The disk of zoo2 is slow, and the client w1 is about to write.',
    moments: (run) =>
      pathOf(run, run.calls[0]).map((moment) =>
        moment.kind === 'first-copy' ? { ...moment, why: `A majority is called a quorum. ${moment.why}` } : moment,
      ),
    // A follower may apply a commit before its own disk has finished, but this story is about the disks.
    scene: (run, index) =>
      withServerCards(run, index, ({ rows }, member) => ({
        rows: rows.map((row) =>
          cellOf(run.frameAt(index), member, BigInt(row.key) as Zxid)?.storage === 'pending'
            ? { ...row, note: 'in memory', tone: 'pending' }
            : row,
        ),
      })),
    ending(run) {
      const [write] = run.calls;
      const zxid = write && zxidOf(run, write);
      const holders = zxid ? holdersOf(run, run.frameAt(write.end?.frame ?? 0), zxid) : [];
      return {
        what: `w1 got its reply when ${holders.length} of 3 servers had the write on disk: ${listMembers(holders) || 'none'}.`,
        why: 'A write needs a quorum. One slow follower does not delay it. Electing a leader takes a quorum too, so one of the voters is sure to have the write.',
      };
    },
  },
};
