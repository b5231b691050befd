/** The part of `node:util` that the labs' checks use, for browsers. */
import { createCustomEqual } from 'fast-equals';

export { format, inspect } from 'node-inspect-extracted';

/** Like Node's, it distinguishes 0 from -0, and ignores properties that are not enumerable. */
export const isDeepStrictEqual: (a: unknown, b: unknown) => boolean = createCustomEqual({
  circular: true,
  createInternalComparator: (compare) => (a, b, _keyA, _keyB, _parentA, _parentB, state) =>
    typeof a === 'number' ? Object.is(a, b) : compare(a, b, state),
});
