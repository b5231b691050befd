import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Leader and follower synchronise',
  goal: 'Bring a server up to date by the shortest way, whatever has happened to it, and never let it promise what its disk does not have.',
  file: 'synchronization.ts',
  effortMinutes: [90, 180],
  after: ['29'],
  points: 21,
  gaps: [
    {
      id: '16.1',
      title: 'What a learner lacks',
      hints: [
        'Draw both histories as two lines of numbers, and mark the last one that both have. What does the learner have behind that mark, and what does the leader have?',
        'The first of the list that `historyFrom` gives is the mark; what comes after it is missing. Is the mark the learner’s last one, or one before it?',
        'A learner’s last one that ends with a counter of 0 is no transaction, so it can’t be in the list. What does this learner have too much?',
        'If the learner has to go back, look at the second of the list. Is it of another epoch than the learner’s last one?',
      ],
    },
    {
      id: '16.2',
      title: 'The leader sends it',
      hints: [
        '`planSync` says what to send. `database.historyFrom` is what it asks, and what is committed here is in `database.tree`.',
        'Send a packet with `channel.send(encodePacket({ type, … }))`. A PROPOSAL carries a `txn`, and a COMMIT only its `zxid`; `quorum-packets.ts` lists all fields.',
        'A transaction that is logged may not be committed yet, and then it is not in the tree either. After which one should a learner go on that gets the tree?',
      ],
    },
    {
      id: '16.3',
      title: 'What the learner keeps',
      hints: [
        'Both kinds of history are written already, at the end of the file. What does each of them need?',
        '`truncateTo` says whether it could be done.',
        'The old data stay where they are when a tree comes: `SnapshotSyncTarget` replaces them when it is durable.',
      ],
    },
    {
      id: '16.4',
      title: 'What the leader commits',
      hints: [
        '`channel.readPacketsUntil(onPacket)` delivers one record after another, until `onPacket` returns true.',
        '`pendingTxns.propose` and `pendingTxns.commit` know what this server has already. What do they return then?',
        "`decodePacket(record, 'leader')` returns the packet. PROPOSAL and INFORM have a `txn`, whose bytes `decodeTransaction` reads.",
      ],
    },
    {
      id: '16.5',
      title: 'It is on the disk',
      hints: [
        'There are four things to do at NEWLEADER: the transactions to the disk, the current epoch, the ACK, and going on. Cut the power between each two of them, and ask the server what it knows.',
        'What would the leader tell its clients after the ACK? What would the others believe of this server’s vote, by its current epoch?',
        'A call that returns a promise has only begun. `await` waits until it is done.',
        '`epochs.prepareCurrent` comes before anything of the new epoch is written. And what comes after NEWLEADER belongs to the database, whatever the history was before.',
      ],
    },
  ],
});
