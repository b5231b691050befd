/** Sends four-letter word commands to a server, and reads its state from the replies. */
import { connect } from 'node:net';
import { eventually } from '#tests/harness/eventually.node.js';
import { HANG_TIMEOUT_MS } from '#tests/processes/child-process.node.js';

/**
 * Sends the command and reads the reply until the server closes the connection.
 * @param host an IP address or host name
 * @param timeoutMs the socket's idle timeout
 * @throws {Error} (as a rejection) if the connection fails or times out
 */
export function sendFourLetterWord(
  port: number,
  command: string,
  host = '127.0.0.1',
  timeoutMs = HANG_TIMEOUT_MS,
): Promise<string> {
  return new Promise((resolve, reject) => {
    let reply = '';
    const socket = connect({ port, host, noDelay: true }, () => socket.write(command));
    socket.setEncoding('utf8');
    socket.setTimeout(timeoutMs, () =>
      socket.destroy(new Error(`timeout after ${timeoutMs} ms waiting for the end of the reply to ${command}`)),
    );
    socket.on('data', (text: string) => {
      reply += text;
    });
    socket.once('error', reject);
    socket.once('close', () => resolve(reply));
  });
}

/**
 * Returns the mode that `srvr` reports, such as `leader`, or null if the server is not serving.
 * @param timeoutMs the default suits polling. A single query needs longer, because a busy server replies late
 */
export async function readMode(port: number, timeoutMs = 1000): Promise<string | null> {
  const reply = await sendFourLetterWord(port, 'srvr', undefined, timeoutMs).catch(() => '');
  return /^Mode: (\S+)$/m.exec(reply)?.[1] ?? null;
}

/** @throws {Error} (as a rejection) on timeout; the message includes the server's log */
export function waitForMode(server: { readonly port: number; logText(): string }, mode: string): Promise<void> {
  return eventually(`the mode is ${mode}`, async () => (await readMode(server.port)) === mode, server.logText);
}

/** Returns a value that `mntr` reports, such as `zk_watch_count`, or NaN if the reply lacks it. */
export async function readMetric(port: number, name: string): Promise<number> {
  return Number(new RegExp(`^${name}\\t(.+)$`, 'm').exec(await sendFourLetterWord(port, 'mntr'))?.[1]);
}
