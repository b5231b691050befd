/** Handles the signals that request a graceful shutdown. */

/** npm forwards the Ctrl-C that the terminal has already delivered, so signals within this window count as one. */
const DUPLICATE_SIGNAL_WINDOW_MS = 500;

/** Resolves at the first SIGINT or SIGTERM. A later one exits immediately, in case the shutdown hangs. */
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
    // Node.js resets the SIGHUP disposition that `nohup` sets, so ignore the signal when there is no terminal.
    if (![process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY)) process.on('SIGHUP', () => {});
  });
}
