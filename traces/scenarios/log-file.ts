import type { Scenario } from '../scenario.js';
import { restart } from './shared/storage.js';

const THE_CREATE = { zxid: '0x2' };
const THE_SESSION = { zxid: '0x1' };
const FORMAT = '20-data-files/txn-log-format.ts';
const READER = '20-data-files/txn-log-reader.ts';
const TXN = '06-network-protocol/transactions/txn.ts';

export default {
  chapter: 20,
  title: 'A log entry is written and read back',
  setting:
    '`log.1` holds one session. Its client runs `create /payout batch=7`, and then `zoo1` is killed and restarts.',
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await stage.record();
    await client.run('create /payout batch=7');
    await restart(stage);
  },
  steps: [
    {
      on: 'zoo1',
      caption: 'A log is already open, so the `create` becomes the second entry of `log.1`.',
      apache: {
        at: 'FileTxnLog.append',
        thread: 'sync',
        show: { zxid: 'request.zxid', file: 'logFileWrite.path' },
        when: THE_CREATE,
      },
      ours: { file: FORMAT, at: 'encodeEntry', show: { zxid: 'transaction.header.zxid' }, when: THE_CREATE },
    },
    {
      on: 'zoo1',
      caption:
        'The first entry extended the file by 64 MiB, so this one overwrites zeros and the size does not change.',
      apache: { at: 'FilePadding.padFile', thread: 'sync', show: { position: 'position', 'file size': 'currentSize' } },
      ours: {
        file: '32-storage/txn-log/file-padding.ts',
        at: 'FilePadding.nextPadding',
        show: { position: 'endBytes', 'file size': 'this.preallocatedBytes' },
      },
      difference:
        'Zoowalk pads after it has written the batch, and in much smaller steps, because it writes real zeros.',
    },
    {
      on: 'zoo1',
      caption: 'The body is serialized first, because its checksum and its length precede it in the file.',
      apache: {
        at: 'Util.marshallTxnEntry',
        thread: 'sync',
        show: { op: 'hdr.type', path: 'txn.path', data: 'txn.data' },
      },
      ours: {
        file: TXN,
        at: 'writeTransaction',
        show: {
          op: 'transaction.header.type',
          path: 'transaction.body.record.path',
          data: 'transaction.body.record.data',
        },
      },
    },
    {
      on: 'zoo1',
      caption: 'The entry starts with an Adler-32 checksum, which covers the body and nothing else.',
      apache: { at: 'FileTxnLog.append', calls: 'Util.writeTxnBytes', thread: 'sync', show: { checksum: 'crc.adler' } },
      ours: {
        file: FORMAT,
        at: 'endEntry',
        calls: 'adler32',
        show: { checksum: 'adler32(archive.writtenTo, bodyStart, bodyEnd)' },
      },
      difference: 'The checksums differ because the body contains a session ID and a timestamp.',
    },
    {
      on: 'zoo1',
      caption:
        'The length and the body follow, and then the byte `B`, whose absence reveals an entry that was cut short.',
      apache: { at: 'Util.writeTxnBytes', thread: 'sync', show: { length: 'bytes.length' } },
      ours: { file: FORMAT, at: 'endEntry', calls: 'writeByte', show: { length: 'bodyEnd - bodyStart' } },
    },
    {
      on: 'zoo1',
      caption: 'The commit flushes the stream and fsyncs the file, and only then may the server reply.',
      apache: { at: 'FileTxnLog.commit', thread: 'sync', show: { position: 'filePosition' } },
      ours: { file: '32-storage/txn-log.ts', at: 'TxnLog.writePending', show: { position: 'this.endBytes' } },
      question: {
        text: "`append` has returned. How many bytes of the entry for `/payout` are still in the JVM's buffer, and not in the file?",
        print: 'this.logStream.count',
        answer:
          'All of them: the body, plus 8 bytes of checksum, 4 of length and the `B`. Until `commit` flushes the buffer, even a crash of the process alone loses the entry.',
      },
    },
    {
      on: 'zoo1',
      caption: 'After the restart, the file names alone tell the server which logs can hold the zxids that it needs.',
      apache: { at: 'FileTxnIterator.init', thread: 'main', show: { 'from zxid': 'zxid' } },
      ours: { file: '20-data-files/file-names.ts', at: 'logsFrom', show: { 'from zxid': 'fromZxid' } },
    },
    {
      on: 'zoo1',
      caption: 'A log has no index, so the server reaches the `create` only by reading the session before it.',
      apache: {
        at: 'FileTxnSnapLog.processTransaction',
        thread: 'main',
        show: { op: 'hdr.type', zxid: 'hdr.zxid' },
        when: THE_SESSION,
      },
      ours: {
        file: '32-storage/tree-and-sessions.ts',
        at: 'applyTransaction',
        show: { op: 'header.type', zxid: 'header.zxid' },
        when: THE_SESSION,
      },
    },
    {
      on: 'zoo1',
      caption: 'The reader takes as many bytes as the length says, and expects the `B` right after them.',
      apache: { at: 'Util.readTxnBytes', thread: 'main' },
      ours: { file: READER, at: 'findEntryEnd', show: { position: 'startBytes' } },
    },
    {
      on: 'zoo1',
      caption: 'The body has the checksum that was written before the crash, so it is safe to decode.',
      apache: {
        at: 'FileTxnIterator.next',
        calls: 'SerializeUtils.deserializeTxn',
        thread: 'main',
        show: { checksum: 'crcValue', length: 'bytes.length' },
      },
      ours: {
        file: READER,
        at: 'TxnLogReader.next',
        calls: 'readTransactionAt',
        show: {
          checksum: 'this.window.memory.readUInt32BE(startBytes - this.window.baseBytes + 4)',
          length: 'endBytes - startBytes - ENTRY_OVERHEAD_BYTES',
        },
      },
      difference: 'As before, the two checksums cover different session IDs and timestamps.',
    },
    {
      on: 'zoo1',
      caption: 'Jute records carry no type, so the opcode in the header decides how the rest of the body is read.',
      apache: {
        at: 'SerializeUtils.deserializeTxn',
        calls: 'CreateTxn.deserialize',
        thread: 'main',
        show: { op: 'hdr.type', zxid: 'hdr.zxid' },
      },
      ours: {
        file: TXN,
        at: 'readTransaction',
        calls: 'readTxnBody',
        show: { op: 'header.type', zxid: 'header.zxid' },
      },
    },
    {
      on: 'zoo1',
      caption: 'The next length is 0, and that is all that marks the end of a log: the reader has reached the padding.',
      apache: {
        at: 'FileTxnIterator.next',
        calls: 'FileTxnIterator.goToNextLog',
        thread: 'main',
        show: { 'logs left': 'storedFiles.size' },
      },
      ours: { file: READER, at: 'TxnLogReader.resolveEnd', show: { reason: 'stopReason', position: 'this.offset' } },
      difference:
        'Zoowalk also checks that the rest of the file is zeros, so a damaged length cannot hide later entries.',
    },
  ],
} satisfies Scenario;
