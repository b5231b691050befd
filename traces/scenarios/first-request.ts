import { message, type Scenario } from '../scenario.js';
import * as path from './shared/request-path.js';

const CREATE = { op: 'create' };

export default {
  chapter: 0,
  title: 'One request from client to server',
  setting: 'A client has created `/payout` on the single server `zoo1`. It now runs `create -e /payout/leader w1`.',
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout');
    await stage.record();
    await client.run('create -e /payout/leader w1');
  },
  steps: [
    {
      on: 'client',
      caption: 'The application tries to become the leader by creating a znode.',
      apache: { at: 'ZooKeeper.create', thread: 'main', show: { path: 'path', data: 'data' } },
      ours: { file: '10-client-cnxn/zookeeper.ts', at: 'ZooKeeper.create', show: { path: 'path', data: 'data' } },
    },
    {
      on: 'client',
      caption: "The application's thread does not touch the network: it queues the request and waits for the reply.",
      apache: { at: 'ClientCnxn.submitRequest', thread: 'main', show: { op: 'h.type', path: 'request.path' } },
      ours: {
        file: '10-client-cnxn/client-cnxn.ts',
        at: 'ClientCnxn.submit',
        show: { op: 'request.type', path: 'request.path' },
      },
      difference: "Zoowalk's client returns a promise instead of blocking.",
    },
    {
      ...path.sendRequest('create'),
      caption: 'A second thread sends the request with a number, the xid, by which it will recognize the reply.',
    },
    {
      on: 'zoo1',
      caption: "The server reads the message's length first, so that it knows when the whole request has arrived.",
      apache: {
        at: 'NIOServerCnxn.doIO',
        calls: 'NIOServerCnxn.readPayload',
        thread: 'NIO worker',
        via: message('request', 'client', 'SendThread'),
        show: { length: 'incomingBuffer.capacity' },
        when: { length: '63' },
      },
      ours: {
        file: path.OUR_CNXN,
        at: 'ServerCnxn.readFrame',
        show: { length: 'this.parser.frame.end - this.parser.frame.start' },
        when: { length: '63' },
      },
    },
    {
      on: 'zoo1',
      caption: 'The throttler can hold requests back to protect a busy server, but this one passes at once.',
      apache: {
        at: 'RequestThrottler.run',
        calls: 'ZooKeeperServer.submitRequestNow',
        thread: 'throttler',
        via: path.TO_THROTTLER,
        show: path.REQUEST,
        when: CREATE,
      },
      ours: {
        file: '12-request-processors/throttling/request-throttler.ts',
        at: 'RequestThrottler.submit',
        show: path.OUR_REQUEST,
        when: CREATE,
      },
      difference: "Zoowalk's server has only one thread, so where Apache's has a queue, it usually has a plain call.",
    },
    {
      on: 'zoo1',
      caption:
        'A single thread checks all writes, one at a time, which is why only one of `w1`, `w2` and `w3` can create this znode.',
      apache: {
        at: 'PrepRequestProcessor.pRequest',
        thread: 'prep',
        via: path.TO_PREP,
        show: path.REQUEST,
        when: CREATE,
      },
      ours: { file: path.OUR_PREP, at: 'PrepRequestProcessor.process', show: path.OUR_REQUEST, when: CREATE },
      difference: 'Zoowalk handles one request at a time anyway, so it needs no queue here.',
    },
    {
      ...path.appendToLog('create'),
      caption: 'The request has become a transaction with its own number, the zxid, and is appended to the log.',
    },
    {
      on: 'zoo1',
      caption: 'The fsync forces the log to disk, so that the transaction will survive a power failure.',
      apache: {
        at: 'FileTxnLog.commit',
        calls: 'FileChannelImpl.force',
        thread: 'sync',
        show: { zxid: 'lastZxidSeen' },
      },
      ours: {
        file: path.OUR_SYNC,
        at: 'SyncRequestProcessor.appendNextBatch',
        show: { zxid: 'this.queued[0].txn.header.zxid' },
      },
    },
    {
      on: 'zoo1',
      caption: 'Only now does the tree change, so no client can read a znode that a crash could still undo.',
      apache: { at: 'DataTree.createNode', thread: 'sync', show: { path: 'path', data: 'data' } },
      ours: { file: path.OUR_TREE, at: 'DataTree.createNode', show: { path: 'path', data: 'data' } },
      question: {
        text: 'This znode is ephemeral, so it must disappear if the client dies. What does the tree store with it to make that possible?',
        print: 'ephemeralOwner',
        answer:
          "The ID of the client's session, here in decimal and different in every run. It stores nothing about the connection or the machine, so the znode survives a reconnect, and is deleted when that session ends.",
      },
    },
    {
      ...path.replyToWrite('create', 'OK'),
      caption: "The server replies with the request's xid and the result.",
    },
    {
      ...path.readResponse(2),
      caption: "The reply wakes the application's thread, which now knows that its znode exists and is on disk.",
    },
  ],
} satisfies Scenario;
