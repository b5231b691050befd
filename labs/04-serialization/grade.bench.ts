/** How the archives do with much to write. */
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { slope } from '../runner/checks/bench-checks.js';

export default [
  slope({
    gap: '04.1',
    name: 'a byte costs the same at the end of a long message as at its beginning',
    invariant: 'The work for a message grows with its length, and no faster.',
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
