import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Purging old logs and snapshots',
  goal: 'Keep the data directory small, and never delete a file that recovery could need.',
  file: 'purge.ts',
  effortMinutes: [30, 75],
  after: [],
  points: 26,
  gaps: [
    {
      id: '27.1',
      title: 'Finding valid snapshots',
      hints: [
        'Iterate over `dirs.snapshots` in order, and call `dirs.isValid` on each.',
        'Each call may read gigabytes. When can you stop?',
      ],
    },
    {
      id: '27.2',
      title: 'Classifying snapshots',
      hints: [
        'There are three cases: a snapshot that is in `retained`, one that is older than every retained snapshot, and any other snapshot.',
        'Compare by name to decide whether a snapshot is retained: `snapshot.5` and `snapshot.5.gz` have the same zxid.',
        'The input is newest first, but the result must be oldest first. Do not modify the input array.',
      ],
    },
    {
      id: '27.3',
      title: 'Classifying logs',
      hints: [
        'Try an example: logs 1, 10 and 20, and a snapshot at zxid 15. Which log contains transaction 16?',
        'A log continues until the next one starts, so the last log that starts before the snapshot may continue past it.',
      ],
    },
    {
      id: '27.4',
      title: 'Planning a purge',
      hints: [
        'Some of `validSnapshots` may have been deleted since they were verified. Count only those that still exist.',
        'If fewer than `retainCount` valid snapshots remain, no file is known to be outdated.',
        'The caller deletes the files one by one in your order, and power may be lost after any deletion. Which order never leaves a snapshot without the logs that follow it?',
      ],
    },
    {
      id: '27.5',
      title: 'Deleting outdated files',
      hints: [
        'Find the valid snapshots once. Then call `planPurge`, and delete the outdated files in its order.',
        'The server keeps running during a deletion, and a plan holds only while its retained snapshots exist.',
        'Check `isStopped` before every deletion, including the first.',
      ],
    },
    {
      id: '27.6',
      title: 'Purging periodically',
      hints: [
        'Use `clock.monotonicMs()` to measure the purge. `clock.schedule(delayMs, run, true)` sets a timer that does not keep the process alive.',
        'A purge waits for the disk. `stop` may be called during that wait, when there is no timer to cancel.',
      ],
    },
  ],
});
