import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'One truth from a snapshot and a log',
  goal: 'Bring back exactly what was acknowledged from files that were written while everything changed, or say that it is not there.',
  file: 'recovery.ts',
  effortMinutes: [40, 90],
  after: [],
  points: 13,
  gaps: [
    {
      id: '32.1',
      title: 'The newest snapshot that can be used',
      hints: [
        'Go through `files.snapshots` in their order. What `files.load` throws tells you whether to try the next one.',
        'A disk that says "too many open files" says nothing about the snapshot. Only a `RecoveryError` does.',
        'Two different endings look alike: there was no snapshot at all, and there were some, none of which can be used.',
      ],
    },
    {
      id: '32.2',
      title: 'Is anything missing?',
      hints: [
        'Write down some numbers as they may follow each other: 5 and 6, 5 and 5, 5 and 7. Which of them is an error?',
        'The epoch is `zxid >> 32n`. A new leader counts from 1 again.',
        '`expectedNextZxid` of chapter 20 says which number should come. Is a smaller one an error?',
      ],
    },
    {
      id: '32.3',
      title: 'A transaction, once more',
      hints: [
        '`firstZxid` and `upTo` say what is to be repeated. Two of the fields are about the others as well.',
        '`applyTransaction` does what a transaction says. It tells of errors by its result, and here that is not worth a look. Why?',
        'Look for the gap before the transaction changes what the data have.',
      ],
    },
    {
      id: '32.4',
      title: 'From the right log on',
      hints: [
        '`logsFrom` finds the log that may have a transaction, and those after it.',
        'Which log is the last one? Ask after the empty ones are gone.',
      ],
    },
    {
      id: '32.5',
      title: 'Does it lead far enough?',
      hints: [
        'Any of those that were passed over may tell that there was more, not only the newest.',
        'The lower half of a zxid is `zxid & 0xffff_ffffn`.',
      ],
    },
    {
      id: '32.6',
      title: 'All of it together',
      hints: [
        'The parts are there: `loadNewestSnapshot`, `LogReplay`, `replayLogs` and `checkLogCoversSkippedSnapshots`, in this order.',
        'Whether there are logs has to be asked before the replay: it removes those in which nothing was ever written.',
        'For `isComplete`, compare the zxid in the digest of the snapshot with the last transaction that is there.',
      ],
    },
  ],
});
