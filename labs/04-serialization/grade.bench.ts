/** The scaling benchmark for lab 4: the cost of writing long messages. */
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { slope } from '../runner/checks/bench-checks.js';

export default [
  slope({
    gap: '04.1',
    name: 'the cost per byte does not grow with the length of the message',
    invariant: 'The cost of writing a message is linear in its length.',
    points: 2,
    unit: 'ints',
    sizes: [4000, 16_000, 64_000],
    limit: 1.5,
    prepare: (size) => () => {
      const archive = new BinaryOutputArchive(16);
      for (let value = 0; value < size; value++) archive.writeInt(value);
    },
  }),
];
