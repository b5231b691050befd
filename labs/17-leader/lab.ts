import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: "The leader's proposals",
  goal: 'Replicate each write to a quorum, commit in order, and confirm that this server is still the leader before completing a sync.',
  file: 'proposals.ts',
  effortMinutes: [60, 120],
  after: ['14'],
  points: 33,
  simulations: ['pipelined-writes', 'three-servers'],
  gaps: [
    {
      id: '17.1',
      title: 'Propose',
      hints: [
        'First check that the zxid fits in this epoch. Then update two fields, send the proposal, and log it. Which zxid should the next PING carry?',
        'A zxid equal to `maxZxid` is still valid. Add the proposal to `outstanding`, where `processAck` will look for it.',
        "Build the packet with `encodePacket({ type: PacketType.proposal, txn })`. Call `sink.log` last, so that the followers do not wait for the leader's disk.",
      ],
    },
    {
      id: '17.2',
      title: 'Count ACKs',
      hints: [
        'Each server logs in order. What does its ACK of transaction 7 say about transaction 5?',
        'One zxid per server is enough: the highest that it has acknowledged. A late ACK must not replace it.',
        'Collect the IDs of the servers that have acknowledged at least this zxid, and ask `leader.verifier.containsQuorum`. Do not count or filter them yourself: with weights, groups or a pending reconfiguration, a majority is the wrong test.',
      ],
    },
    {
      id: '17.3',
      title: 'Commit',
      hints: [
        'One ACK can complete the quorum of several proposals. It can also be for a proposal that must wait for an earlier one.',
        'Use a loop: if a quorum has acknowledged the oldest outstanding proposal, commit it and check the next one. Do not stop at the zxid of the ACK: applying a reconfiguration can give later proposals their quorum.',
        'For each one: update `lastCommittedZxid`, send COMMIT to the followers and INFORM to the observers, and `apply`. Call `releasePendingSyncs` before the first commit and after each.',
        '`sink.apply` can add proposals and syncs. Read `outstanding` again after each commit, instead of working on a copy.',
      ],
    },
    {
      id: '17.4',
      title: 'Followers join and leave',
      hints: [
        'A follower that joins now will receive a COMMIT for every outstanding proposal. What does it need first?',
        'A follower that disconnects may return with an empty disk, or be told to truncate its log. Can you still count its ACKs?',
        'Send a PROPOSAL for each outstanding transaction, oldest first. On a disconnect, delete the entry in `ackedZxids`.',
      ],
    },
    {
      id: '17.5',
      title: 'The read barrier',
      hints: [
        'Two conditions must hold, and they can become true in either order: the proposals that were outstanding are committed, and a quorum still follows this leader.',
        'A pending sync records the last proposed zxid and its own heartbeat ID. Replies to earlier heartbeats may have been sent before the sync arrived.',
        'Two kinds of packets get a reply: PINGs and PROPOSALs. Which of them can the leader only have sent after the sync arrived?',
        'Start with a set that contains this server. Add the servers that replied to this heartbeat or a later one, and those that acknowledged a proposal made after the sync. Is that set a quorum?',
        "A transaction's zxid has the epoch in its upper half, so it is far larger than any heartbeat ID. `epochOf` tells them apart.",
        'Call `releasePendingSyncs` after recording a heartbeat reply, and at the end of `readBarrier`, because the leader may be a quorum by itself.',
      ],
    },
  ],
});
