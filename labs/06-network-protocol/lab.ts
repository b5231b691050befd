import { defineLab } from '../runner/manifest.js';

export default defineLab({
  title: 'Framing',
  goal: 'Find the messages in a byte stream, however the network has split it, and the steps within a multi.',
  file: 'framing.ts',
  effortMinutes: [45, 90],
  after: ['04'],
  points: 23,
  simulations: ['fragmented-frames'],
  gaps: [
    {
      id: '06.1',
      title: 'Finding the next frame',
      hints: [
        'The unread bytes are between `position` and `limit` of `buffer`. That range may be empty, or it may hold part of a length prefix, part of a frame, or many frames.',
        'Check in this order: has the length arrived, is it valid, and has the whole frame arrived? Only then advance.',
        'If you wait for the whole frame before validating its length, a peer that announces two gigabytes makes you buffer two gigabytes.',
      ],
    },
    {
      id: '06.2',
      title: 'Buffering a partial frame',
      hints: [
        'There are two buffers: the chunk, which you only borrow, and `pending`, which you own. `buffer` refers to one or the other.',
        'If nothing is buffered, the chunk is parsed in place. Otherwise it is appended to the buffered bytes. Whatever remains unread must end up at the start of `pending`, with its size in `pendingBytes`.',
        'The buffered bytes may include complete frames: the caller stops early to apply back-pressure, and later pushes an empty chunk to resume.',
        'Allocating a buffer of exactly the required size copies everything again for each chunk. Grow it by doubling instead. To move bytes within one Buffer, use copyWithin.',
      ],
    },
    {
      id: '06.3',
      title: 'Writing steps',
      hints: [
        "For each step, write a MultiHeader with the step's type, `done: false` and the result of `errOf`, and then the step's record.",
        'Always write the terminating header: { type: -1, done: true, err: -1 }.',
      ],
    },
    {
      id: '06.4',
      title: 'Reading steps',
      hints: [
        'Read a header, check whether it is the terminating one, let the caller read the step, and repeat.',
        "Three things might signal the end: the header's type, its `done` flag, or the end of the input. Which one is unambiguous? Consider the type of a failed step.",
      ],
    },
  ],
});
