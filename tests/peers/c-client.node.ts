/**
 * Runs ZooKeeper's C client, cli_mt, against any server, with one command or interactively. The program does not wait
 * for replies, so send each line only after the previous reply.
 */

import { assertInstalled, cClientBinary, peers } from '#tests/peers/peers.node.js';
import { HANG_TIMEOUT_MS, type RunResult, runProgram, spawnManaged } from '#tests/processes/child-process.node.js';

export const isCClientInstalled = (): boolean => peers.cClient.isInstalled();

/**
 * Runs one command, such as `get /a`. All output goes to `stderr`, and the exit code is always 0, so look for `rc = `.
 * @throws {Error} (as a rejection) if the client is not installed or hangs
 */
export function runCClient(port: number, command: string, host = '127.0.0.1'): Promise<RunResult> {
  assertInstalled(peers.cClient);
  return runProgram(cClientBinary, ['-h', `${host}:${port}`, '-c', command]);
}

export interface CClient extends AsyncDisposable {
  /** Writes a line to stdin. */
  sendLine(line: string): void;
  /**
   * Waits until the output since the previous match contains the pattern.
   * @returns the output up to the end of the match
   * @throws {Error} (as a rejection) on exit or timeout
   */
  waitFor(pattern: RegExp): Promise<string>;
}

/** Starts the client and waits until it has a session. */
export async function openCClient(port: number, host = '127.0.0.1'): Promise<CClient> {
  assertInstalled(peers.cClient);
  const child = spawnManaged(cClientBinary, ['-h', `${host}:${port}`], { stdio: ['pipe', 'pipe', 'pipe'] });
  let unread = '';
  let hasExited = false;
  let wake = () => {};
  const exited = new Promise<void>((resolve) => {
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

  const client: CClient = {
    sendLine: (line) => void child.stdin?.write(`${line}\n`),
    waitFor: (pattern) =>
      new Promise((resolve, reject) => {
        const timer = setTimeout(
          () => reject(new Error(`timeout after ${HANG_TIMEOUT_MS} ms waiting for ${pattern}:\n${unread}`)),
          HANG_TIMEOUT_MS,
        );
        wake = () => {
          const match = pattern.exec(unread);
          if (match) {
            const end = match.index + match[0].length;
            resolve(unread.slice(0, end));
            unread = unread.slice(end);
          } else if (hasExited) {
            reject(new Error(`the C client exited without printing ${pattern}:\n${unread}`));
          } else return;
          clearTimeout(timer);
          wake = () => {};
        };
        wake();
      }),
    [Symbol.asyncDispose]: async () => {
      child.stdin?.end('quit\n');
      child.kill('SIGKILL');
      await exited;
    },
  };
  await client.waitFor(/CONNECTED_STATE\n/);
  return client;
}
