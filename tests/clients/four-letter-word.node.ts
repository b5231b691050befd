/** Sends a four-letter word command to a server. */
import { connect } from 'node:net';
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
