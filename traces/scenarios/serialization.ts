import { message, type Scenario } from '../scenario.js';
import * as path from './shared/request-path.js';

const CREATE = { op: 'create' };
const OUR_ARCHIVE = '04-serialization/binary-archive.ts';
const OUR_SOCKET = '10-client-cnxn/session/client-cnxn-socket.ts';

export default {
  chapter: 4,
  title: 'One create, serialized three times',
  setting: 'A client has created `/payout` on a standalone server. It now runs `create /payout/config batch=100`.',
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await client.run('create /payout');
    await stage.record();
    await client.run('create /payout/config batch=100');
  },
  steps: [
    {
      on: 'client',
      caption: "The frame's length is not known yet, so the client starts with a placeholder for it.",
      apache: {
        at: 'Packet.createBB',
        thread: 'SendThread',
        show: { op: 'requestHeader.type', xid: 'requestHeader.xid' },
        when: CREATE,
      },
      ours: {
        file: OUR_SOCKET,
        at: 'ClientCnxnSocket.send',
        show: { op: 'frame.request.type', xid: 'frame.xid' },
        when: CREATE,
      },
    },
    {
      on: 'client',
      caption: 'The path is encoded before its length is written, because that length counts bytes and not characters.',
      apache: { at: 'BinaryOutputArchive.stringToByteBuffer', thread: 'SendThread', show: { string: 's' } },
      ours: { file: OUR_ARCHIVE, at: 'writeJuteString', show: { string: 'value' }, when: { string: '/payout/config' } },
    },
    {
      on: 'client',
      caption: 'The length has been backpatched, and the 74 bytes from the start of this chapter are ready to send.',
      apache: {
        at: 'ClientCnxnSocketNIO.doIO',
        calls: 'SocketChannelImpl.write',
        thread: 'SendThread',
        show: { bytes: 'p.bb.capacity' },
        when: { bytes: '74' },
      },
      ours: {
        file: OUR_SOCKET,
        at: 'ClientCnxnSocket.send',
        calls: 'endGap',
        show: { bytes: 'output.position - start' },
        when: { bytes: '74' },
      },
    },
    {
      ...path.readLength(70),
      caption: 'The server checks the length before it allocates a buffer, since a client can claim any number.',
      apache: { ...path.readLength(70).apache, via: message('request', 'client', 'SendThread') },
    },
    {
      on: 'zoo1',
      caption:
        'The worker decodes only the header, whose opcode is the only indication of which record the body holds.',
      apache: {
        at: 'NIOServerCnxn.readRequest',
        calls: 'ZooKeeperServer.processPacket',
        thread: 'NIO worker',
        show: { op: 'h.type', xid: 'h.xid' },
        when: CREATE,
      },
      ours: {
        file: path.OUR_CNXN,
        at: 'ServerCnxn.readFrame',
        calls: 'auth.intercept',
        show: { op: 'type', xid: 'xid' },
        when: CREATE,
      },
    },
    {
      on: 'zoo1',
      caption: 'The remaining 62 bytes contain no field names or types, so the record reads them in a fixed order.',
      apache: {
        at: 'ByteBufferRequestRecord.readRecord',
        thread: 'prep',
        via: path.TO_PREP,
        show: { bytes: 'request.capacity' },
      },
      ours: {
        file: '12-request-processors/operations/operation-table.ts',
        at: 'decodeRequest',
        show: { bytes: 'archive.remainingBytes' },
        when: { bytes: '62' },
      },
      difference: "Zoowalk decodes the body as soon as it arrives, because the network's chunk will be reused.",
    },
    {
      on: 'zoo1',
      caption: "The data's length also comes from the client, so it too is checked before an array is allocated.",
      apache: {
        at: 'BinaryInputArchive.readBuffer',
        calls: 'BinaryInputArchive.checkLength',
        thread: 'prep',
        show: { length: 'len' },
      },
      ours: { file: OUR_ARCHIVE, at: 'BinaryInputArchive.readBuffer', calls: 'consume', show: { length: 'length' } },
      question: {
        text: '`jute.maxbuffer` limits a frame to 1,048,575 bytes. What is the largest length that this check accepts for a field?',
        print: 'this.totalBufferSize',
        answer:
          "Twice that limit. The same class reads the log and the leader's packets, whose records can be larger than the request that they came from. For a client's request, the check of the frame is the stricter one.",
      },
    },
    {
      on: 'zoo1',
      caption: "The ACL's count only drives a loop, so a false count cannot cause a large allocation.",
      apache: {
        at: 'BinaryInputArchive.startVector',
        calls: 'BinaryIndex.<init>',
        thread: 'prep',
        show: { count: 'len' },
      },
      ours: {
        file: '06-network-protocol/znode/create-request.ts',
        at: 'readAcl',
        show: { count: 'archive.buffer.readInt32BE(archive.position)' },
      },
      difference:
        'Zoowalk recognizes the bytes of the open ACL and skips them, so it calls `readVector` only for other ACLs.',
    },
    {
      on: 'zoo1',
      caption:
        "The log gets a different record, the transaction, with results such as the zxid and the parent's new `cversion`.",
      apache: {
        at: 'Util.marshallTxnEntry',
        thread: 'sync',
        via: path.TO_SYNC,
        show: { zxid: 'hdr.zxid', "parent's cversion": 'txn.parentCVersion' },
      },
      ours: {
        file: '06-network-protocol/transactions/txn.ts',
        at: 'writeTransaction',
        show: { zxid: 'transaction.header.zxid', "parent's cversion": 'transaction.body.record.parentCVersion' },
      },
      difference: "Zoowalk has no sync thread, and serializes the transaction directly into the log's buffer.",
    },
    {
      ...path.serializeReply(34),
      caption: 'The third record is the reply: a header of 16 bytes, and 18 for the path.',
    },
    {
      ...path.readResponse(2),
      caption: 'The reply has no opcode, so the client can decode its body only because it remembers the request.',
    },
  ],
} satisfies Scenario;
