import { message, queue, type Scenario } from '../scenario.js';

const ELECTION = '15-fast-leader-election/fast-leader-election.ts';
const ROUND = '15-fast-leader-election/election-round.ts';
const MANAGER = '15-fast-leader-election/quorum-cnx-manager.ts';

const BROADCAST = {
  at: 'FastLeaderElection.lookForLeader',
  calls: 'FastLeaderElection.sendNotifications',
  thread: 'QuorumPeer',
  show: { round: 'logicalclock', vote: 'proposedLeader', zxid: 'proposedZxid' },
} as const;
const OUR_VOTE = { round: 'round.electionEpoch', vote: 'round.vote.leader', zxid: 'round.vote.zxid' };
const OUR_FIRST_BROADCAST = {
  file: ELECTION,
  at: 'FastLeaderElection.beginAttempt',
  calls: 'sendNotifications',
  show: OUR_VOTE,
};
const DECIDE = {
  at: 'FastLeaderElection.setPeerState',
  thread: 'QuorumPeer',
  show: { leader: 'proposedLeader' },
  when: { leader: '1' },
} as const;
const OUR_DECIDE = {
  file: ELECTION,
  at: 'FastLeaderElection.finishElection',
  show: { leader: 'winner.leader' },
  when: { leader: '1' },
};

