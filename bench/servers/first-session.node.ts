/**
 * Waits until a starting server establishes a session. Accepting a TCP connection is not enough.
 *
 * Apache's server never answers some connections that arrive during startup, and leaves them open. Attempts are
 * therefore hedged: if one has no reply yet, another starts in parallel, and the first reply wins.
 */
import { connect, type Socket } from 'node:net';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { assertSessionOpened, connectFrame } from '../load/handshake.js';
import { headerOnlyTemplate } from '../load/request-ring.js';

/** The delay before the next attempt: after a failed one, and after one that has no reply yet. */
const RETRY_DELAY_MS = 2;
const HEDGE_DELAY_MS = 10;

/**
 * @returns the `performance.now()` time at which the first session was established
 * @throws {Error} (as a rejection) if no session is established within `timeoutMs`
 */
export async function waitForFirstSession(port: number, timeoutMs: number): Promise<number> {
  const sockets = new Set<Socket>();
  let retryTimer: NodeJS.Timeout | undefined;
  let timeoutTimer: NodeJS.Timeout | undefined;
  try {
    return await new Promise<number>((resolve, reject) => {
      const attempt = () => {
        const socket = openSession(port, () => resolve(performance.now()));
        sockets.add(socket);
        retryTimer = setTimeout(attempt, HEDGE_DELAY_MS);
        const hedgeTimer = retryTimer;
        socket.once('close', () => {
          sockets.delete(socket);
          if (retryTimer !== hedgeTimer) return;
          clearTimeout(retryTimer);
          retryTimer = setTimeout(attempt, RETRY_DELAY_MS);
        });
      };
      timeoutTimer = setTimeout(
        () => reject(new Error(`timed out after ${timeoutMs / 1000} s waiting for the server to accept a session`)),
        timeoutMs,
      );
      attempt();
    });
  } finally {
    clearTimeout(timeoutTimer);
    for (const socket of sockets) socket.removeAllListeners('close').destroySoon();
    clearTimeout(retryTimer);
  }
}

/** Opens a session and closes it. On any error, closes the connection silently. */
function openSession(port: number, onOpened: () => void): Socket {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  const parser = new FrameParser(1024);
  socket.once('connect', () => socket.write(connectFrame()));
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    try {
      parser.push(chunk);
      const hasResponse = parser.next();
      if (hasResponse) assertSessionOpened(parser);
      parser.saveRemainder();
      if (!hasResponse) return;
      onOpened();
      socket.end(headerOnlyTemplate(OpCode.closeSession).frame);
    } catch {
      socket.destroy();
    }
  });
  return socket;
}
