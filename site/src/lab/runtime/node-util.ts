/** The part of `node:util` that the labs' checks use, for browsers. */
import { createCustomEqual } from 'fast-equals';
import { inspect } from 'node-inspect-extracted';

export { format, inspect } from 'node-inspect-extracted';

// `inspect` shows an error's stack trace, which starts with the message only in V8.
if (!new Error('message').stack?.startsWith('Error: message')) {
  Object.defineProperty(Error.prototype, inspect.custom, { value: withMessageInStack, writable: true });
}

function withMessageInStack(this: Error): Error {
  const { stack = '' } = this;
  const value = [this, ...stack.trim().split('\n')].join('\n    at ');
  if (!stack.startsWith(String(this))) Reflect.defineProperty(this, 'stack', { value, writable: true });
  return this;
}

/** Like Node's, it distinguishes 0 from -0, and ignores properties that are not enumerable. */
export const isDeepStrictEqual: (a: unknown, b: unknown) => boolean = createCustomEqual({
  circular: true,
  createInternalComparator: (compare) => (a, b, _keyA, _keyB, _parentA, _parentB, state) =>
    typeof a === 'number' ? Object.is(a, b) : compare(a, b, state),
});
