import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Observers',
  goal: 'Apply every committed transaction and serve clients from the result, without ever delaying a write.',
  file: 'observer.ts',
  effortMinutes: [45, 90],
  after: ['18'],
  points: 26,
  simulations: ['observer-read'],
  gaps: [
    {
      id: '19.1',
      title: 'Choose an observer master',
      hints: [
        'Start with an ensemble that has no `observerMasterPort`: there is one address, possibly with a delay.',
        'The followers are `verifier.votingMembers` without the leader. For each of their addresses, keep the host and replace the port. Pass the list through `shuffled`.',
        'The leader always comes last. Its `delayMs` is the random reconnect delay, drawn once for all its addresses. If `observerMasterPort` is set, add `syncLimitTicks`, converted to milliseconds.',
      ],
    },
    {
      id: '19.2',
      title: 'Apply an INFORM',
      hints: [
        'No quorum depends on this server. So should it apply a transaction before or after its own fsync?',
        '`pendingTxns.propose(txn)` returns whether the transaction is new, and throws if there is a gap. Follow it with `pendingTxns.commit(zxid)`, or the transaction stays pending.',
        'A server that does not wait for its disk can get arbitrarily far ahead of it. Count the unsynced bytes: add in `processInform`, subtract in `onLogged`.',
      ],
    },
    {
      id: '19.3',
      title: 'Dispatch packets',
      hints: [
        'Use a `switch` on `packet.type`. Only one type needs a reply.',
        "The leader tracks the expiry of all sessions, including those of an observer's clients. How does it learn that they are active?",
        'Ignore the packets that are meant for followers, but throw for those that are invalid in the broadcast phase.',
      ],
    },
  ],
});
