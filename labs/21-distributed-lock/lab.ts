import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A lock without a herd',
  goal: 'One has it at a time, a release wakes one who waits, and who may have lost it is told.',
  file: 'lock-internals.ts',
  effortMinutes: [60, 120],
  after: [],
  points: 28,
  isClientSide: true,
  gaps: [
    {
      id: '21.1',
      title: 'Whom to wait for',
      hints: [
        'The names begin with ids, so sorting them as texts mixes the line up. `sequenceNumberOf(name, lockName)` gives the number, and null for a node of another kind.',
        '`findPredecessor` is not asked for the first one in line. If all waited for that one, all would wake up when it leaves.',
        'The one who waits may be of a kind that is not in `lockNames`: who wants to read waits only for those who write. So look for numbers that are lower than its own, not for its place in the list.',
      ],
    },
    {
      id: '21.2',
      title: 'Waiting',
      hints: [
        'A loop: `this.listContenders(signal)` tells who is there, `lockSpec.blocker(names, ownName)` who has to go first. When that one is gone, begin again: it may have given up in the middle of the line.',
        'Whoever calls `this.wake()` wants you to look again: put the `resolve` of a promise there before you look. What happens between the look and the wait is not missed then. A watch should wake only the wait that it was set for.',
        '`withRetry(client, run, signal)` asks again after a lost connection. The signal may be aborted while you wait for nothing but a watch: somebody has to wake you then, too.',
        'Only when you see that it is your turn set `isHeld`. And only when `client.status` is `connected`: else the session may be ending while you look.',
      ],
    },
    {
      id: '21.3',
      title: 'It may be lost',
      hints: [
        'When can somebody else have the turn at the earliest: when the client is `suspended`, or when it is `lost`?',
        'The number in the name begins at 0 again when the directory was created anew. What does ZooKeeper have that never does? `this.stat` is what it knows of the node.',
        'A program that slept reads `signal` before any timer of the client has fired. `client.status` looks at the clock.',
      ],
    },
    {
      id: '21.4',
      title: 'Coming and leaving',
      hints: [
        'When the answer to a create is lost there may be a node of yours whose name you do not know. `protectedCreate` looks for it before it creates another one.',
        'A node that stays behind stops everybody, for as long as your session lives. `guaranteedDelete` goes on until it is gone.',
        'In `acquireLock`, whatever `waitUntilAcquired` throws: the place has to be left. Its caller does not want to wait for that: `releaseInBackground`.',
      ],
    },
  ],
});
