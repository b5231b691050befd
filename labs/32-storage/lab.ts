import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Recovery from a snapshot and a log',
  goal: 'Recover exactly the acknowledged state from a fuzzy snapshot and the transaction logs, or fail if data is missing.',
  file: 'recovery.ts',
  effortMinutes: [40, 90],
  after: [],
  points: 14,
  simulations: ['fuzzy-snapshot'],
  gaps: [
    {
      id: '32.1',
      title: 'Loading the newest usable snapshot',
      hints: [
        'Iterate over `files.snapshots` in order. The error that `files.load` throws tells you whether to try the next one.',
        'A disk error such as "too many open files" does not mean that the snapshot is corrupt. Only a `RecoveryError` does.',
        'Distinguish two outcomes: there was no snapshot at all, or there were snapshots but none was usable.',
      ],
    },
    {
      id: '32.2',
      title: 'Detecting gaps in the log',
      hints: [
        'Consider some pairs of zxids: 5 then 6, 5 then 5, and 5 then 7. Which of them is a gap?',
        'The epoch is `zxid >> 32n`. A new leader restarts the counter at 1.',
        '`expectedNextZxid` from chapter 20 returns the zxid that should come next. Is a lower one an error?',
      ],
    },
    {
      id: '32.3',
      title: 'Replaying a transaction',
      hints: [
        '`firstZxid` and `upTo` bound the transactions to replay. Update `lastTimeMs` and `lastSessions` even for transactions outside that range.',
        '`applyTransaction` applies a transaction and reports errors in its result. Why can you ignore the result here?',
        'Check for a gap before applying the transaction, which changes the last zxid.',
      ],
    },
    {
      id: '32.4',
      title: 'Choosing the logs to replay',
      hints: [
        '`logsFrom` returns the log that may contain a zxid, and all later logs.',
        'Decide which log is the last one only after removing the unwritten logs.',
      ],
    },
    {
      id: '32.5',
      title: 'Detecting a missing log tail',
      hints: [
        'Any skipped snapshot can prove that transactions are missing, not only the newest.',
        'The counter of a zxid is `zxid & 0xffff_ffffn`.',
      ],
    },
    {
      id: '32.6',
      title: 'Full recovery',
      hints: [
        'Combine `loadNewestSnapshot`, `LogReplay`, `replayLogs` and `checkLogCoversSkippedSnapshots`, in that order.',
        'Create one `DigestVerifier`, pass it to `LogReplay`, and call its `finish` after the replay, before you read its totals.',
        'Before you replay, record whether any logs exist, because the replay removes unwritten logs.',
        "For `isComplete`, compare the zxid in the snapshot's digest with the last recovered zxid.",
      ],
    },
  ],
});
