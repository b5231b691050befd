/** Asks a server one of the four-letter words. */
import { connect } from 'node:net';
import { HANG_TIMEOUT_MS } from '#testing/processes/child-process.node.js';

/**
 * Sends the word and collects the answer until the server closes the connection.
 * @param host an address, or a name
 * @param timeoutMs how long the server may be silent
 * @throws {Error} (as a rejection) when there is no connection, or no end of the answer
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
      socket.destroy(new Error(`no end of the answer to ${command} in ${timeoutMs} ms`)),
    );
    socket.on('data', (text: string) => {
      reply += text;
    });
    socket.once('error', reject);
    socket.once('close', () => resolve(reply));
  });
}
