import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Capstone: Build Zab',
  goal: "Replicate a write in about 60 lines, let the simulator break it one fault at a time, and finally lead two of Apache's servers.",
  file: 'zab.ts',
  effortMinutes: [360, 600],
  after: ['00'],
  points: 50,
  substitutes: { '#commands/server/ensemble/member-roles.js': '33-outlook/capstone/roles.ts' },
  simulations: ['capstone-ensemble'],
  steps: [
    { title: 'Replicate a write', page: '01-replicate-a-write.mdx', minutes: 75, hints: [] },
    { title: 'Power loss', page: '02-power-loss.mdx', minutes: 30, hints: [] },
    { title: 'A follower was away', page: '03-a-follower-was-away.mdx', minutes: 75, hints: [] },
    { title: 'A follower is ahead', page: '04-a-follower-is-ahead.mdx', minutes: 45, hints: [] },
    { title: 'Rival leaders', page: '05-rival-leaders.mdx', minutes: 75, hints: [] },
    { title: 'A stale leader', page: '06-a-stale-leader.mdx', minutes: 20, hints: [] },
    { title: 'Power loss during recovery', page: '07-power-loss-during-recovery.mdx', minutes: 40, hints: [] },
    { title: 'Reconnects', page: '08-reconnects.mdx', minutes: 45, hints: [] },
    { title: 'Sustained load', page: '09-sustained-load.mdx', minutes: 30, hints: [] },
    { title: "Lead Apache's servers", page: '10-lead-apaches-servers.mdx', minutes: 45, hints: [] },
  ],
  gaps: [
    {
      id: '33.1',
      title: 'Discovery',
      hints: [
        'Write a class for each role. The leader waits for a quorum twice: before it chooses the epoch, and before it relies on it. It counts itself both times, and in an ensemble of one that is enough.',
        'Two leaders can choose the same epoch from different quorums of FOLLOWERINFO. Which ACKEPOCH may each of them count, so that only one gets a quorum?',
        'Choose one more than the highest accepted epoch, persist it, and send LEADERINFO to everyone who is connected or connects later. Count an ACKEPOCH only if its currentEpoch is not null. Step down if (currentEpoch, lastZxid) is above your own pair. With a quorum, call setCurrentEpoch.',
      ],
    },
    {
      id: '33.2',
      title: 'Synchronization',
      hints: [
        "A follower reports only its last zxid. If the leader's history contains that zxid, the two histories are identical up to it. If not, the follower has uncommitted transactions from its last epoch. Where do they start?",
        "Find the leader's last delivered transaction at or below the follower's zxid. If it is that zxid, send DIFF. Otherwise, send TRUNC. If the log does not reach back that far, send SNAP. Zab allows that TRUNC even across epochs. Apache's leader and lab 16 send SNAP there, in case the follower's log is damaged, and that passes too.",
        'On NEWLEADER, the follower may still be waiting for onDurable. Remember lastZxid, and once that is durable, call setCurrentEpoch and only then send the ACK. After truncate or installSnapshot, everything is durable, and no onDurable will come.',
      ],
    },
    {
      id: '33.3',
      title: 'Broadcast',
      hints: [
        'Keep the undelivered transactions in a queue, and for each server the highest zxid that it has made durable. The leader learns its own from onDurable.',
        'A follower can join while proposals are outstanding, and may even have logged them over an earlier connection. They count as delivered there, so its clients would see them before they commit.',
        'Synchronize a follower to the delivered history only, with TRUNC if it has more. Send it the outstanding proposals in the same handler, and include it in every broadcast from then on. Forget its ACKs in onDisconnect, because that TRUNC takes them back.',
        'Under load, there is always a newer transaction. Does any step of yours wait until everything is durable, acknowledged or committed? Compare with the zxid that the step is about, never with lastZxid.',
      ],
    },
  ],
});
