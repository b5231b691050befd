/**
 * A program that a test talks with while it runs: it types lines, and waits until the program has said something.
 */
import { HANG_TIMEOUT_MS, spawnManaged } from '#testing/processes/child-process.node.js';

export interface InteractiveProcess extends AsyncDisposable {
  /** Types a line. */
  sendLine(line: string): void;
  /**
   * Waits until something that it printed since the last such wait matches.
   * @returns what it printed up to the end of the match
   * @throws {Error} (as a rejection) when it ends, or says nothing of the kind for very long
   */
  waitFor(pattern: RegExp): Promise<string>;
}

/**
 * Starts it. What it prints to its standard output and to its standard error is one text.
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
      unread += text;
      wake();
    });
  }
  // That it ended is told by the next `waitFor`.
  child.stdin?.on('error', () => {});

  return {
    sendLine: (line) => void child.stdin?.write(`${line}\n`),
    waitFor: (pattern) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => reject(new Error(`no ${pattern} in ${HANG_TIMEOUT_MS} ms:\n${unread}`)),
          HANG_TIMEOUT_MS,
        );
        wake = () => {
          const match = pattern.exec(unread);
          if (match) {
            const end = match.index + match[0].length;
            resolve(unread.slice(0, end));
            unread = unread.slice(end);
          } else if (hasExited) {
            reject(new Error(`${command} ended without ${pattern}:\n${unread}`));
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
