/** The signals that ask a program to stop. */

/** npm passes on the Ctrl-C that the terminal has sent to us already: two signals in so short a time are one. */
const DUPLICATE_SIGNAL_WINDOW_MS = 500;

/** Settles at the first signal that asks to stop. A second one, when stopping takes too long, ends the process at once. */
export function waitForShutdownSignal(): Promise<null> {
  return new Promise((resolve) => {
    let firstMs: number | null = null;
    const onSignal = (_: NodeJS.Signals, signalNumber: number): void => {
      const nowMs = performance.now();
      firstMs ??= nowMs;
      resolve(null);
      if (nowMs - firstMs > DUPLICATE_SIGNAL_WINDOW_MS) process.exit(128 + signalNumber);
    };
    process.on('SIGINT', onSignal);
    process.on('SIGTERM', onSignal);
    // Node forgets that `nohup` has told it to ignore this one; without a terminal there is nothing to hang up.
    if (![process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY)) process.on('SIGHUP', () => {});
  });
}
