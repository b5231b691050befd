import type { Scenario } from '../scenario.js';
import { FOLLOW_LEADER, receiveUpToDate } from './shared/recovery.js';

const PEER = '08-cluster-startup/quorum-peer.ts';
const STATE_MACHINE = '08-cluster-startup/peer-state-machine.ts';

export default {
  chapter: 8,
  title: 'A member starts, follows, and loses its leader',
  setting:
    '`zoo2` and `zoo3`, two of three servers, start with empty disks. Once they serve clients, `zoo3` is killed.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.record();
    await stage.start(2);
    await stage.start(3);
    await stage.untilServing(2, 3);
    await stage.kill(3);
  },
  steps: [
    {
      on: 'zoo2',
      caption: 'The server lines say who votes, and the `myid` file says which of those servers this one is.',
      apache: {
        at: 'QuorumPeerConfig.setupQuorumPeerConfig',
        calls: 'QuorumPeerConfig.checkValidity',
        thread: 'main',
        show: { voters: 'quorumVerifier.votingMembers.size' },
      },
      ours: {
        file: '08-cluster-startup/config/configuration.ts',
        at: 'readConfiguration',
        calls: 'readTlsConfig',
        show: { voters: 'list.quorum.votingMembers.size' },
      },
    },
    {
      on: 'zoo2',
      caption:
        'With more than one voter, the same entry point starts an ensemble member instead of a standalone server.',
      apache: {
        at: 'QuorumPeerMain.initializeAndRun',
        calls: 'QuorumPeerMain.runFromConfig',
        thread: 'main',
        show: { id: 'config.serverId' },
      },
      ours: {
        file: 'commands/server/server-command.node.ts',
        at: 'runServer',
        calls: 'createSecuredPeer',
        show: { id: 'configuration.myId' },
      },
    },
    {
      on: 'zoo2',
      caption: 'The client port is bound before any data is loaded, so a port conflict ends the startup early.',
      apache: { at: 'QuorumPeerMain.runFromConfig', calls: 'NIOServerCnxnFactory.configure', thread: 'main' },
      ours: { file: PEER, at: 'QuorumPeer.start', calls: 'cnxns.open' },
    },
    {
      on: 'zoo2',
      caption: 'The peer is configured, and like every new peer it is LOOKING.',
      apache: { at: 'QuorumPeer.start', thread: 'main', show: { id: 'myid', state: 'state' } },
      ours: { file: PEER, at: 'QuorumPeer.start', show: { id: 'this.id', state: 'this.state' } },
    },
    {
      on: 'zoo2',
      caption: 'The data is loaded before the election, because a vote depends on the last zxid and the current epoch.',
      apache: { at: 'QuorumPeer.loadDataBase', thread: 'main' },
      ours: { file: '32-storage/startup/open-database.ts', at: 'openDatabase' },
    },
    {
      on: 'zoo2',
      caption:
        'The client port starts to accept connections, but has no server behind it, so it refuses every session.',
      apache: { at: 'QuorumPeer.startServerCnxnFactory', thread: 'main', show: { server: 'cnxnFactory.zkServer' } },
      ours: { file: PEER, at: 'QuorumPeer.installNotServingServer' },
      difference:
        'Zoowalk installs a `NotServingServer`, so that the connection code needs no check for a missing server.',
    },
    {
      on: 'zoo2',
      caption: 'The initial vote is for this server itself, with the history that it has just loaded.',
      apache: {
        at: 'QuorumPeer.startLeaderElection',
        thread: 'main',
        show: { 'last zxid': 'zkDb.dataTree.lastProcessedZxid', epoch: 'currentEpoch' },
      },
      ours: {
        file: PEER,
        at: 'QuorumPeer.initialVoteZxid',
        show: { 'last zxid': 'this.database.lastAppendedZxid', epoch: 'this.epochs.current' },
      },
      difference: 'Zoowalk creates the vote only when an election begins, because nothing reads it earlier.',
    },
    {
      on: 'zoo2',
      caption:
        "The election's listener and workers start, and keep answering other peers whatever role this one takes.",
      apache: { at: 'QuorumPeer.createElectionAlgorithm', thread: 'main' },
      ours: { file: '08-cluster-startup/peer-election.ts', at: 'createFastLeaderElection' },
    },
    {
      on: 'zoo2',
      caption:
        "The main thread's work is done, and the `QuorumPeer` thread enters the loop that it runs until shutdown.",
      apache: { at: 'QuorumPeer.run', calls: 'MBeanRegistry.register', thread: 'QuorumPeer', show: { state: 'state' } },
      ours: { file: STATE_MACHINE, at: 'PeerStateMachine.runLoop', show: { state: 'this.state' } },
      difference: "Zoowalk's loop is an async function, which awaits where Apache's thread blocks.",
    },
    {
      on: 'zoo2',
      caption: 'In the LOOKING state, the loop calls the election, which blocks until a quorum agrees on a leader.',
      apache: { at: 'FastLeaderElection.lookForLeader', thread: 'QuorumPeer', show: { state: 'self.state' } },
      ours: { file: STATE_MACHINE, at: 'PeerStateMachine.lookForLeader', show: { state: 'this.state' } },
    },
    {
      on: 'zoo2',
      caption: 'Both histories are empty, so the higher ID wins, and this server changes its state to FOLLOWING.',
      apache: { at: 'FastLeaderElection.setPeerState', thread: 'QuorumPeer', show: { leader: 'proposedLeader' } },
      ours: { file: STATE_MACHINE, at: 'PeerStateMachine.elected', show: { leader: 'vote.leader' } },
    },
    {
      on: 'zoo3',
      caption: 'The winner runs the same loop, and stays in this one call for as long as it leads.',
      apache: { at: 'Leader.lead', thread: 'QuorumPeer', show: { id: 'self.myid' }, waits: true },
      ours: { file: '17-leader/leader.ts', at: 'Leader.run', show: { id: 'this.member.id' } },
    },
    {
      on: 'zoo2',
      caption: "The follower connects to the leader's quorum port, and still serves no clients.",
      ...FOLLOW_LEADER,
    },
    {
      on: 'zoo2',
      caption: 'Only now that it is synchronized with the leader does the follower attach a server to its client port.',
      ...receiveUpToDate('zoo3'),
    },
    {
      on: 'zoo2',
      caption: "The leader's connection has closed and the role has ended, so the peer is about to return to LOOKING.",
      apache: { at: 'QuorumPeer.updateServerState', thread: 'QuorumPeer', show: { state: 'state' } },
      ours: { file: STATE_MACHINE, at: 'PeerStateMachine.runLoop', calls: 'backoffMs', show: { state: 'vote.state' } },
      difference:
        'Zoowalk resets the state in `runRole`, and then backs off if the role was short, so that a fault cannot spin the loop.',
      question: {
        text: 'The leader is dead, but the follower still has the whole tree in memory. Which server is behind its client port now, to answer reads?',
        print: 'this.cnxnFactory.zkServer',
        answer:
          "None. The follower has detached its server and closed its clients' connections, because without a leader it cannot know how stale its tree is. By default, a server in an election answers no reads.",
      },
    },
    {
      on: 'zoo2',
      caption: 'The loop starts the next election, because a failover takes the same path as a startup.',
      apache: {
        at: 'FastLeaderElection.lookForLeader',
        calls: 'FastLeaderElection.sendNotifications',
        thread: 'QuorumPeer',
        show: { round: 'logicalclock', 'vote for': 'proposedLeader' },
        when: { round: '2' },
      },
      ours: {
        file: '15-fast-leader-election/fast-leader-election.ts',
        at: 'FastLeaderElection.beginAttempt',
        calls: 'sendNotifications',
        show: { round: 'round.electionEpoch', 'vote for': 'round.vote.leader' },
        when: { round: '2' },
      },
    },
  ],
} satisfies Scenario;
