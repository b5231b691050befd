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
    {
      title: 'Replicate a write',
      page: '01-replicate-a-write.mdx',
      minutes: 75,
      hints: [
        'Start with the follower, which only reacts: one branch for each message type. The leader needs the set of followers that get the broadcast, the set that has acknowledged NEWLEADER, and the ACKs of each undelivered zxid.',
        'An ACK whose zxid is `epochZxid(epoch)` answers NEWLEADER. Any other answers a PROPOSAL. A follower that acknowledges NEWLEADER after the leader has begun to serve still needs its UPTODATE.',
        'Keep a `Map<Zxid, Set<ServerId>>`, which remembers the order of insertion. After each ACK, go through it from the oldest: while `host.isQuorum(ids)`, remove the entry, call `host.deliver`, and send COMMIT to every follower. Ignore an ACK for a zxid that is no longer in the map.',
      ],
    },
    {
      title: 'Power loss',
      page: '02-power-loss.mdx',
      minutes: 30,
      hints: [
        'Two servers have vouched for the write in the run. When did each have it on disk?',
        'The follower remembers each appended zxid, and acknowledges it in `onDurable`. One call can cover several, and each needs its own ACK. The leader starts a proposal with no ACKs, and adds its own in `onDurable`.',
        "The leader's `onDurable` covers every outstanding zxid up to and including the one that it names. Its own vote may be the last that a quorum needs, so try to commit there too.",
      ],
    },
    {
      title: 'A follower was away',
      page: '03-a-follower-was-away.mdx',
      minutes: 75,
      hints: [
        "ACKEPOCH tells the leader where the follower's history ends. Which transactions of `storage.log` come after that, and which of those has the leader delivered?",
        "Keep the last delivered zxid, which starts as `storage.lastZxid`. Send a PROPOSAL for everything after the follower's zxid, and a COMMIT only up to the delivered one. After a SNAP, the follower is at the delivered zxid.",
        "The follower's first ACK must be that of NEWLEADER, so hold the others until then, and send them right after it. The leader stops broadcasting to a follower in `onDisconnect`.",
      ],
    },
    {
      title: 'A follower is ahead',
      page: '04-a-follower-is-ahead.mdx',
      minutes: 45,
      hints: [
        "The follower's last zxid is one that the leader has not delivered. Up to which transaction do the two agree?",
        "Find the last delivered transaction in `storage.log` at or below the follower's zxid, or else take `storage.snapshotZxid`. If that is the follower's own zxid, send DIFF, and otherwise TRUNC. Continue with the proposals after it.",
      ],
    },
    {
      title: 'Rival leaders',
      page: '05-rival-leaders.mdx',
      minutes: 75,
      hints: [
        'The leader has to wait twice, each time for a quorum that includes itself: for FOLLOWERINFO before it chooses the epoch, and for ACKEPOCH before it calls `setCurrentEpoch`. Who is waiting for an answer meanwhile?',
        'On LEADERINFO, the follower compares the epoch with its accepted one. If it is lower, step down. If it is equal, send ACKEPOCH with a `currentEpoch` of null. If it is higher, accept it first.',
        'Keep two collections: the servers whose promise counts, and the servers that wait for synchronization. A null ACKEPOCH goes only into the second. A server that arrives after a wait is over is answered at once.',
      ],
    },
    {
      title: 'A stale leader',
      page: '06-a-stale-leader.mdx',
      minutes: 20,
      hints: [
        'The ACKEPOCH in the run tells the leader all that it needs. What does it do with the two values?',
        'Before you count a promise, compare its `currentEpoch` with `storage.currentEpoch`, and on a tie the last zxids. If the follower is ahead, call `host.stepDown` and return.',
      ],
    },
    {
      title: 'Power loss during recovery',
      page: '07-power-loss-during-recovery.mdx',
      minutes: 40,
      hints: [
        "What does the follower's current epoch claim in the next election, and what is on its disk?",
        'On NEWLEADER, only remember it. Call `setCurrentEpoch` and send the ACK once the history is durable, which may be at once or in a later `onDurable`. After `truncate` or `installSnapshot`, everything is durable, and no `onDurable` will come.',
      ],
    },
    {
      title: 'Reconnects',
      page: '08-reconnects.mdx',
      minutes: 45,
      hints: [
        'List everything that your leader remembers about a follower. Which of it is still true after that follower has reconnected and obeyed a TRUNC?',
        'In `onDisconnect`, remove the follower from the ACKs of every undelivered proposal, and from every set of followers that wait for a message or get the broadcast.',
      ],
    },
    {
      title: 'Sustained load',
      page: '09-sustained-load.mdx',
      minutes: 30,
      hints: [
        'Look for a condition that is true only while nothing is pending, such as a comparison with `storage.lastZxid` or an empty map.',
        'Remember `storage.lastZxid` when NEWLEADER arrives, and wait until the durable zxid has reached that one. Likewise, commit each proposal as soon as it has its quorum.',
      ],
    },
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
