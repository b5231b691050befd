/**
 * Waits for a server that is starting, until it has opened a session: to accept a connection is not enough.
 *
 * Apache's server loses some connections that come while it starts: they stay open and are never answered. So an
 * attempt without an answer is not waited for; another one is begun beside it, and the first answer counts.
 */
import { connect, type Socket } from 'node:net';
import { FrameParser } from '#06-network-protocol/framing.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { assertSessionOpened, connectFrame } from '../load/handshake.js';
import { headerOnlyTemplate } from '../load/request-ring.js';

/** When the next attempt begins: after one that failed, and beside one that has no answer yet. */
const RETRY_DELAY_MS = 2;
const HEDGE_DELAY_MS = 10;

/**
 * @returns when a session was opened, in the time of `performance.now()`
 * @throws {Error} (as a rejection) when none was within `timeoutMs`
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
        () => reject(new Error(`the server opened no session in ${timeoutMs / 1000} s`)),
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

/** Opens a session and closes it. A connection that fails is just closed. */
function openSession(port: number, onOpened: () => void): Socket {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true });
  const parser = new FrameParser(1024);
  socket.once('connect', () => socket.write(connectFrame()));
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk) => {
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
