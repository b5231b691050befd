/** Ends a command that has been interrupted, even if the server does not reply. */
import type { Clock, Timer } from '#00-introduction/world.js';
import { onAbort } from '#runtime/on-abort.js';

/** How long an interrupted command waits for the replies that tell it what it has changed. */
export const INTERRUPT_GRACE_MS = 1000;

/** The reason of a command's aborted signal. */
export class Interruption extends Error {
  override readonly name = 'Interruption';
}

/**
 * Waits for a command, but for at most the grace period once its signal is aborted.
 * @param clock undefined if the shell has no client, and so no requests to wait for
 */
export function untilAbandoned(command: Promise<void>, signal: AbortSignal, clock: Clock | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    let timer: Timer | undefined;
    const unsubscribe = onAbort(signal, () => {
      const error = new Interruption('Interrupted. Requests without a reply may still take effect.');
      timer = clock?.schedule(INTERRUPT_GRACE_MS, () => reject(error));
    });
    void command.then(resolve, reject).finally(() => {
      unsubscribe();
      timer?.cancel();
    });
  });
}
