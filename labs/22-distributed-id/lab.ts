import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Unique IDs from reserved blocks',
  goal: 'Generate unique IDs without a request per ID, while clocks jump, connections break and workers crash.',
  file: 'id-block-allocator.ts',
  effortMinutes: [40, 80],
  after: [],
  points: 32,
  isClientSide: true,
  gaps: [
    {
      id: '22.1',
      title: 'Reserving a block',
      hints: [
        'Read the node, compute the next block, write its last ID, and only then add the block to `this.blocks`.',
        'Another client may reserve a block between your read and your write. Passing `stat.version` to `setData` turns that into a `BadVersion` error, after which you start over.',
        '`withRetry(client, run)` calls `run` again after each connection loss. What must `run` do first, so that it does not matter whether the previous write was applied?',
        '`ensurePath` creates an empty node, which `decodeHighWaterMark` reads as 0. So a missing node needs no special logic: create it and start over.',
      ],
    },
    {
      id: '22.2',
      title: 'Allocating an ID',
      hints: [
        'Each block has one candidate: the ID after `last`, or `min`, whichever is higher.',
        'When the clock goes back, `min` is below IDs that have already been allocated. Which of the two bounds applies then?',
        'Skip a block that ends below `min`, but keep it until a higher ID has been allocated. If the clock goes back before then, its IDs become usable again.',
      ],
    },
    {
      id: '22.3',
      title: 'Reserving ahead',
      hints: [
        'Only the last block matters: while an earlier block is in use, the last one is still full.',
        'Count only the IDs that can still be allocated. Once `min` has advanced, the IDs below it do not count.',
      ],
    },
    {
      id: '22.4',
      title: 'Sharing one refill',
      hints: [
        '`pendingRefill` holds the promise of the refill in flight. Later callers wait for the same promise.',
        'It must be reset to null when the refill settles, including when it fails. Use `finally`.',
        'An unhandled promise rejection terminates the process. Which promise here might not be awaited by any caller?',
        'A refill may bring fewer values than there are waiting callers, so `waitForNext` needs a loop: call `this.tryNext()`, and if it returns null, wait for `this.refill()`.',
        '`abortable(promise, signal)` waits for a promise until the signal is aborted. The underlying operation keeps running.',
      ],
    },
  ],
});
