/** A child process that a test drives by writing lines and waiting for output. */
import { HANG_TIMEOUT_MS, spawnManaged } from '#tests/processes/child-process.node.js';

export interface InteractiveProcess extends AsyncDisposable {
  /** Writes a line to stdin. */
  sendLine(line: string): void;
  /**
   * Waits until the output since the previous match contains the pattern.
   * @returns the output up to the end of the match
   * @throws {Error} (as a rejection) on exit or timeout
   */
  waitFor(pattern: RegExp, timeoutMs?: number): Promise<string>;
}

/**
 * Starts the process, merging its stdout and stderr. Lines end in LF, even if the process prints CRLF.
 * @param env added to this process's environment
 */
export function spawnInteractive(
  command: string,
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): InteractiveProcess {
  const child = spawnManaged(command, args, { stdio: ['pipe', 'pipe', 'pipe'], env: { ...process.env, ...env } });
  let unread = '';
  let hasExited = false;
  let wake = (): void => {};
  const exited = new Promise<void>((resolve) => {
    child.once('error', (error) => {
      unread += error.message;
    });
    child.once('close', () => {
      hasExited = true;
      wake();
      resolve();
    });
  });
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text: string) => {
      unread = (unread + text).replaceAll('\r\n', '\n');
      wake();
    });
  }
  // The next `waitFor` reports the exit.
  child.stdin?.on('error', () => {});

  return {
    sendLine: (line) => void child.stdin?.write(`${line}\n`),
    waitFor: (pattern, timeoutMs = HANG_TIMEOUT_MS) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => reject(new Error(`timeout after ${timeoutMs} ms waiting for ${pattern}:\n${unread}`)),
          timeoutMs,
        );
        wake = () => {
          const match = pattern.exec(unread);
          if (match) {
            const end = match.index + match[0].length;
            resolve(unread.slice(0, end));
            unread = unread.slice(end);
          } else if (hasExited) {
            reject(new Error(`${command} exited without printing ${pattern}:\n${unread}`));
          } else return;
          clearTimeout(timer);
          wake = () => {};
        };
        wake();
      }),
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
