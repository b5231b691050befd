import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Leader-follower synchronization',
  goal: 'Synchronize a learner from any state with DIFF, TRUNC or SNAP, and acknowledge only what is durable.',
  file: 'synchronization.ts',
  effortMinutes: [90, 180],
  after: ['29'],
  points: 26,
  simulations: ['divergent-history', 'three-servers'],
  gaps: [
    {
      id: '16.1',
      title: 'Choose DIFF, TRUNC or SNAP',
      hints: [
        'Write down both histories as sequences of zxids, and mark the last one that they share. What does each side have after the mark?',
        "The first element that `historyFrom` returns is the mark, and the rest are the transactions that the learner is missing. Is the mark the learner's last zxid, or an earlier one?",
        'A zxid with counter 0 marks the start of an epoch and belongs to no transaction, so it cannot be in the list. Does such a learner have anything to truncate?',
        "Before you choose TRUNC, look at the first missing transaction. Is it in a different epoch than the learner's last zxid? Zab would still allow TRUNC, but this lab follows Apache's leader, which sends SNAP because that is right whatever the learner has.",
        "Equal zxids need no history. Otherwise: no history means SNAP; a mark at the learner's zxid, or a counter of 0, means DIFF; and the rest is TRUNC to the mark, unless the epochs rule it out.",
      ],
    },
    {
      id: '16.2',
      title: "The leader's side",
      hints: [
        '`planSync` decides what to send. Give it `database.historyFrom`, and take the last committed zxid from `database.tree`.',
        'Send a packet with `channel.send(encodePacket({ type, … }))`. A PROPOSAL carries a `txn`, and a COMMIT only its `zxid`; `quorum-packets.ts` lists all fields.',
        'A logged transaction is not in the tree until it is committed. Which zxid should a snapshot of the tree be labeled with, given that the learner skips everything up to that zxid?',
      ],
    },
    {
      id: '16.3',
      title: 'The common history',
      hints: [
        'Both sync targets are provided at the end of the file. What does each constructor need?',
        '`truncateTo` returns whether it succeeded.',
        'Leave the old data in place when a snapshot arrives: `SnapshotSyncTarget` replaces it once the snapshot is durable.',
      ],
    },
    {
      id: '16.4',
      title: 'The missing transactions',
      hints: [
        '`channel.readPacketsUntil(onPacket)` delivers one record after another, until `onPacket` returns true.',
        '`pendingTxns.propose` and `pendingTxns.commit` know which transactions this server already has. What does each method return for such a transaction?',
        "`decodePacket(record, 'leader')` returns the packet. PROPOSAL and INFORM have a `txn`, whose bytes `decodeTransaction` reads. COMMIT and INFORM each share their case with an ANDACTIVATE variant.",
      ],
    },
    {
      id: '16.5',
      title: 'NEWLEADER and durability',
      hints: [
        'NEWLEADER requires four steps: persist the transactions, persist the current epoch, send the ACK, and continue. Imagine a power loss after each step. What does the server have after a restart?',
        "What does the leader guarantee its clients once it has the ACK? What would the other servers conclude from the current epoch in this server's vote?",
        'A call that returns a promise has only started the work. `await` waits for it to finish.',
        'Call `epochs.prepareCurrent` before writing any transaction of the new epoch. Transactions after NEWLEADER go to the database, whichever target you used before.',
        'In order: `prepareCurrent`, `beginSync`, receive until NEWLEADER, `persist`, `setCurrent`, ACK. Then receive until UPTODATE into a new `LogSyncTarget`, persist that too, and ACK.',
      ],
    },
  ],
});
