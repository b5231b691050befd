import { setTimeout as sleep } from 'node:timers/promises';

/** @param description completes the error message: timed out waiting for… */
export async function withTimeout<T>(timeoutMs: number, description: string, promise: Promise<T>): Promise<T> {
  const controller = new AbortController();
  const timeout = sleep(timeoutMs, undefined, { signal: controller.signal }).then(() => {
    throw new Error(`timed out after ${timeoutMs / 1000} s waiting for ${description}`);
  });
  try {
    return await Promise.race([promise, timeout]);
  } finally {
    controller.abort();
    timeout.catch(() => {});
  }
}
