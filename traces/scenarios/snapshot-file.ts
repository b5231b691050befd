import type { Scenario } from '../scenario.js';
import {
  applyStep,
  FREQUENT_SNAPSHOTS,
  restart,
  SNAPSHOT_THREAD_STARTS,
  untilSnapshotsAreWritten,
} from './shared/storage.js';

const WRITER = '20-data-files/snapshot-writer.ts';
const READER = '20-data-files/snapshot-reader.ts';
const PAYOUT = { path: '/payout' };

export default {
  chapter: 20,
  title: 'A snapshot is written and read back',
  setting: 'With `snapCount=2`, `create /payout batch=7` sets off a snapshot. Then `zoo1` is killed and restarts.',
  config: FREQUENT_SNAPSHOTS,
  async run(stage) {
    await stage.startAll();
    const client = await stage.connect(1);
    await untilSnapshotsAreWritten(stage, 1);
    await stage.record();
    await client.run('create /payout batch=7');
    await untilSnapshotsAreWritten(stage, 2);
    await restart(stage);
  },
  steps: [
    applyStep('0x2', 'The tree now has `/payout`, and the log has enough transactions for a snapshot.'),
    { ...SNAPSHOT_THREAD_STARTS, isDetail: true },
    {
      on: 'zoo1',
      caption:
        'The file is named after the last applied zxid, and every byte for it passes through a running checksum.',
      apache: { at: 'SnapStream.getOutputStream', thread: 'snapshot', show: { file: 'file.path' } },
      ours: { file: '32-storage/snapshot-task.ts', at: 'writeSnapshot', show: { file: 'path' } },
      difference: 'Zoowalk gives the file its final name only once it is complete.',
    },
    {
      on: 'zoo1',
      caption: 'After the header come the sessions and the table of ACLs, to which the znodes will refer by number.',
      apache: {
        at: 'FileSnap.serialize',
        calls: 'SerializeUtils.serializeSnapshot',
        thread: 'snapshot',
        show: { sessions: 'sessions.baseCount' },
      },
      ours: { file: WRITER, at: 'SnapshotWriter.writeHeader', show: { sessions: 'sessionTimeoutsMs.size' } },
    },
    {
      on: 'zoo1',
      caption: 'Each znode is written with its full path and after its parent, so the file needs no lists of children.',
      apache: {
        at: 'DataTree.serializeNode',
        calls: 'DataTree.serializeNodeData',
        thread: 'snapshot',
        show: { path: 'pathString', data: 'nodeCopy.data', ACL: 'nodeCopy.acl' },
        when: PAYOUT,
      },
      ours: { file: WRITER, at: 'writeNode', show: { path: 'path', data: 'data', ACL: 'aclId' }, when: PAYOUT },
    },
    {
      on: 'zoo1',
      caption: 'The first seal follows the tree: the checksum of everything so far, and the string `/`.',
      apache: { at: 'SnapStream.sealStream', thread: 'snapshot', show: { checksum: 'os.cksum.adler' } },
      ours: { file: WRITER, at: 'SnapshotWriter.seal', calls: 'writeLong', show: { checksum: 'this.adler.value' } },
      difference: 'The checksums differ because the files contain session IDs and timestamps.',
    },
    {
      on: 'zoo1',
      caption: 'After the restart, the server looks for that `/` at the end, a cheap test for an unfinished snapshot.',
      apache: {
        at: 'FileSnap.findNValidSnapshots',
        calls: 'SnapStream.isValidSnapshot',
        thread: 'main',
        show: { file: 'f.path' },
      },
      ours: { file: '20-data-files/snapshot-format.ts', at: 'isPlausibleSnapshot', show: { file: 'file.path' } },
    },
    {
      on: 'zoo1',
      caption:
        'The server opens the newest candidate, and keeps the older one in case this one turns out to be corrupt.',
      apache: {
        at: 'FileSnap.deserialize',
        calls: 'SnapStream.getInputStream',
        thread: 'main',
        show: { file: 'snap.path' },
      },
      ours: { file: READER, at: 'readSnapshot', show: { file: 'source.path' } },
    },
    {
      on: 'zoo1',
      caption: '`/payout` goes into the tree as soon as it is read, before any checksum has vouched for it.',
      apache: {
        at: 'DataTree.deserialize',
        calls: 'NodeHashMapImpl.put',
        thread: 'main',
        show: { path: 'path', data: 'node.data' },
        when: PAYOUT,
      },
      ours: {
        file: '32-storage/database/data-files.ts',
        at: 'restoreNode',
        show: { path: 'nodePath', data: 'node.data' },
        when: PAYOUT,
      },
    },
    {
      on: 'zoo1',
      caption:
        "The reader's checksum equals the seal, but one flipped bit in a znode would have ruled out the whole file.",
      apache: { at: 'SnapStream.checkSealIntegrity', thread: 'main', show: { checksum: 'is.cksum.adler' } },
      ours: { file: READER, at: 'verifySeal', calls: 'readLong', show: { checksum: 'expected' } },
    },
  ],
} satisfies Scenario;