export default {
  chapter: 15,
  title: 'The most recent history wins an election',
  setting:
    'All three servers are down, and `zoo2` went down first, so it missed the last writes. `zoo1` and `zoo2` start, and later `zoo3`.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    await stage.kill(2);
    const client = await stage.connect(1);
    await client.run('create /config red');
    for (const process of ['client', 1, 3]) await stage.kill(process);
    await stage.record();
    await stage.start(1);
    await stage.start(2);
    await stage.untilServing(1, 2);
    await stage.start(3);
    await stage.untilServing(3);
  },
  steps: [
    {
      on: 'zoo1',
      caption:
        '`zoo1` begins round 1 by voting for itself, with its last logged zxid to show how recent its history is.',
      apache: BROADCAST,
      ours: OUR_FIRST_BROADCAST,
    },
    {
      on: 'zoo2',
      caption: '`zoo2` votes for itself too, because it cannot know yet that its history is out of date.',
      apache: { ...BROADCAST, when: { vote: '2' }, waits: true },
      ours: OUR_FIRST_BROADCAST,
    },
    {
      on: 'zoo1',
      caption: 'A vote travels in a notification, and `zoo1` queues one for each voter, including itself.',
      apache: {
        at: 'FastLeaderElection.sendNotifications',
        thread: 'QuorumPeer',
        show: { vote: 'proposedLeader' },
        waits: true,
      },
      ours: { file: ELECTION, at: 'FastLeaderElection.sendNotifications', show: { vote: 'round.vote.leader' } },
      difference: 'Zoowalk counts its own vote directly, and notifies only the other voters.',
    },
    {
      on: 'zoo1',
      caption: 'A second thread encodes the notification for `zoo2`, so the election loop is free to receive votes.',
      apache: {
        at: 'WorkerSender.process',
        thread: 'WorkerSender',
        via: queue('sendqueue', 'QuorumPeer'),
        show: { to: 'm.sid', vote: 'm.leader', zxid: 'm.zxid' },
        when: { to: '2' },
      },
      ours: {
        file: '15-fast-leader-election/notification.ts',
        at: 'encodeNotification',
        show: { vote: 'vote.leader', zxid: 'vote.zxid' },
      },
      difference: 'Nothing in Zoowalk blocks, so encoding is a plain call.',
    },
    {
      on: 'zoo1',
      caption:
        "The queue for `zoo2` holds only one message, because a server's newer vote makes its older one useless.",
      apache: { at: 'QuorumCnxManager.toSend', thread: 'WorkerSender', show: { to: 'sid' }, when: { to: '2' } },
      ours: { file: MANAGER, at: 'QuorumCnxManager.send', show: { to: 'to' }, when: { to: '2' } },
    },
    {
      on: 'zoo1',
      caption: 'Once the two servers are connected, the thread for this peer writes the vote to the socket.',
      apache: {
        at: 'SendWorker.run',
        calls: 'SendWorker.send',
        thread: 'SendWorker',
        via: queue('queueSendMap', 'WorkerSender'),
        show: { to: 'sid', bytes: 'b.capacity' },
        when: { to: '2' },
      },
      ours: {
        file: '15-fast-leader-election/peer-link.ts',
        at: 'PeerLink.flush',
        calls: 'write',
        show: { to: 'this.connection.peer', bytes: 'this.lastSent.length - 4' },
        when: { to: '2' },
      },
      difference:
        'Zoowalk has the same one-message queue, but writes it whenever the socket has room, without a thread.',
    },
    {
      on: 'zoo2',
      caption:
        '`zoo2` reads the message, and knows its sender from the connection, since the vote itself does not name one.',
      apache: {
        at: 'RecvWorker.run',
        calls: 'QuorumCnxManager.addToRecvQueue',
        thread: 'RecvWorker',
        via: message('vote', 'zoo1', 'SendWorker'),
        show: { from: 'sid', bytes: 'length' },
        when: { from: '1' },
      },
      ours: {
        file: MANAGER,
        at: 'QuorumCnxManager.received',
        show: { from: 'connection.peer', bytes: 'message.length' },
        when: { from: '1' },
      },
    },
    {
      on: 'zoo2',
      caption: 'The decoded vote is queued for the election loop only because `zoo2` is still looking for a leader.',
      apache: {
        at: 'WorkerReceiver.run',
        calls: 'LinkedBlockingQueue.offer',
        thread: 'WorkerReceiver',
        via: queue('recvQueue', 'RecvWorker'),
        show: { from: 'n.sid', state: 'n.state', vote: 'n.leader', zxid: 'n.zxid' },
        when: { from: '1' },
      },
      ours: {
        file: ELECTION,
        at: 'FastLeaderElection.process',
        calls: 'onNotification',
        show: { from: 'sender', state: 'vote.state', vote: 'vote.leader', zxid: 'vote.zxid' },
        when: { from: '1' },
      },
      difference:
        "Apache's queue merges the messages of one thread per peer, while Zoowalk receives them all on its event loop.",
    },
    {
      on: 'zoo2',
      caption:
        'The epochs are equal, so the zxids decide: `zoo1` has the more recent history, and the higher ID of `zoo2` does not count.',
      apache: {
        at: 'FastLeaderElection.lookForLeader',
        calls: 'FastLeaderElection.totalOrderPredicate',
        thread: 'QuorumPeer',
        via: queue('recvqueue', 'WorkerReceiver'),
        show: {
          vote: 'n.leader',
          zxid: 'n.zxid',
          epoch: 'n.peerEpoch',
          'own vote': 'proposedLeader',
          'own zxid': 'proposedZxid',
          'own epoch': 'proposedEpoch',
        },
        when: { vote: '1', 'own vote': '2' },
      },
      ours: {
        file: ROUND,
        at: 'ElectionRound.onLookingNotification',
        show: {
          vote: 'received.leader',
          zxid: 'received.zxid',
          epoch: 'received.peerEpoch',
          'own vote': 'this.proposal.leader',
          'own zxid': 'this.proposal.zxid',
          'own epoch': 'this.proposal.peerEpoch',
        },
        when: { vote: '1', 'own vote': '2' },
      },
      difference: "Apache's loop blocks on a queue, while Zoowalk handles each vote as it arrives.",
    },
    {
      on: 'zoo2',
      caption: '`zoo2` adopts the better vote and announces it, which is how the best candidate spreads.',
      apache: { ...BROADCAST, when: { vote: '1' } },
      ours: {
        file: ELECTION,
        at: 'FastLeaderElection.countVote',
        calls: 'sendNotifications',
        show: OUR_VOTE,
        when: { vote: '1' },
      },
    },
    {
      on: 'zoo2',
      caption: 'Whenever it records a vote, the server counts again how many voters support its candidate.',
      apache: {
        at: 'FastLeaderElection.getVoteTracker',
        thread: 'QuorumPeer',
        show: { vote: 'vote.id' },
        when: { vote: '1' },
      },
      ours: {
        file: ROUND,
        at: 'ElectionRound.hasQuorum',
        show: { vote: 'vote.leader' },
        when: { vote: '1' },
      },
      difference:
        'Zoowalk counts its own new vote at once, while Apache has a quorum only when that vote has come back through its queues.',
    },
    {
      on: 'zoo2',
      caption:
        'Both running servers now vote for `zoo1`, which is a quorum, but `zoo2` waits 200 ms in case a better vote is on its way.',
      apache: {
        // The main loop polls too, but `n` is not in scope there.
        at: 'FastLeaderElection.lookForLeader',
        calls: 'LinkedBlockingQueue.poll',
        thread: 'QuorumPeer',
        show: { vote: 'n.leader', votes: 'recvset.size', 'wait in ms': 'finalizeWait' },
      },
      ours: {
        file: ROUND,
        at: 'ElectionRound.remainingWaitMs',
        calls: 'Math.max',
        show: { vote: 'vote.leader', votes: 'this.votes.size', 'wait in ms': 'FINALIZE_WAIT_MS' },
      },
      difference: 'Apache waits by polling its queue, and Zoowalk sets a timer.',
    },
    {
      on: 'zoo2',
      caption:
        'No better vote has come, so `zoo2` decides on its own to follow `zoo1`: no message announces the winner.',
      apache: DECIDE,
      ours: OUR_DECIDE,
      question: {
        text: '`zoo2` has nothing in its log. When it decides to follow `zoo1`, which zxid is in its own vote?',
        print: 'this.proposedZxid',
        answer:
          "That of `zoo1`: 4294967298 is `0x100000002`. A vote describes the candidate's history, not the voter's, so that every server compares the same numbers.",
      },
    },
    {
      on: 'zoo1',
      caption: '`zoo1` reaches the same result from the votes that it has received, and becomes the leader.',
      apache: { ...DECIDE, via: message('vote', 'zoo2', 'SendWorker'), waits: true },
      ours: OUR_DECIDE,
    },
    {
      on: 'zoo3',
      caption: '`zoo3` starts late and votes for itself, with the same history that elected `zoo1` and a higher ID.',
      apache: BROADCAST,
      ours: OUR_FIRST_BROADCAST,
    },
    {
      on: 'zoo1',
      caption:
        'A server that has left the election does not compare votes; it only replies with its state and its leader.',
      apache: {
        at: 'WorkerReceiver.run',
        calls: 'LinkedBlockingQueue.offer',
        thread: 'WorkerReceiver',
        via: message('vote', 'zoo3', 'SendWorker'),
        show: { to: 'notmsg.sid', state: 'notmsg.state', vote: 'notmsg.leader' },
        when: { to: '3', state: 'LEADING' },
      },
      ours: {
        file: ELECTION,
        at: 'FastLeaderElection.reply',
        calls: 'sendNotification',
        show: { to: 'sender', state: 'ownVote.state', vote: 'ownVote.leader' },
        when: { to: '3', state: 'leading' },
      },
    },
    {
      on: 'zoo3',
      caption: '`zoo3` accepts a leader only once a quorum names it and the leader itself replies that it is LEADING.',
      apache: {
        at: 'FastLeaderElection.receivedFollowingNotification',
        thread: 'QuorumPeer',
        via: message('vote', 'zoo1', 'SendWorker'),
        show: { from: 'n.sid', state: 'n.state', vote: 'n.leader' },
        when: { from: '1' },
      },
      ours: {
        file: ROUND,
        at: 'ElectionRound.onEstablishedNotification',
        show: { from: 'sender', state: 'received.state', vote: 'received.leader' },
        when: { from: '1' },
      },
    },
    {
      on: 'zoo3',
      caption: '`zoo3` follows `zoo1`: a server that returns does not disturb a working leader, however high its ID.',
      apache: DECIDE,
      ours: OUR_DECIDE,
    },
  ],
} satisfies Scenario;
