import type { Scenario, Step } from '../scenario.js';
import { restart } from './shared/storage.js';

const RECOVERY = '32-storage/recovery.ts';
const THE_SET = { zxid: '0x4' };
const OPEN_LOG = { at: 'FileTxnIterator.createInputArchive', thread: 'main', show: { file: 'logFile.path' } } as const;

const replayStep = (zxid: string, caption: string): Step => ({
  on: 'zoo1',
  caption,
  apache: {
    at: 'FileTxnSnapLog.processTransaction',
    thread: 'main',
    show: { op: 'hdr.type', zxid: 'hdr.zxid' },
    when: { zxid },
  },
  ours: {
    file: '32-storage/tree-and-sessions.ts',
    at: 'applyTransaction',
    show: { op: 'header.type', zxid: 'header.zxid' },
    when: { zxid },
  },
});

export default {
  chapter: 32,
  title: 'Recovery from disk',
  setting:
    '`zoo1` was killed, and now starts again. `snapshot.2` has `/payout` at `batch=7`, and `log.3` has a new session and its write of `batch=8`.',
  async run(stage) {
    await stage.startAll();
    await (await stage.connect(1)).run('create /payout batch=7');
    // A startup takes a snapshot.
    await restart(stage);
    await (await stage.connect(1)).run('set /payout batch=8');
    await restart(stage, { record: true });
  },
  steps: [
    {
      on: 'zoo1',
      caption: 'The server cannot tell a crash from a clean shutdown, so every startup runs the same recovery.',
      apache: { at: 'ZKDatabase.loadDataBase', thread: 'main', show: { 'last zxid': 'dataTree.lastProcessedZxid' } },
      ours: { file: '32-storage/startup/open-database.ts', at: 'openDatabase' },
    },
    {
      on: 'zoo1',
      caption: 'Recovery has two phases: it loads a snapshot, and then replays the log from there.',
      apache: { at: 'FileTxnSnapLog.restore', thread: 'main' },
      ours: { file: RECOVERY, at: 'recover' },
    },
    {
      on: 'zoo1',
      caption: 'The newest snapshot leaves the least to replay, and `snapshot.0` is the fallback if it is corrupt.',
      apache: {
        at: 'FileSnap.deserialize',
        calls: 'SnapStream.getInputStream',
        thread: 'main',
        show: { file: 'snap.path', candidates: 'snapList.size' },
      },
      ours: {
        file: RECOVERY,
        at: 'loadNewestSnapshot',
        calls: 'files.load',
        show: { file: 'file.name', candidates: 'snapshots.length' },
      },
    },
    {
      on: 'zoo1',
      caption:
        "Replay starts after the zxid in the snapshot's name, even if a fuzzy snapshot already has later writes.",
      apache: {
        at: 'FileTxnSnapLog.fastForwardFromEdits',
        thread: 'main',
        show: { 'last zxid': 'dt.lastProcessedZxid' },
      },
      ours: { file: RECOVERY, at: 'replayLogs', show: { 'last zxid': 'replay.firstZxid - 1n' } },
    },
    {
      on: 'zoo1',
      caption: 'The server first opens the last log that starts before zxid `0x3`, and skips both of its entries.',
      apache: { ...OPEN_LOG, when: { file: 'log.1' } },
      ours: null,
      difference: 'Zoowalk sees that `log.3` starts at exactly the zxid it needs, and does not read the older log.',
    },
    {
      on: 'zoo1',
      caption: 'This log holds the only copy of everything that happened after the snapshot.',
      apache: { ...OPEN_LOG, when: { file: 'log.3' } },
      ours: { file: '32-storage/database/data-files.ts', at: 'DataFiles.replay', show: { file: 'name' } },
    },
    replayStep('0x3', 'Sessions are replayed like znodes, so a client can resume its session after the crash.'),
    {
      on: 'zoo1',
      caption: 'Zoowalk checks that each zxid follows the previous one, because a gap means that a log is missing.',
      apache: null,
      ours: { file: RECOVERY, at: 'checkNoGap', show: { 'last zxid': 'last', zxid: 'next' }, when: THE_SET },
      difference: "Apache's server does not look for gaps, and would start without the missing transactions.",
    },
    replayStep('0x4', 'The transaction holds the new data and the new version, so applying it twice would do no harm.'),
    {
      on: 'zoo1',
      caption: "The tree's digest equals the logged one, which confirms that replay has rebuilt the tree correctly.",
      apache: {
        at: 'DataTree.compareDigest',
        thread: 'main',
        show: { zxid: 'header.zxid', 'logged digest': 'digest.treeDigest', "tree's digest": 'nodes.hash.hash' },
        when: THE_SET,
      },
      ours: {
        file: RECOVERY,
        at: 'LogReplay.add',
        calls: 'onTxnApplied',
        show: {
          zxid: 'header.zxid',
          'logged digest': 'digest.treeDigest',
          "tree's digest": 'this.data.tree.digest.value',
        },
        when: THE_SET,
      },
      difference: "A digest covers the znodes' timestamps, so the two runs have different ones.",
    },
    {
      on: 'zoo1',
      caption: 'The tree again has every acknowledged write, and a new snapshot saves it before any client is served.',
      apache: {
        at: 'FileTxnSnapLog.save',
        calls: 'FileSnap.serialize',
        thread: 'main',
        show: { file: 'snapshotFile.path' },
      },
      ours: { file: '32-storage/snapshot-task.ts', at: 'takeSnapshot', calls: 'writeSnapshot', show: { file: 'name' } },
    },
  ],
} satisfies Scenario;
