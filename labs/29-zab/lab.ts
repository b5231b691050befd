import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: "Zab's discovery phase",
  goal: 'Establish a new epoch that fences off all earlier leaders and loses no acknowledged write.',
  file: 'new-epoch.ts',
  effortMinutes: [60, 120],
  after: ['14'],
  points: 25,
  simulations: ['leader-failover', 'three-servers'],
  gaps: [
    {
      id: '29.1',
      title: 'The quorum barrier',
      hints: [
        "Do not count servers. The verifier's `containsQuorum` knows which sets are quorums, even with weights, groups or a pending reconfiguration.",
        'There are three states: no quorum yet, a quorum formed by this call, and a quorum formed earlier. Which one requires action?',
        'If `onQuorum` throws, the lines after it do not run. Which statements must come after it, so that no waiter is released?',
      ],
    },
    {
      id: '29.2',
      title: 'Choose the epoch',
      hints: [
        'Any server may have accepted an epoch that the leader has never seen. Track the highest in `maxAcceptedEpoch`.',
        "Choose the epoch in the barrier's `onQuorum`: at that moment a quorum has connected, and no waiter has been released yet.",
        'After `await this.learnerInfos.complete`, the epoch is fixed, even if more servers have connected since. Where is it stored, so that every caller gets the same value?',
        'In `onQuorum`, pass `maxAcceptedEpoch + 1n` to `epochs.setAccepted`. After the barrier, return `epochs.accepted`.',
      ],
    },
    {
      id: '29.3',
      title: 'Collect ACKEPOCHs',
      hints: [
        'Every committed transaction is on some server of every quorum. Once a quorum is known not to be ahead of the leader, what can the extra transactions of a latecomer be?',
        'First find the cases that need no comparison: an ACKEPOCH that does not count, and any that arrives after the quorum.',
        'Compare epochs first, and zxids only if the epochs are equal. A learner that is exactly as recent as the leader may follow.',
        'A rejected learner must not be counted. A learner whose `stateSummary` is null is not counted either, but it must still wait for the quorum.',
        'Add the other servers to `epochAcks`, with an `onQuorum` that calls `epochs.setCurrent`.',
      ],
    },
    {
      id: '29.4',
      title: "The leader's side",
      hints: [
        'Two of the methods above contain the logic. What remains is to send one packet and read one.',
        'The order is: `getEpochToPropose`, send, `readPacket`, check the type, `waitForEpochAck`. Each step must finish before the next starts.',
        "`encodePacket({ type, … })` builds a packet, `decodePacket(record, 'learner')` reads the reply, and `unexpectedPacket` makes the error for a wrong type.",
      ],
    },
    {
      id: '29.5',
      title: "The learner's side",
      hints: [
        "Compare the leader's epoch with this server's accepted epoch. Each of the three cases has a different outcome.",
        'The power may fail between any two lines. What would the leader assume, and what would this server remember?',
        '`setAccepted` changes `epochs.accepted`, so a comparison after it always finds the two equal.',
        "Accepting an epoch says nothing about this server's history. Its current epoch stays unchanged, and that is the one to report.",
        'Reject a lower epoch. Persist a higher one, and then reply with the current epoch. For an equal one, write nothing and reply with null.',
      ],
    },
  ],
});
