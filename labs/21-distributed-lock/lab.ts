import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'A lock without the herd effect',
  goal: 'One client holds the lock at a time, a release wakes one waiter, and a holder that may have lost the lock is notified.',
  file: 'lock-internals.ts',
  effortMinutes: [60, 120],
  after: [],
  points: 39,
  isClientSide: true,
  simulations: ['paused-lock-holder'],
  gaps: [
    {
      id: '21.1',
      title: 'Finding the predecessor',
      hints: [
        'The names start with random IDs, so sorting them as strings gives the wrong order. `sequenceNumberOf(name, lockName)` returns the sequence number, or null for a node with another lock name.',
        '`findPredecessor` should not return the head of the queue. If every contender watched that node, all of them would wake up when it is deleted.',
        "The waiter's own lock name might not be in `lockNames`: a reader waits only for writers. Its node is then missing from the sorted list, so compare sequence numbers instead of looking up its index.",
      ],
    },
    {
      id: '21.2',
      title: 'Waiting for the lock',
      hints: [
        'Your blocker can leave without ever having held the lock. What does its deletion tell you, and how do you find out the rest?',
        'Use a loop: list the queue with `this.listContenders(signal)`, ask `lockSpec.blocker(names, ownName)`, set a watch on that node with `getData`, wait, and start over. `NoNode` means that the blocker has already left. Any event uses up the watch, not only a deletion.',
        'A call to `this.wake()` means that you should check again. Assign the `resolve` function of a promise to it before you list the queue, so that no event between the read and the wait is missed. A watch should wake only the wait that it was set for.',
        'Every request can fail with a connection loss or be aborted, so wrap it in `withRetry(client, run, signal)` and pass it the signal. The signal may also be aborted while you are waiting only for a watch, and that must wake you too.',
        "A read-only server also answers reads, from a tree that may be stale or hold uncommitted writes. If there is no blocker but `client.status` is not `connected`, wait with `client.until('connected', { signal })` and list the queue again.",
      ],
    },
    {
      id: '21.3',
      title: 'Losing the lock',
      hints: [
        'What is the earliest point at which another client can hold the lock: when this client is `suspended`, or when it is `lost`?',
        'Sequence numbers restart at 0 when the directory is recreated. Clocks stall and go back. Which number in ZooKeeper only ever increases? `this.stat` holds the metadata of the node.',
        "After a pause, a process can read `signal` before any of the client's timers has fired. `client.status` checks the clock.",
        'Call `this.invalidate` for every status but `connected`, and have the `signal` getter pass `client.status` to `onStatusChange` before it returns `this.controller.signal`.',
      ],
    },
    {
      id: '21.4',
      title: 'Acquiring and releasing',
      hints: [
        'If the reply to a create is lost, you may own a node whose name you do not know. `protectedCreate` searches for it before creating another.',
        'On `NoNode`, create the directory with `ensurePath` and `CreateMode.container`, and try again. Use a loop, because the server may delete an empty container at any time.',
        'A leftover node blocks all other contenders for as long as your session lasts. `guaranteedDelete` retries until the node is gone. Call `this.invalidate` first, and ignore an error only if the status is `lost`.',
        'In `acquireLock`, the node must be released if `waitUntilAcquired` throws, regardless of the error. The client may be disconnected, so use `releaseInBackground`. If it returns false, start over with a new node.',
      ],
    },
  ],
});
