/**
 * Gives errors a stack trace that points at the caller. An error raised by a socket or a timer has no frame from the
 * code that awaits it, and one thrown deep in argument validation loses that frame to the stack trace limit. The stack
 * is captured only on failure, because capturing it on every call would cost more than the call itself.
 *
 * @returns the result of `call`; a synchronous exception becomes a rejection
 */
export function withCallerStack<T>(call: () => Promise<T>): Promise<T> {
  try {
    return call().catch(rethrowWithCurrentStack);
  } catch (error) {
    return Promise.reject(captureStack(error));
  }
}

/** V8's async stack trace includes the functions that await this promise. */
function rethrowWithCurrentStack(error: unknown): never {
  throw captureStack(error);
}

function captureStack(error: unknown): unknown {
  // Some browsers lack `captureStackTrace`.
  if (error instanceof Error) Error.captureStackTrace?.(error, captureStack);
  return error;
}
