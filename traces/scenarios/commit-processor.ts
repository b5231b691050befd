import { message, queue, type Scenario } from '../scenario.js';
import { ourRecordAck, ourSendAck, sendAck } from './shared/broadcast.js';
import {
  type Call,
  OUR_FINAL_PROCESSOR,
  OUR_REQUEST,
  ourQueuing,
  ourReadReply,
  READ_AFTER_WRITE,
  REQUEST,
  readReply,
  WRITE,
} from './shared/commit-processor.js';

/** The two sessions and the `create` come first. */
const THE_WRITE = { zxid: '0x100000004' };
const OTHER_READ: Call = { op: 'getData', xid: '1' };
const OUR_CHAIN = { file: '12-request-processors/primary-chain.ts', at: 'PrimaryChain.submit', show: OUR_REQUEST };
const ENQUEUE = { at: 'CommitProcessor.processRequest', thread: 'prep', show: REQUEST } as const;
const PARK = {
  at: 'CommitProcessor.run',
  calls: 'CommitProcessor.needCommit',
  thread: 'commit',
  via: queue('queuedRequests', 'prep'),
  show: REQUEST,
} as const;

export default {
  chapter: 31,
  title: 'One write and two reads in CommitProcessor',
  setting:
    '`zoo3` leads, `zoo2` follows, and `/config` is `red`. One client of `zoo3` sets it to `blue` and reads it without waiting for the reply, while another only reads it.',
  ensemble: { voters: [2, 3] },
  async run(stage) {
    await stage.startAll();
    const [writer, reader] = [await stage.openSession(3), await stage.openSession(3)];
    await writer.create('/config', 'red');
    await stage.record();
    await Promise.all([reader.getData('/config'), writer.setData('/config', 'blue'), writer.getData('/config')]);
  },
  steps: [
    {
      on: 'zoo3',
      caption: 'The write reaches `CommitProcessor` before it is proposed, so its commit cannot get there first.',
      apache: { ...ENQUEUE, when: WRITE },
      ours: { ...OUR_CHAIN, when: WRITE },
      question: {
        text: 'On a follower, a `sync` waits in `CommitProcessor` for the leader, like a write. Does a `sync` from a client of the leader also wait for a commit?',
        print: 'this.matchSyncs',
        answer:
          "No. `matchSyncs` is false on the leader, so `needCommit` classifies a `sync` as a read. It waits only for its own session's writes, and no follower hears of it.",
      },
    },
    {
      on: 'zoo3',
      caption: "The commit thread parks the write in its session's queue, where it stays for the whole first phase.",
      apache: { ...PARK, when: WRITE },
      ours: ourQueuing(WRITE),
      difference: "Zoowalk has no commit thread, and queues the write on the client's connection in the same call.",
    },
    {
      on: 'zoo3',
      caption: "The writer's read arrives while its write is still uncommitted, but has to see that write.",
      apache: { ...ENQUEUE, when: READ_AFTER_WRITE, waits: true },
      ours: { ...OUR_CHAIN, when: READ_AFTER_WRITE },
    },
    {
      on: 'zoo3',
      caption: 'Its session already has a queue, so the read is parked too, which preserves FIFO client order.',
      apache: { ...PARK, when: READ_AFTER_WRITE },
      ours: ourQueuing(READ_AFTER_WRITE),
      difference: 'Zoowalk makes this decision in `submit`, without a change of thread.',
    },
    {
      on: 'zoo3',
      caption: "The other client's read arrives last of the three, but only the order within a session is guaranteed.",
      apache: {
        at: 'ZooKeeperServer.processPacket',
        calls: 'ZooKeeperServer.submitRequest',
        thread: 'NIO worker',
        show: { op: 'h.type', xid: 'h.xid' },
        when: OTHER_READ,
        waits: true,
      },
      ours: { ...OUR_CHAIN, when: OTHER_READ },
    },
    {
      on: 'zoo3',
      caption: 'That session has nothing parked, so its read overtakes the write and goes to a worker.',
      apache: {
        at: 'CommitProcessor.sendToNextProcessor',
        thread: 'commit',
        via: queue('queuedRequests', 'prep'),
        show: REQUEST,
        when: OTHER_READ,
      },
      ours: {
        file: OUR_FINAL_PROCESSOR,
        at: 'FinalRequestProcessor.processRead',
        show: OUR_REQUEST,
        when: OTHER_READ,
      },
      difference: 'Zoowalk has no workers, and executes such a read as soon as it arrives.',
    },
    {
      on: 'zoo3',
      caption: 'The leader has logged the write, but its own ACK is not a quorum.',
      isDetail: true,
      apache: {
        at: 'Leader.processAck',
        thread: 'sync',
        via: queue('queuedRequests', 'prep'),
        show: { from: 'sid', zxid: 'zxid' },
        when: THE_WRITE,
        waits: true,
      },
      ours: ourRecordAck('3', THE_WRITE),
      difference: 'Zoowalk has no sync thread, and continues on its event loop once the fsync is done.',
    },
    {
      on: 'zoo2',
      caption: 'The follower has logged the write too, and its ACK will end the first phase.',
      apache: sendAck(THE_WRITE),
      ours: ourSendAck(THE_WRITE),
    },
    {
      on: 'zoo3',
      caption: 'The thread that completes the quorum does not apply the write, but queues it for the commit thread.',
      apache: {
        at: 'CommitProcessor.commit',
        thread: 'LearnerHandler',
        via: message('ACK', 'zoo2', 'sync'),
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: {
        file: '17-leader/proposals.ts',
        at: 'Proposals.commit',
        calls: 'sink.apply',
        show: { zxid: 'proposal.zxid' },
        when: THE_WRITE,
      },
    },
    {
      on: 'zoo3',
      caption: 'A read is still running, so the commit thread waits for it before it changes the tree.',
      apache: {
        at: 'CommitProcessor.waitForEmptyPool',
        thread: 'commit',
        via: queue('committedRequests', 'LearnerHandler'),
        show: { 'running reads': 'numRequestsProcessing' },
      },
      ours: null,
      difference: "On Zoowalk's single thread, no read can be running at this point.",
    },
    {
      on: 'zoo3',
      caption: 'That read returns `red`, which is correct: the write is committed, but not yet applied or answered.',
      apache: { ...readReply(OTHER_READ), via: queue('workerPool', 'commit'), waits: true },
      ours: ourReadReply(OTHER_READ),
      difference: 'The tracer holds this worker back to show the wait; Zoowalk answered the read when it arrived.',
    },
    {
      on: 'zoo3',
      caption: 'The workers are idle, so the commit thread has the tree to itself and applies the write.',
      apache: { at: 'CommitProcessor.processWrite', thread: 'commit', show: { zxid: 'request.zxid' }, when: THE_WRITE },
      ours: {
        file: '17-leader/leader-zookeeper-server.ts',
        at: 'LeaderZooKeeperServer.apply',
        show: { zxid: 'proposal.zxid' },
        when: THE_WRITE,
      },
    },
    {
      on: 'zoo3',
      caption:
        'The proposal stays in `toBeApplied` until it is in the tree, so a follower that joins now cannot miss it.',
      apache: {
        at: 'ToBeAppliedRequestProcessor.processRequest',
        thread: 'commit',
        show: { zxid: 'request.zxid' },
        when: THE_WRITE,
      },
      ours: null,
      difference: 'Zoowalk commits and applies in one call, so no follower can join in between.',
    },
    {
      on: 'zoo3',
      caption: 'The write has been answered, so the read that was parked behind it goes to a worker.',
      apache: {
        at: 'CommitWorkRequest.doWork',
        thread: 'read worker',
        via: queue('workerPool', 'commit'),
        show: REQUEST,
        when: READ_AFTER_WRITE,
      },
      ours: {
        file: '12-request-processors/request-order.ts',
        at: 'RequestOrder.onWriteCompleted',
        calls: 'processRead',
        show: { op: 'next.operation.opcode', xid: 'next.xid' },
        when: READ_AFTER_WRITE,
      },
      difference: 'Zoowalk executes the waiting reads itself, directly after the reply to the write.',
    },
    {
      on: 'zoo3',
      caption: "The writer's read finishes last and returns `blue`: an uncommitted write delays only its own session.",
      apache: readReply(READ_AFTER_WRITE),
      ours: ourReadReply(READ_AFTER_WRITE),
    },
  ],
} satisfies Scenario;
