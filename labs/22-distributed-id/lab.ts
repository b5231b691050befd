import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Ids that nobody else gets',
  goal: 'Make ids without asking for each, while clocks jump, connections break, and workers vanish.',
  file: 'id-block-allocator.ts',
  effortMinutes: [40, 80],
  after: [],
  points: 28,
  isClientSide: true,
  gaps: [
    {
      id: '22.1',
      title: 'A block is reserved',
      hints: [
        'Read the node, find out which numbers come next, write the last of them, and only then put the block into `this.blocks`.',
        'Between your read and your write somebody else may have done the same. `stat.version`, given to `setData`, turns that into a `BadVersion`. Then begin anew.',
        '`withRetry(client, run)` runs it again after each lost connection. What must `run` do first, so that it does not matter whether the last write was done?',
        '`ensurePath` creates a node without bytes, and `decodeHighWaterMark` reads them as 0. So a node that is not there needs no code of its own: create it, and begin anew.',
      ],
    },
    {
      id: '22.2',
      title: 'A number is given out',
      hints: [
        'In each block there is one candidate: the number behind `last`, or `min`, whichever is higher.',
        'When the clock goes back, `min` is below what was given out. Which of the two counts then?',
        'A block that ends below `min` is no use now. The clock may go back before anything is given out behind it.',
      ],
    },
    {
      id: '22.3',
      title: 'More is reserved in time',
      hints: [
        'Only the last block matters: as long as there is one behind it that is untouched, there is enough.',
        'What counts is what can still be given out. When `min` has moved on, the numbers below it are lost.',
      ],
    },
    {
      id: '22.4',
      title: 'One request for all who wait',
      hints: [
        '`pendingRefill` holds the promise of the refill that is under way. Who comes later waits for the same one.',
        'It has to be null again when the refill has ended, and also when that has failed: `finally`.',
        'A promise that is rejected, and for which nobody waits, ends the program. Whose is that here?',
        '`abortable(promise, signal)` waits for a promise, until somebody gives up. The promise does not hear of it.',
      ],
    },
  ],
});
