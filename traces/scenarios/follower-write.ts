import { message, queue, type Scenario } from '../scenario.js';
import { ourSendAck } from './shared/broadcast.js';
import {
  OUR_REQUEST,
  ourQueuing,
  ourReadReply,
  READ_AFTER_WRITE,
  REQUEST,
  readReply,
  WRITE,
} from './shared/commit-processor.js';

/** The session and the `create` come first. */
const THE_WRITE = { zxid: '0x100000003' };
const PROPOSAL = { packet: 'PROPOSAL', ...THE_WRITE };
const OUR_CHAIN = '18-follower/learner-request-chain.ts';
const OUR_FOLLOWER = '18-follower/follower.ts';
const TAKE_REQUEST = {
  at: 'FollowerRequestProcessor.run',
  calls: 'CommitProcessor.processRequest',
  thread: 'FollowerRequestProcessor',
  via: queue('queuedRequests', 'throttler'),
  show: REQUEST,
} as const;
const CLASSIFY = {
  at: 'CommitProcessor.needCommit',
  thread: 'commit',
  via: queue('queuedRequests', 'FollowerRequestProcessor'),
  show: REQUEST,
} as const;

export default {
  chapter: 18,
  title: 'A write and a read on a follower',
  setting:
    '`zoo3` leads, and `/config` is `red`. A client of `zoo1` sets it to `blue`, and reads it without waiting for the reply.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.startAll();
    const client = await stage.openSession(1);
    await client.create('/config', 'red');
    await stage.record();
    await Promise.all([client.setData('/config', 'blue'), client.getData('/config')]);
  },
  steps: [
    {
      on: 'zoo1',
      caption: 'The follower first queues the write locally, so that it is already waiting when its commit arrives.',
      apache: { ...TAKE_REQUEST, when: WRITE },
      ours: { file: OUR_CHAIN, at: 'LearnerRequestChain.submit', show: OUR_REQUEST, when: WRITE },
      difference: "Writing to the leader's socket never blocks in Zoowalk, so forwarding needs no thread of its own.",
    },
    {
      on: 'zoo1',
      caption: 'Then it forwards the write, because only the leader can give it a zxid.',
      apache: { at: 'Learner.request', thread: 'FollowerRequestProcessor', show: REQUEST, when: WRITE },
      ours: { file: OUR_CHAIN, at: 'LearnerRequestChain.submit', calls: 'leader.send', show: OUR_REQUEST, when: WRITE },
    },
    {
      on: 'zoo1',
      caption: "The write needs a commit, so the commit thread leaves it waiting in its session's queue.",
      apache: { ...CLASSIFY, when: WRITE, waits: true },
      ours: ourQueuing(WRITE),
      difference: 'Zoowalk has no commit thread, and has already queued the write on its connection.',
    },
    {
      on: 'zoo1',
      caption: 'The read enters the same chain, but is never sent to the leader.',
      apache: { ...TAKE_REQUEST, when: READ_AFTER_WRITE, waits: true },
      ours: { file: OUR_CHAIN, at: 'LearnerRequestChain.submit', show: OUR_REQUEST, when: READ_AFTER_WRITE },
      difference: 'In Zoowalk this is a plain call, as it was for the write.',
    },
    {
      on: 'zoo1',
      caption: "The read needs no commit, but it waits behind its session's write, or it would return `red`.",
      apache: { ...CLASSIFY, when: READ_AFTER_WRITE },
      ours: ourQueuing(READ_AFTER_WRITE),
      difference: 'Zoowalk makes this decision in `submit`, without a change of thread.',
    },
    {
      on: 'zoo3',
      caption: 'The leader has turned the write into a transaction, and proposes it to every follower.',
      apache: {
        at: 'Leader.propose',
        thread: 'prep',
        show: { zxid: 'request.zxid', xid: 'request.cxid' },
        when: THE_WRITE,
        waits: true,
      },
      ours: {
        file: '17-leader/proposals.ts',
        at: 'Proposals.propose',
        show: { zxid: 'proposal.zxid', xid: 'proposal.request.xid' },
        when: THE_WRITE,
      },
    },
    {
      on: 'zoo1',
      caption:
        'The write comes back as a proposal, which the follower handles the same way whichever server has the client.',
      apache: {
        at: 'Follower.processPacket',
        thread: 'QuorumPeer',
        via: message('PROPOSAL', 'zoo3', 'Sender'),
        show: { packet: 'qp.type', zxid: 'qp.zxid' },
        when: PROPOSAL,
      },
      ours: {
        file: OUR_FOLLOWER,
        at: 'Follower.processPacket',
        show: { packet: 'record.type', zxid: 'record.zxid' },
        when: PROPOSAL,
      },
    },
    {
      on: 'zoo1',
      caption: 'The follower keeps the transaction in memory, because the COMMIT will carry only its zxid.',
      apache: {
        at: 'FollowerZooKeeperServer.logRequest',
        thread: 'QuorumPeer',
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '31-two-phase-commit-in-zookeeper/pending-txns.ts',
        at: 'PendingTxns.propose',
        show: { zxid: 'txn.zxid' },
        when: THE_WRITE,
      },
      question: {
        text: 'The client sent its `setData` with version -1, which matches any version. Which version is in the proposal that the follower logs?',
        print: 'request.txn.version',
        answer:
          "1, the znode's version after the write. The leader has already checked the request and replaced it with its result, so the follower has nothing left to decide.",
      },
    },
    {
      on: 'zoo1',
      caption: 'The follower acknowledges only after the fsync, so the leader can count on this copy.',
      apache: {
        at: 'SendAckRequestProcessor.processRequest',
        thread: 'sync',
        via: queue('queuedRequests', 'QuorumPeer'),
        show: { zxid: 'si.zxid' },
        when: THE_WRITE,
      },
      ours: ourSendAck(THE_WRITE),
      difference: 'Zoowalk has no sync thread, and continues on its event loop once the fsync is done.',
    },
    {
      on: 'zoo1',
      caption: 'A quorum has logged the write, and the COMMIT must name the oldest pending transaction.',
      apache: {
        at: 'FollowerZooKeeperServer.commit',
        thread: 'QuorumPeer',
        via: message('COMMIT', 'zoo3', 'Sender'),
        show: { zxid: 'zxid' },
        when: THE_WRITE,
        waits: true,
      },
      ours: { file: OUR_FOLLOWER, at: 'Follower.commit', show: { zxid: 'zxid' }, when: THE_WRITE },
    },
    {
      on: 'zoo1',
      caption:
        "The two chains meet: the transaction's session and xid match the waiting write, which has the client's connection.",
      apache: {
        at: 'CommitProcessor.run',
        calls: 'CommitProcessor.processWrite',
        thread: 'commit',
        via: queue('committedRequests', 'QuorumPeer'),
        show: { session: 'request.sessionId', xid: 'request.cxid', zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: OUR_CHAIN,
        at: 'LearnerRequestChain.matchForwardedWrite',
        show: { session: 'header.clientId', xid: 'header.cxid', zxid: 'header.zxid' },
        when: THE_WRITE,
      },
      difference:
        'Zoowalk applies the transaction as soon as it reads the COMMIT, and looks for the request afterward.',
    },
    {
      on: 'zoo1',
      caption: 'The follower has applied the write to its own tree, and only then replies.',
      apache: {
        at: 'FinalRequestProcessor.processRequest',
        calls: 'ServerCnxn.sendResponse',
        thread: 'commit',
        show: { ...REQUEST, zxid: 'hdr.zxid' },
        when: WRITE,
      },
      ours: {
        file: OUR_CHAIN,
        at: 'LearnerRequestChain.commit',
        calls: 'completeWrite',
        show: { ...OUR_REQUEST, zxid: 'txn.zxid' },
        when: WRITE,
      },
    },
    {
      on: 'zoo1',
      caption: 'The waiting read now runs and returns `blue`: a client reads its own writes, even on a follower.',
      apache: { ...readReply(READ_AFTER_WRITE), via: queue('workerPool', 'commit') },
      ours: ourReadReply(READ_AFTER_WRITE),
      difference: 'Zoowalk has no worker pool, and runs the read directly after the write.',
    },
  ],
} satisfies Scenario;
