import { message, type Scenario } from '../scenario.js';
import {
  acceptEpoch,
  FOLLOW_LEADER,
  receiveAckEpoch,
  receiveFollowerInfo,
  receiveNewLeaderAck,
  receiveUpToDate,
  SET_CURRENT_EPOCH,
  SYNCHRONIZATION,
} from './shared/recovery.js';

/** The second client's session comes first. */
const UNCOMMITTED = { 'last zxid': '0x200000002' };
const ZOO1_AGAINST_ZOO2 = { candidate: '1', rival: '2' };

export default {
  chapter: 29,
  title: 'An epoch from recovery to its end',
  setting:
    '`zoo1` and `zoo3` committed a write in epoch 1 and crashed. `zoo1` restarts, together with the empty `zoo2`. Later, `zoo2` fails during a write.',
  ensemble: { voters: [1, 2, 3] },
  async run(stage) {
    await stage.start(1);
    await stage.start(3);
    await stage.untilServing(1, 3);
    await (await stage.connect(3)).run('create /config red');
    for (const process of ['client', 1, 3]) await stage.kill(process);
    await stage.record();
    await stage.start(1);
    await stage.start(2);
    await stage.untilServing(1, 2);
    const client = await stage.connect(1);
    await stage.pause(2);
    client.send('create /undecided');
    await stage.until('zoo1 has logged the write', () => stage.hasLogged(1, '/undecided'));
    await stage.kill(2);
  },
  steps: [
    {
      on: 'zoo1',
      caption:
        'The server has replayed its log, and reads the two epoch files, which hold its promises from before the crash.',
      apache: {
        at: 'QuorumPeer.loadDataBase',
        calls: 'QuorumPeer.readLongFromFile',
        thread: 'main',
        show: { 'last zxid': 'lastProcessedZxid' },
      },
      ours: { file: '29-zab/member/load-epochs.ts', at: 'loadEpochs', show: { 'last zxid': 'lastZxid' } },
    },
    {
      on: 'zoo2',
      caption: 'The higher epoch beats the higher ID, so the election picks the server that has the committed write.',
      apache: {
        at: 'FastLeaderElection.totalOrderPredicate',
        thread: 'QuorumPeer',
        via: message('notification', 'zoo1', 'SendWorker'),
        show: { candidate: 'newId', 'candidate epoch': 'newEpoch', rival: 'curId', 'rival epoch': 'curEpoch' },
        when: ZOO1_AGAINST_ZOO2,
      },
      ours: {
        file: '15-fast-leader-election/election-round.ts',
        at: 'totalOrderPredicate',
        show: {
          candidate: 'challenger.leader',
          'candidate epoch': 'challenger.peerEpoch',
          rival: 'current.leader',
          'rival epoch': 'current.peerEpoch',
        },
        when: ZOO1_AGAINST_ZOO2,
      },
    },
    {
      on: 'zoo1',
      caption:
        'Discovery begins: the winner is only a prospective leader, and notes its history before it waits for a quorum.',
      apache: {
        at: 'Leader.lead',
        calls: 'Leader.getEpochToPropose',
        thread: 'QuorumPeer',
        show: { 'current epoch': 'leaderStateSummary.currentEpoch', 'last zxid': 'leaderStateSummary.lastZxid' },
      },
      ours: {
        file: '17-leader/leader.ts',
        at: 'Leader.lead',
        show: { 'current epoch': 'this.member.epochs.current', 'last zxid': 'this.member.database.lastAppendedZxid' },
      },
    },
    { on: 'zoo2', caption: 'The follower connects to the winner.', isDetail: true, ...FOLLOW_LEADER },
    {
      on: 'zoo1',
      caption:
        "This report and the leader's own complete the first barrier, and the new epoch is one above the highest that either has accepted.",
      ...receiveFollowerInfo(2),
    },
    {
      on: 'zoo2',
      caption:
        'The follower persists its promise to reject the leaders of epochs before 2, and only then sends ACKEPOCH.',
      ...acceptEpoch('zoo1'),
    },
    {
      on: 'zoo1',
      caption:
        'At the second barrier, the leader verifies the election: no history in its quorum may be more recent than its own.',
      ...receiveAckEpoch(2),
    },
    {
      on: 'zoo1',
      caption:
        'Discovery is over, and the leader enters the epoch first, because the epoch starts from its own history.',
      ...SET_CURRENT_EPOCH,
    },
    {
      on: 'zoo2',
      caption: 'The follower has made that history durable, so it may now enter the epoch and acknowledge NEWLEADER.',
      apache: {
        at: 'Learner.syncWithLeader',
        calls: 'QuorumPeer.setCurrentEpoch',
        thread: 'QuorumPeer',
        via: message('NEWLEADER', 'zoo1', 'Sender'),
        show: { 'new epoch': 'newEpoch', 'last zxid': 'zk.zkDb.dataTree.lastProcessedZxid' },
        waits: true,
      },
      ours: {
        file: SYNCHRONIZATION,
        at: 'syncWithLeader',
        calls: 'setCurrent',
        show: { 'new epoch': 'epoch', 'last zxid': 'database.lastAppendedZxid' },
      },
    },
    {
      on: 'zoo1',
      caption:
        "This ACK and the leader's own will complete the third barrier: a quorum has the history on disk, so no later leader can lose it.",
      ...receiveNewLeaderAck(2),
    },
    {
      on: 'zoo1',
      caption: 'The leader is established, and only now starts the request processors that extend the history.',
      apache: { at: 'Leader.startZkServer', thread: 'QuorumPeer', show: { epoch: 'epoch' } },
      ours: { file: '17-leader/leader-broadcast.ts', at: 'LeaderBroadcast.start', show: { epoch: 'this.epoch' } },
      question: {
        text: 'A quorum has just acknowledged a history that ends at `0x100000002`. Which zxid has the leader recorded as its last commit so far?',
        print: 'this.lastCommitted',
        answer:
          'None: the value is -1. Each epoch has a new `Leader` object, which does not commit the inherited transactions one by one. The quorum for NEWLEADER commits them all at once, which this line records by setting the field to `0x200000000`.',
      },
    },
    { on: 'zoo2', caption: 'UPTODATE takes the follower into the broadcast phase too.', ...receiveUpToDate('zoo1') },
    {
      on: 'zoo1',
      caption:
        'The leader has lost its quorum and disconnected its clients, so no client can see the uncommitted proposal that it now applies.',
      apache: {
        at: 'ZKDatabase.fastForwardDataBase',
        thread: 'QuorumPeer',
        show: { 'applied zxid': 'dataTree.lastProcessedZxid' },
      },
      ours: {
        file: '32-storage/database.ts',
        at: 'Database.applyUncommitted',
        show: { 'applied zxid': 'this.tree.lastProcessedZxid' },
      },
    },
    {
      on: 'zoo1',
      caption:
        "Its next vote includes that proposal: a server's history is its log, and the next recovery decides what survives.",
      apache: {
        at: 'FastLeaderElection.lookForLeader',
        calls: 'FastLeaderElection.sendNotifications',
        thread: 'QuorumPeer',
        show: { epoch: 'proposedEpoch', 'last zxid': 'proposedZxid' },
        when: UNCOMMITTED,
      },
      ours: {
        file: '15-fast-leader-election/fast-leader-election.ts',
        at: 'FastLeaderElection.beginAttempt',
        calls: 'sendNotifications',
        show: { epoch: 'round.vote.peerEpoch', 'last zxid': 'round.vote.zxid' },
        when: UNCOMMITTED,
      },
    },
  ],
} satisfies Scenario;
