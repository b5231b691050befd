import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'What may be purged',
  goal: 'Keep a folder small, and never remove a file that a start could need.',
  file: 'purge.ts',
  effortMinutes: [30, 75],
  after: [],
  points: 23,
  gaps: [
    {
      id: '27.1',
      title: 'Snapshots to rely on',
      hints: [
        'Go through `dirs.snapshots` in their order, and ask `dirs.isValid` about each.',
        'Each question may read gigabytes. When do you know enough?',
      ],
    },
    {
      id: '27.2',
      title: 'A verdict for each snapshot',
      hints: [
        'Three cases: it is one of `retained`; it is older than all of them; it is neither.',
        'The names decide whether it is one of them: `snapshot.5` and `snapshot.5.gz` have the same number.',
        'What is given comes newest first, and the verdicts are wanted oldest first. Leave the array that you were given as it is.',
      ],
    },
    {
      id: '27.3',
      title: 'A verdict for each log',
      hints: [
        'Write down a folder: logs 1, 10 and 20, and a snapshot of everything up to 15. In which log is transaction 16?',
        'A log goes on until the next one begins. So the last one that begins before the snapshot may go on behind it.',
      ],
    },
    {
      id: '27.4',
      title: 'The folders as they are now',
      hints: [
        'Since `validSnapshots` was found out, some of those snapshots may have gone. Only those count that are still there.',
        'With fewer than `retainCount` of them, nothing is known to be outdated.',
        'Somebody removes the files in your order, one by one, and the power may fail after each. Which order never leaves a snapshot without the logs after it?',
      ],
    },
    {
      id: '27.5',
      title: 'One file after the other',
      hints: [
        'Find the whole snapshots once. Then: judge, remove the first file that is outdated, and judge again.',
        'While a file is removed the server goes on. What you have found out before it is old news after it.',
        'Look whether you are stopped before each removal, also before the first.',
      ],
    },
    {
      id: '27.6',
      title: 'Again and again',
      hints: [
        '`clock.monotonicMs()` tells how long the purge took, and `clock.schedule(delayMs, run, true)` sets a timer that keeps no program from ending.',
        'A purge waits for the disk. Somebody may have called `stop` meanwhile, when there was no timer to cancel.',
      ],
    },
  ],
});
