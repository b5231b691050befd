import { message, queue, type Scenario } from '../scenario.js';
import { ourRecordAck, ourSendAck, sendAck } from './shared/broadcast.js';

const SET_DATA = { op: 'setData' };
/** The session and the `create` come first. */
const THE_WRITE = { zxid: '0x100000003' };
const PROPOSAL = { packet: 'PROPOSAL', ...THE_WRITE };
const OUR_REQUEST = { op: 'request.operation.opcode', xid: 'request.xid' };

const RECEIVE_PROPOSAL = {
  at: 'Follower.processPacket',
  thread: 'QuorumPeer',
  via: message('PROPOSAL', 'zoo3', 'Sender'),
  show: { packet: 'qp.type', zxid: 'qp.zxid' },
  when: PROPOSAL,
} as const;
const OUR_RECEIVE_PROPOSAL = {
  file: '18-follower/follower.ts',
  at: 'Follower.processPacket',
  show: { packet: 'record.type', zxid: 'record.zxid' },
  when: PROPOSAL,
};
const SEND_ACK = { ...sendAck(THE_WRITE), via: queue('queuedRequests', 'QuorumPeer') };

export default {
  chapter: 17,
  title: 'One write through three servers',
  setting: '`zoo3` leads, and `zoo1` and `zoo2` follow. A client of `zoo1` runs `set /config blue`.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /config red');
    await stage.record();
    await client.run('set /config blue');
  },
  steps: [
    {
      on: 'zoo1',
      caption: "The follower has read the client's request, which has an xid but no zxid yet.",
      apache: {
        at: 'ZooKeeperServer.processPacket',
        thread: 'NIO worker',
        show: { op: 'h.type', xid: 'h.xid', session: 'cnxn.sessionId' },
        when: SET_DATA,
      },
      ours: {
        file: '07-standalone-startup/zookeeper-server.ts',
        at: 'ZooKeeperServer.submit',
        show: { op: 'opcode', xid: 'xid', session: 'session.id' },
        when: SET_DATA,
      },
    },
    {
      on: 'zoo1',
      caption: 'The throttler admits the request to the chain of request processors.',
      isDetail: true,
      apache: {
        at: 'ZooKeeperServer.submitRequestNow',
        thread: 'throttler',
        via: queue('submittedRequests', 'NIO worker'),
        show: { op: 'si.type', xid: 'si.cxid' },
        when: SET_DATA,
      },
      ours: {
        file: '07-standalone-startup/zookeeper-server.ts',
        at: 'ZooKeeperServer.submitRequestNow',
        show: OUR_REQUEST,
        when: SET_DATA,
      },
      difference: 'Zoowalk queues a request only when the server is at its limit, so here this is a plain call.',
    },
    {
      on: 'zoo1',
      caption: 'Only the leader may order writes, so the follower forwards this one.',
      apache: {
        at: 'FollowerRequestProcessor.run',
        calls: 'Learner.request',
        thread: 'FollowerRequestProcessor',
        via: queue('queuedRequests', 'throttler'),
        show: { op: 'request.type', xid: 'request.cxid' },
        when: SET_DATA,
      },
      ours: {
        file: '18-follower/learner-request-chain.ts',
        at: 'LearnerRequestChain.submit',
        show: OUR_REQUEST,
        when: SET_DATA,
      },
      difference:
        'Apache forwards on a thread of its own because writing to a socket can block, which it never does in Zoowalk.',
    },
    {
      on: 'zoo3',
      caption:
        "The leader's handler for `zoo1` puts the write in the same queue as the writes of the leader's own clients.",
      apache: {
        at: 'LearnerHandler.run',
        calls: 'Leader.submitLearnerRequest',
        thread: 'LearnerHandler',
        via: message('REQUEST', 'zoo1', 'FollowerRequestProcessor'),
        show: { packet: 'qp.type', learner: 'sid' },
      },
      ours: {
        file: '17-leader/leader-broadcast.ts',
        at: 'LeaderBroadcast.processPacket',
        show: { packet: 'packet.type', learner: 'learner.id' },
        when: { packet: 'REQUEST' },
      },
    },
    {
      on: 'zoo3',
      caption: 'One thread validates every write and gives it the next zxid, which fixes the order of all writes.',
      apache: {
        at: 'PrepRequestProcessor.pRequest',
        thread: 'prep',
        via: queue('submittedRequests', 'LearnerHandler'),
        show: { op: 'request.type', xid: 'request.cxid' },
        when: SET_DATA,
      },
      ours: {
        file: '12-request-processors/prep-request-processor.ts',
        at: 'PrepRequestProcessor.process',
        show: OUR_REQUEST,
        when: SET_DATA,
      },
      difference:
        'Apache needs a queue to put the requests of many threads in one order, while Zoowalk receives them all on one thread.',
    },
    {
      on: 'zoo3',
      caption: 'The request is now a transaction, which goes to the followers and the local log in parallel.',
      apache: {
        at: 'ProposalRequestProcessor.processRequest',
        thread: 'prep',
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/leader-zookeeper-server.ts',
        at: 'LeaderZooKeeperServer.propose',
        show: { zxid: 'request.txn.header.zxid' },
        when: THE_WRITE,
      },
      difference:
        'Apache also hands it to the commit processor, which holds it until the commit; Zoowalk has no such stage.',
    },
    {
      on: 'zoo3',
      caption:
        'The leader queues the proposal for every follower, and keeps it as outstanding until a quorum has logged it.',
      apache: {
        at: 'Leader.propose',
        calls: 'Leader.sendPacket',
        thread: 'prep',
        show: { zxid: 'lastProposed', 'committed zxid': 'lastCommitted' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/proposals.ts',
        at: 'Proposals.propose',
        show: { zxid: 'proposal.zxid', 'committed zxid': 'this.lastCommittedZxid' },
        when: THE_WRITE,
      },
    },
    {
      on: 'zoo3',
      caption: 'Each follower has its own sender thread, so a slow follower cannot hold up the others.',
      apache: {
        at: 'LearnerHandler.sendPackets',
        calls: 'BinaryOutputArchive.writeRecord',
        thread: 'Sender',
        via: queue('queuedPackets', 'prep'),
        show: { packet: 'p.type', zxid: 'p.zxid', learner: 'sid' },
        when: { ...PROPOSAL, learner: '1' },
      },
      ours: {
        file: '17-leader/learner-registry.ts',
        at: 'LearnerRegistry.sendToFollowers',
        show: { packet: 'packet.readInt32BE(0)', zxid: 'packet.readBigInt64BE(4)' },
        when: PROPOSAL,
      },
      difference: "Zoowalk's sockets do not block, so it hands the packet to each follower's connection directly.",
    },
    {
      on: 'zoo1',
      caption: 'The follower receives the proposal and queues it for its log, but does not apply it yet.',
      apache: RECEIVE_PROPOSAL,
      ours: OUR_RECEIVE_PROPOSAL,
    },
    {
      on: 'zoo2',
      caption: 'The other follower does the same, although it has never heard from this client.',
      apache: { ...RECEIVE_PROPOSAL, waits: true },
      ours: OUR_RECEIVE_PROPOSAL,
    },
    {
      on: 'zoo3',
      caption: "The transaction is durable in the leader's own log, so the leader acknowledges it like any follower.",
      apache: {
        at: 'AckRequestProcessor.processRequest',
        thread: 'sync',
        via: queue('queuedRequests', 'prep'),
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
        waits: true,
      },
      ours: {
        file: '17-leader/leader-zookeeper-server.ts',
        at: 'LeaderZooKeeperServer.onLogged',
        show: { zxid: 'txn.zxid' },
        when: THE_WRITE,
      },
      difference: 'Zoowalk has no sync thread: it starts the fsync in the background, and continues in a callback.',
    },
    {
      on: 'zoo3',
      caption: "The leader's own ACK counts like any other, and one server of three is not a quorum.",
      apache: {
        at: 'Leader.processAck',
        thread: 'sync',
        show: { from: 'sid', zxid: 'zxid' },
        when: { from: '3', ...THE_WRITE },
      },
      ours: ourRecordAck('3', THE_WRITE),
      difference: "The tracer makes this ACK the first in Apache, while Zoowalk's three ACKs arrive in any order.",
    },
    {
      on: 'zoo1',
      caption: 'The follower acknowledges only after its fsync, so its ACK promises that the write survives a crash.',
      apache: SEND_ACK,
      ours: ourSendAck(THE_WRITE),
      difference: 'As on the leader, a callback takes the place of the sync thread.',
    },
    {
      on: 'zoo3',
      caption:
        'The second ACK arrives on a different thread from the first, which is why this method is `synchronized`.',
      apache: {
        at: 'Leader.processAck',
        thread: 'LearnerHandler',
        via: message('ACK', 'zoo1', 'sync'),
        show: { from: 'sid', zxid: 'zxid' },
        when: { from: '1', ...THE_WRITE },
      },
      ours: ourRecordAck('1', THE_WRITE),
      difference: 'Zoowalk handles every ACK on its event loop, so it needs no lock.',
    },
    {
      on: 'zoo3',
      caption: 'Two servers of three have logged the write, so the leader commits it without waiting for `zoo2`.',
      apache: {
        at: 'Leader.tryToCommit',
        calls: 'Leader.commit',
        thread: 'LearnerHandler',
        show: { zxid: 'zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/proposals.ts',
        at: 'Proposals.processAck',
        calls: 'commit',
        show: { zxid: 'oldest.zxid' },
        when: THE_WRITE,
      },
      question: {
        text: 'At the moment when the leader commits the write, has its own tree changed yet?',
        print: 'this.zk.zkDb.dataTree.lastProcessedZxid',
        answer:
          'No. The tree is still at 4294967298, which is `0x100000002`, the `create`. A write is committed once a quorum has logged it, and the commit thread applies it afterward.',
      },
    },
    {
      on: 'zoo3',
      caption:
        'The leader applies the transaction to its tree, but sends no reply, because the client is connected to `zoo1`.',
      apache: {
        at: 'CommitProcessor.run',
        calls: 'FinalRequestProcessor.processRequest',
        thread: 'commit',
        via: queue('committedRequests', 'LearnerHandler'),
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/leader-zookeeper-server.ts',
        at: 'LeaderZooKeeperServer.apply',
        show: { zxid: 'proposal.zxid' },
        when: THE_WRITE,
      },
      difference: 'Zoowalk commits and applies in one call, because no read can be running on another thread.',
    },
    {
      on: 'zoo1',
      caption: 'The follower already has the transaction, so the COMMIT carries only its zxid.',
      apache: {
        at: 'FollowerZooKeeperServer.commit',
        thread: 'QuorumPeer',
        via: message('COMMIT', 'zoo3', 'Sender'),
        show: { zxid: 'zxid' },
        when: THE_WRITE,
        waits: true,
      },
      ours: { file: '18-follower/follower.ts', at: 'Follower.commit', show: { zxid: 'zxid' }, when: THE_WRITE },
    },
    {
      on: 'zoo1',
      caption: 'The follower has applied the write before it replies, so the client will read its own write.',
      apache: {
        at: 'FinalRequestProcessor.processRequest',
        calls: 'ServerCnxn.sendResponse',
        thread: 'commit',
        via: queue('committedRequests', 'QuorumPeer'),
        show: { op: 'request.type', xid: 'request.cxid', zxid: 'hdr.zxid' },
        when: SET_DATA,
      },
      ours: {
        file: '12-request-processors/final-request-processor.ts',
        at: 'FinalRequestProcessor.completeWrite',
        show: { ...OUR_REQUEST, zxid: 'this.state.tree.lastProcessedZxid' },
        when: SET_DATA,
      },
      difference: 'As on the leader, Zoowalk needs no commit thread.',
    },
    {
      on: 'zoo2',
      caption: '`zoo2` acknowledges after the write is complete: a quorum does not have to include the slowest server.',
      apache: SEND_ACK,
      ours: ourSendAck(THE_WRITE),
      difference:
        "The tracer holds Apache's thread back to show a late ACK, which the leader ignores; in Zoowalk it may come earlier.",
    },
  ],
} satisfies Scenario;
