/**
 * Fences off the requests of a session that the client has given up (Zoowalk only).
 *
 * The client cannot tell when the server expires that session. Until then, a request that is delayed in the network can
 * still take effect, even after its retry in the next session has. Servers accept a session's requests only from its latest
 * connection, so the client resumes the session on a new one, and sends nothing.
 */
import type { Address, World } from '#00-introduction/world.js';
import { DEFAULT_MAX_BUFFER_BYTES } from '#04-serialization/binary-archive.js';
import { ConnectRequest } from '#05-jute/records/proto.js';
import { NO_ZXID } from '#06-network-protocol/ids.js';
import type { SessionCredentials } from '#10-client-cnxn/session/client-cnxn-options.js';
import { ClientCnxnSocket } from '#10-client-cnxn/session/client-cnxn-socket.js';
import { deferred } from '#runtime/deferred.js';

const RETRY_DELAY_MS = 500;

/**
 * @param main the next session's connection, whose server is known to have a quorum
 * @returns false if that connection ends first
 */
export async function fenceSession(
  world: World,
  main: ClientCnxnSocket,
  session: SessionCredentials,
  timeoutMs: number,
): Promise<boolean> {
  const { clock } = world;
  // The server may refuse a second connection, but then it expires the session within this time.
  const expiredMs = clock.monotonicMs() + 2 * timeoutMs;
  while (!main.isClosed) {
    if (clock.monotonicMs() > expiredMs || (await tryResume(world, main.address, session, timeoutMs / 3))) return true;
    await new Promise<void>((resolve) => void clock.schedule(RETRY_DELAY_MS, resolve, true));
  }
  return false;
}

/** @returns whether the server has replied, that it has moved the session or that the session is gone */
function tryResume(
  world: World,
  address: Address,
  { id: sessionId, password: passwd }: SessionCredentials,
  limitMs: number,
): Promise<boolean> {
  const { promise, resolve } = deferred<boolean>();
  // Resuming restarts the session's timeout, so ask for the shortest that the server allows.
  const request = { protocolVersion: 0, lastZxidSeen: NO_ZXID, timeOut: 1, sessionId, passwd, readOnly: false };
  const socket: ClientCnxnSocket = new ClientCnxnSocket(world, address, DEFAULT_MAX_BUFFER_BYTES, {
    onOpen: () => socket.send({ writeFrame: (archive) => ConnectRequest.write(archive, request) }),
    onFrame: () => resolve(true),
    onDrain: () => {},
    onConnectionLost: () => resolve(false),
  });
  const timer = world.clock.schedule(limitMs, () => resolve(false));
  return promise.finally(() => {
    timer.cancel();
    socket.close();
  });
}
