import type { Scenario } from '../scenario.js';
import { ourSendAck, sendAck } from './shared/broadcast.js';
import {
  PLAN_SYNC,
  REGISTER,
  receiveFirstPacket,
  receiveNewLeaderAck,
  receiveUpToDate,
  SET_CURRENT_EPOCH,
  START_FORWARDING,
  START_SENDING,
  takeSnapshot,
} from './shared/recovery.js';

const SNAPSHOT_STREAM = '16-leader-follower-sync/snapshot-stream.ts';
/** The session and the `create` come first. */
const THE_WRITE = { zxid: '0x100000003' };

export default {
  chapter: 16,
  title: 'SNAP: an empty server joins during a write',
  setting: '`zoo3` leads, and `zoo2` follows. A client runs `set /config blue`, and `zoo1` starts with an empty disk.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(2);
    await stage.start(3);
    await stage.untilServing(2, 3);
    const client = await stage.connect(3);
    await client.run('create /config red');
    await stage.record();
    client.send('set /config blue');
    await stage.start(1);
    await stage.untilServing(1);
  },
  steps: [
    {
      on: 'zoo3',
      caption: 'The leader proposes a write, which stays uncommitted because `zoo2` is slow to acknowledge it.',
      apache: {
        at: 'Leader.propose',
        calls: 'Leader.sendPacket',
        thread: 'prep',
        show: { zxid: 'lastProposed' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/proposals.ts',
        at: 'Proposals.propose',
        show: { zxid: 'proposal.zxid' },
        when: THE_WRITE,
      },
      difference:
        'The tracer holds back the ACK only in Apache, so Zoowalk commits this write early, and its snapshot is one zxid further.',
    },
    { on: 'zoo1', caption: 'The new server has found the leader, and has no history to report.', ...REGISTER },
    {
      on: 'zoo3',
      caption: "The follower's last zxid precedes the committed log, so the leader cannot build a DIFF from memory.",
      ...PLAN_SYNC,
      difference: 'Zoowalk is one zxid further, because the tracer has not held back its write.',
    },
    {
      on: 'zoo3',
      caption: "The log files do not contain the follower's last zxid either, which leaves only a snapshot.",
      apache: { at: 'ZKDatabase.getProposalsFromTxnLog', thread: 'LearnerHandler', show: { 'from zxid': 'startZxid' } },
      ours: { file: '32-storage/txn-log/txn-history.ts', at: 'TxnHistory.load', show: { 'from zxid': 'first' } },
      difference: 'Zoowalk reads the log in the background before it plans, so that commits can continue meanwhile.',
    },
    {
      on: 'zoo3',
      caption: 'The uncommitted proposal is not in the tree, so the leader puts it in the queue for this follower.',
      ...START_FORWARDING,
      difference: 'Zoowalk does the same with uncommitted proposals, but has none left in this run.',
    },
    {
      on: 'zoo3',
      caption: 'The handler writes SNAP and the live tree directly to the socket, ahead of everything in the queue.',
      apache: {
        at: 'ZKDatabase.serializeSnapshot',
        thread: 'LearnerHandler',
        show: { 'last zxid': 'dataTree.lastProcessedZxid' },
      },
      ours: { file: SNAPSHOT_STREAM, at: 'sendSnapshot', show: { 'last zxid': 'tree.lastProcessedZxid' } },
      difference: 'Zoowalk is one zxid further, because the tracer has not held back its write.',
    },
    {
      on: 'zoo3',
      caption: 'The sender thread starts only after the snapshot, so the proposal and NEWLEADER cannot overtake it.',
      ...START_SENDING,
    },
    {
      on: 'zoo1',
      caption: "SNAP carries the zxid of the tree that follows it, from which the follower's history will continue.",
      ...receiveFirstPacket('SNAP', 'zoo3'),
      difference: 'Zoowalk is one zxid further, because the tracer has not held back its write.',
    },
    {
      on: 'zoo1',
      caption: "The follower clears its own tree, and reads the leader's from the socket.",
      apache: { at: 'ZKDatabase.deserializeSnapshot', thread: 'QuorumPeer' },
      ours: { file: SNAPSHOT_STREAM, at: 'receiveSnapshot' },
      difference: 'Zoowalk keeps the old tree until the new one is durable, so a broken transfer leaves it intact.',
    },
    {
      on: 'zoo1',
      caption: 'The new tree exists only in memory, so at NEWLEADER the follower writes it to a snapshot file.',
      ...takeSnapshot('zoo3', 'SnapshotSyncTarget'),
      difference: 'Zoowalk is one zxid further, because the tracer has not held back its write.',
    },
    { on: 'zoo1', caption: 'With the snapshot durable, the follower may enter the epoch.', ...SET_CURRENT_EPOCH },
    {
      on: 'zoo3',
      caption: 'The ACK of NEWLEADER covers the snapshot, but not the uncommitted proposal.',
      ...receiveNewLeaderAck(1),
    },
    {
      on: 'zoo1',
      caption: 'UPTODATE lets the follower serve clients, from a tree that holds only committed writes.',
      ...receiveUpToDate('zoo3'),
      difference: 'Zoowalk is one zxid further, because the tracer has not held back its write.',
    },
    {
      on: 'zoo1',
      caption:
        'The follower logs the proposal like any other, so no write is lost between the snapshot and the broadcast.',
      apache: {
        at: 'FollowerZooKeeperServer.logRequest',
        thread: 'QuorumPeer',
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '18-follower/learner.ts',
        at: 'Learner.broadcast',
        calls: 'server.log.add',
        show: { 'proposals left': 'pendingTxns.uncommitted.length' },
      },
      difference: 'Zoowalk does the same with the proposals that are left, but its write was not held back.',
    },
    {
      on: 'zoo2',
      caption: 'The tracer releases the ACK that it has held back since the first step.',
      isDetail: true,
      apache: sendAck(THE_WRITE),
      ours: ourSendAck(THE_WRITE),
    },
  ],
} satisfies Scenario;
