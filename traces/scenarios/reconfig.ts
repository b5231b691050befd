import { message, queue, type Scenario } from '../scenario.js';
import { ourRecordAck, ourSendAck, sendAck } from './shared/broadcast.js';

const RECONFIG = { op: 'reconfig' };
/** The session comes first. */
const THE_CHANGE = { zxid: '0x100000002' };
const OUR_MEMBERSHIP = '25-production-ensemble/membership.ts';
const OUR_COORDINATOR = '17-leader/reconfig/reconfig-coordinator.ts';
const OUR_LEARNER = '18-follower/extensions/learner-reconfig.ts';

const SEND_ACK = { ...sendAck(THE_CHANGE), via: queue('queuedRequests', 'QuorumPeer') };
const NEXT_ROLE = {
  at: 'QuorumPeer.updateServerState',
  thread: 'QuorumPeer',
  show: { reconfigFlag: 'reconfigFlag', 'next leader': 'currentVote.id' },
} as const;
const OUR_NEXT_ROLE = {
  file: OUR_LEARNER,
  at: 'LearnerReconfig.checkConfiguration',
  calls: 'ChannelError',
  show: { 'next leader': 'nextLeaderId' },
};

export default {
  chapter: 25,
  title: 'The leader removes itself',
  setting: '`zoo3` leads, and `zoo1` and `zoo2` follow. A client of `zoo3` runs `reconfig -remove 3`.',
  ensemble: { voters: [1, 2, 3] },
  config: { reconfigEnabled: 'true' },
  properties: { 'zookeeper.skipACL': 'yes' },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(3);
    await stage.record();
    client.send('reconfig -remove 3');
  },
  steps: [
    {
      on: 'client',
      caption: 'The client names only the change, and version -1 applies it to whichever configuration is current.',
      apache: {
        at: 'ZooKeeperAdmin.reconfigure',
        thread: 'main',
        show: { leaving: 'leavingServers', version: 'fromConfig' },
      },
      ours: {
        file: '10-client-cnxn/zookeeper.ts',
        at: 'ZooKeeper.reconfigure',
        show: { leaving: 'change.leaving', version: 'change.version ?? -1' },
      },
    },
    {
      on: 'zoo3',
      caption: 'A reconfiguration arrives as an ordinary request, and is ordered among the other writes.',
      isDetail: true,
      apache: {
        at: 'ZooKeeperServer.processPacket',
        calls: 'ZooKeeperServer.submitRequest',
        thread: 'NIO worker',
        via: message('request', 'client', 'SendThread'),
        show: { op: 'h.type' },
        when: RECONFIG,
      },
      ours: {
        file: '07-standalone-startup/zookeeper-server.ts',
        at: 'ZooKeeperServer.submit',
        show: { op: 'opcode' },
        when: RECONFIG,
      },
    },
    {
      on: 'zoo3',
      caption: "The leader builds the new configuration, whose version is this transaction's zxid.",
      apache: {
        at: 'PrepRequestProcessor.pRequest2Txn',
        thread: 'prep',
        via: queue('submittedRequests', 'throttler'),
        show: { zxid: 'zxid' },
        when: THE_CHANGE,
      },
      ours: { file: OUR_COORDINATOR, at: 'ReconfigCoordinator.prepare', show: { zxid: 'zxid' }, when: THE_CHANGE },
      difference:
        'Zoowalk has no prep thread, but has held the request back while it tested that it can write its files.',
    },
    {
      on: 'zoo3',
      caption: 'A quorum of the new configuration must be connected already, or this change would block all writes.',
      apache: { at: 'Leader.isQuorumSynced', thread: 'prep', show: { 'new voters': 'qv.votingMembers.size' } },
      ours: {
        file: OUR_MEMBERSHIP,
        at: 'Membership.validateReconfig',
        calls: 'containsQuorum',
        show: { 'new voters': 'configuration.votingMembers.size' },
      },
    },
    {
      on: 'zoo3',
      caption: 'From this proposal until its commit, every write needs a quorum of both configurations.',
      apache: {
        at: 'Leader.propose',
        calls: 'Leader.sendPacket',
        thread: 'prep',
        show: {
          'old voters': 'self.quorumVerifier.votingMembers.size',
          'new voters': 'self.lastSeenQuorumVerifier.votingMembers.size',
        },
      },
      ours: {
        file: OUR_MEMBERSHIP,
        at: 'Membership.propose',
        show: { 'old voters': 'this.current.votingMembers.size', 'new voters': 'configuration.votingMembers.size' },
      },
    },
    {
      on: 'zoo1',
      caption:
        'The follower writes the proposed configuration to its `.next` file first, so a restart cannot forget it.',
      apache: {
        at: 'Follower.processPacket',
        calls: 'QuorumPeer.setLastSeenQuorumVerifier',
        thread: 'QuorumPeer',
        via: message('PROPOSAL', 'zoo3', 'Sender'),
        show: { zxid: 'qp.zxid', 'new voters': 'qv.votingMembers.size' },
      },
      ours: {
        file: OUR_LEARNER,
        at: 'LearnerReconfig.onProposal',
        calls: 'membership.propose',
        show: { zxid: 'txn.zxid', 'new voters': 'configuration.votingMembers.size' },
        when: THE_CHANGE,
      },
    },
    {
      on: 'zoo3',
      caption: "The leader's own ACK counts only in the old configuration, since it is not in the new one.",
      apache: {
        at: 'Leader.processAck',
        thread: 'sync',
        via: queue('queuedRequests', 'prep'),
        show: { from: 'sid', zxid: 'zxid' },
        when: THE_CHANGE,
        waits: true,
      },
      ours: ourRecordAck('3', THE_CHANGE),
      difference: 'Zoowalk has no sync thread, and continues on its event loop once the fsync is done.',
    },
    {
      on: 'zoo1',
      caption:
        "The first follower acknowledges the change, and together with the leader's ACK that would normally be enough.",
      apache: SEND_ACK,
      ours: ourSendAck(THE_CHANGE),
      difference: 'As on the leader, Zoowalk needs no sync thread.',
    },
    {
      on: 'zoo3',
      caption: '`zoo1` and `zoo3` are a quorum of the old three voters, but not of the new two, so nothing commits.',
      apache: {
        at: 'SyncedLearnerTracker.hasAllQuorums',
        thread: 'LearnerHandler',
        via: message('ACK', 'zoo1', 'sync'),
        show: { configurations: 'qvAcksetPairs.size' },
        when: { configurations: '2' },
      },
      ours: {
        file: OUR_MEMBERSHIP,
        at: 'Membership.containsQuorum',
        show: { configurations: 'this.next === null ? 1 : 2' },
        when: { configurations: '2' },
      },
    },
    {
      on: 'zoo2',
      caption: 'The second follower acknowledges the change, which completes the joint quorum.',
      apache: SEND_ACK,
      ours: ourSendAck(THE_CHANGE),
      difference: 'The tracer holds this thread back to show the wait; in Zoowalk the three ACKs arrive in any order.',
    },
    {
      on: 'zoo3',
      caption: 'The leader is leaving, so it picks a successor among the new voters that have acknowledged the change.',
      apache: {
        at: 'Leader.getDesignatedLeader',
        thread: 'LearnerHandler',
        via: message('ACK', 'zoo2', 'sync'),
        show: { zxid: 'zxid' },
      },
      ours: { file: OUR_MEMBERSHIP, at: 'Membership.designatedLeader', show: { zxid: 'this.next.version' } },
    },
    {
      on: 'zoo3',
      caption: 'The leader has activated the configuration, and its last commit tells the followers who leads next.',
      apache: {
        at: 'Leader.tryToCommit',
        calls: 'Leader.commitAndActivate',
        thread: 'LearnerHandler',
        show: { zxid: 'zxid', 'next leader': 'designatedLeader' },
      },
      ours: {
        file: OUR_COORDINATOR,
        at: 'ReconfigCoordinator.onCommit',
        calls: 'activate',
        show: { zxid: 'zxid', 'next leader': 'leaderId' },
      },
      difference:
        'Between equally up-to-date followers, Apache takes the first in a hash set, and Zoowalk the highest ID.',
      question: {
        text: '`zoo1` and `zoo2` have acknowledged exactly the same proposals. Which of them does the leader name as its successor?',
        print: 'designatedLeader',
        answer:
          '1, although an election would choose `zoo2` for its higher ID. `getDesignatedLeader` has no rule for a tie, and takes the first element of a `HashSet`. Either is safe, because both have every committed transaction.',
      },
    },
    {
      on: 'zoo1',
      caption:
        'The follower makes the new configuration its committed one, and leaves its loop because the leader has changed.',
      apache: {
        at: 'QuorumPeer.processReconfig',
        thread: 'QuorumPeer',
        via: message('COMMITANDACTIVATE', 'zoo3', 'Sender'),
        show: { zxid: 'zxid', voters: 'qv.votingMembers.size' },
        when: THE_CHANGE,
      },
      ours: {
        file: OUR_MEMBERSHIP,
        at: 'Membership.activate',
        show: { zxid: 'configuration.version', voters: 'configuration.votingMembers.size' },
        when: THE_CHANGE,
      },
    },
    {
      on: 'zoo1',
      caption: 'A role normally ends in LOOKING, but `zoo1` has been named, so it goes directly to LEADING.',
      apache: NEXT_ROLE,
      ours: OUR_NEXT_ROLE,
      difference: 'Zoowalk has named `zoo2`, so there the two servers take the opposite roles.',
    },
    {
      on: 'zoo2',
      caption: '`zoo2` goes directly to following `zoo1`: the ensemble has changed its leader without an election.',
      apache: { ...NEXT_ROLE, via: message('COMMITANDACTIVATE', 'zoo3', 'Sender'), waits: true },
      ours: OUR_NEXT_ROLE,
      difference: 'In Zoowalk, `zoo2` is the named successor, and goes directly to leading.',
    },
  ],
} satisfies Scenario;
