import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A two-phase commit participant',
  goal: 'Commit or abort together with all other participants, even though any of them or the coordinator may crash at any moment.',
  file: 'participant.ts',
  effortMinutes: [45, 90],
  after: [],
  points: 25,
  simulations: ['atomic-commit'],
  gaps: [
    {
      id: '28.1',
      title: 'Handling the decision',
      hints: [
        'There are three steps: persist, apply and acknowledge. If the power fails between two of them, what do you know after the restart?',
        'Persisting takes time, and the same decision may arrive again in the meantime. Check the state again once the write is durable.',
        'A sender that repeats the decision has not received your acknowledgment. Send `done` again, even though there is nothing left to do.',
      ],
    },
    {
      id: '28.2',
      title: 'Waiting for the decision',
      hints: [
        '`this.deps.clock.schedule(DECISION_REQUEST_INTERVAL_MS, …)` fires once. To repeat, schedule it again.',
        'How long may the wait last? Giving up would be a unilateral decision, which a yes vote rules out.',
      ],
    },
    {
      id: '28.3',
      title: 'Voting',
      hints: [
        'A yes vote cannot be withdrawn. What happens if you crash after sending it but before it is on disk?',
        'An ASK or an ABORT may have arrived just before the PREPARE, so that its `abort` entry is not durable yet. What is the state once your own write completes?',
        'For an unknown transaction, ask the resource and persist a `promise` or an `abort`. Set the state only if it is still unknown afterward, and call `awaitDecision` if you promised. Then vote according to the state.',
      ],
    },
    {
      id: '28.4',
      title: 'Answering a decision request',
      hints: [
        'There are four cases: committed, aborted, in doubt and unknown.',
        'Suppose that both of you are in doubt. Do the two of you together know enough to decide?',
        'If the transaction is unknown, you have not voted yes, so it cannot have committed. But its PREPARE may still be on its way to you.',
        'For an unknown transaction, persist an `abort` and set the state before you reply.',
      ],
    },
    {
      id: '28.5',
      title: 'Recovering from a crash',
      hints: [
        'Replay `this.deps.recoveredEntries` from oldest to newest. The effects of applied transactions were only in memory.',
        'A promise can follow an abort in the log if the two were written concurrently. Which one takes precedence?',
        'At the end, some promises may have no decision. Those transactions are still in doubt, just as before the crash.',
      ],
    },
  ],
});
