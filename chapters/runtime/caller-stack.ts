/**
 * An error that a socket or a timer brings has their stack: not a line of it belongs to the program that waits for it. One
 * that is thrown deep in a check has that line at the end, where it is cut off. Here both get the stack that leads to the
 * caller. That costs next to nothing while all goes well; a stack taken at each call would cost more than the call.
 *
 * @returns what the call returns; a rejection when it throws
 */
export function withCallerStack<T>(call: () => Promise<T>): Promise<T> {
  try {
    return call().catch(rethrowWithCurrentStack);
  } catch (error) {
    return Promise.reject(captureStack(error));
  }
}

/** V8 knows who waits for the promise to which this belongs. */
function rethrowWithCurrentStack(error: unknown): never {
  throw captureStack(error);
}

function captureStack(error: unknown): unknown {
  // Not every browser has it.
  if (error instanceof Error) Error.captureStackTrace?.(error, captureStack);
  return error;
}
