import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Readers without a vote',
  goal: 'Let a server hear of every transaction, serve its clients with them, and never keep anybody waiting.',
  file: 'observer.ts',
  effortMinutes: [45, 90],
  after: ['18'],
  points: 24,
  gaps: [
    {
      id: '19.1',
      title: 'Where to hear it',
      hints: [
        'Begin with an ensemble without `observerMasterPort`: there is one place to go to, and perhaps a time to wait before.',
        'The followers are those who vote (`verifier.votingMembers`), without the leader. Of each of their addresses the host stays, and the port is another one.',
        'The leader is always the last of the list. What keeps an observer away from it for a while is its `delayMs`: `syncLimitTicks` in milliseconds, if there are followers to try, and a random time besides.',
      ],
    },
    {
      id: '19.2',
      title: 'What is committed',
      hints: [
        'Nobody is asked, and nobody waits. So when does a transaction take effect: before or after it is on the disk of this server?',
        '`pendingTxns.propose(txn)` says whether this server lacks the transaction, and throws when one before it is missing. After it comes `pendingTxns.commit(zxid)`, or the next one would have to wait.',
        'Who does not wait for its disk can get ahead of it without end. Count the bytes that are on their way there: more in `processInform`, fewer in `onLogged`.',
      ],
    },
    {
      id: '19.3',
      title: 'What is heard, and what is answered',
      hints: [
        'A `switch` over `packet.type`. Only one type of packet is answered at all.',
        'The leader counts the time of all sessions, also of those whose clients speak to an observer. How does it hear of them?',
        'A packet that means nothing to an observer is not the same as one that nobody knows.',
      ],
    },
  ],
});
