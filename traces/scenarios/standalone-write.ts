import type { Scenario } from '../scenario.js';
import * as path from './shared/request-path.js';

const SET_DATA = { op: 'setData' };

export default {
  chapter: 12,
  title: 'Two writes on a standalone server',
  setting:
    '`/payout/config` has version 0. A client runs `set -v 0 /payout/config batch=200`, and then a second write that also expects version 0.',
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout');
    await client.run('create /payout/config batch=100');
    await stage.record();
    await client.run('set -v 0 /payout/config batch=200');
    await client.run('set -v 0 /payout/config batch=300');
  },
  steps: [
    {
      ...path.processPacket('setData'),
      caption: 'The NIO worker only queues the request, which leaves it free to serve other connections.',
    },
    {
      ...path.submitRequestNow('setData'),
      caption: 'The request enters the chain of processors, and also counts as a heartbeat for its session.',
    },
    {
      on: 'zoo1',
      caption: 'The prep thread takes the next zxid before it validates the write, so even a failure will have one.',
      apache: {
        at: 'PrepRequestProcessor.pRequestHelper',
        calls: 'ZooKeeperServer.getNextZxid',
        thread: 'prep',
        via: path.TO_PREP,
        show: { ...path.REQUEST, 'last zxid': 'zks.hzxid' },
        when: SET_DATA,
      },
      ours: {
        file: path.OUR_PREP,
        at: 'PrepRequestProcessor.process',
        show: { ...path.OUR_REQUEST, 'last zxid': 'this.lastZxid' },
        when: SET_DATA,
      },
      difference: 'Zoowalk has no prep thread, so it validates the write in the call that read it.',
    },
    {
      ...path.prepareSetData,
      caption: 'All validation happens here, so that applying the resulting transaction involves no decisions.',
    },
    {
      ...path.getRecordForPath,
      caption: 'No change to this znode is outstanding, so the write is validated against the tree.',
    },
    {
      on: 'zoo1',
      caption: 'From now on, writes are validated against version 1, although the tree still has version 0.',
      apache: {
        at: 'PrepRequestProcessor.addChangeRecord',
        thread: 'prep',
        show: { path: 'c.path', version: 'c.stat.version', zxid: 'c.zxid' },
      },
      ours: {
        file: path.OUR_CHANGES,
        at: 'OutstandingChanges.add',
        show: { path: 'record.path', version: 'record.version', zxid: 'record.zxid' },
      },
      question: {
        text: "Reads never look at a change record, and a version check needs only its Stat. Does Apache's record hold the new data as well?",
        print: 'c.data.length',
        answer:
          "Yes, all 9 bytes of `batch=200`. The next write to this znode needs the old length for its quota check, and a create or delete of a child needs the data to compute the tree's digest.",
      },
    },
    {
      ...path.appendToLog('setData'),
      caption: 'The sync thread appends the transaction without an fsync, so that more writes can join the batch.',
    },
    {
      on: 'zoo1',
      caption: 'The queue is empty, so one fsync now commits the batch, while the tree is still a transaction behind.',
      apache: {
        at: 'SyncRequestProcessor.flush',
        calls: 'ZKDatabase.commit',
        thread: 'sync',
        show: {
          'log zxid': 'zks.zkDb.snapLog.txnLog.lastZxidSeen',
          'tree zxid': 'zks.zkDb.dataTree.lastProcessedZxid',
        },
      },
      ours: {
        file: path.OUR_SYNC,
        at: 'SyncRequestProcessor.appendNextBatch',
        show: { 'log zxid': 'this.queued[0].txn.header.zxid', 'tree zxid': 'this.log.tree.lastProcessedZxid' },
      },
    },
    {
      on: 'zoo1',
      caption: 'The transaction is durable, so the final processor applies it and releases its change record.',
      apache: {
        at: 'FinalRequestProcessor.applyRequest',
        thread: 'sync',
        show: { zxid: 'request.hdr.zxid', 'outstanding changes': 'zks.outstandingChangesForPath.size' },
        when: { zxid: '0x4' },
      },
      ours: {
        file: path.OUR_CHANGES,
        at: 'OutstandingChanges.applied',
        show: { zxid: 'zxid', 'outstanding changes': 'this.count' },
      },
    },
    {
      ...path.replyToWrite('setData', 'OK'),
      caption: 'The reply comes last, so an acknowledged write is both durable and visible.',
    },
    {
      ...path.rejectWrite('BadVersion'),
      caption: 'The second write also expects version 0, so the prep thread turns it into an error transaction.',
    },
    {
      ...path.appendToLog('error'),
      caption: 'The error transaction changes no znode, but is logged like any other.',
    },
    {
      ...path.replyToWrite('setData', 'BadVersion'),
      caption:
        'The failure has also waited for an fsync, so a client never sees an error caused by a write that is not yet durable.',
    },
  ],
} satisfies Scenario;
