/** Ports for servers that have to know each other's before they start. */
import { createSocket, type Socket } from 'node:dgram';
import { createServer } from 'node:net';

const HOST = '127.0.0.1';
const LOWEST_PORT = 15_000;
const FIRST_EPHEMERAL_PORT = 32_768;
/** Long enough to start a server, and for a test to kill and restart it. */
const RESERVATION_MS = 300_000;
let nextPort = LOWEST_PORT + Math.floor(Math.random() * (FIRST_EPHEMERAL_PORT - LOWEST_PORT));

/**
 * Returns an unused TCP port. For the next few minutes no other call returns it, in this process or any other, so the
 * caller need not listen on it at once.
 *
 * The port is below the ephemeral range. Otherwise an outgoing connection could take it; a client that polls for the server
 * could even connect to itself.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = nextPort;
    nextPort = port + 1 < FIRST_EPHEMERAL_PORT ? port + 1 : LOWEST_PORT;
    const reservation = await reserve(port);
    if (reservation === null) continue;
    if (await isFree(port)) {
      setTimeout(() => reservation.close(), RESERVATION_MS).unref();
      return port;
    }
    reservation.close();
  }
}

/**
 * The UDP port with the same number serves as a machine-wide lock: it does not conflict with the TCP port, and the operating
 * system releases it when the process exits.
 * @returns null if the port is already reserved
 */
function reserve(port: number): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', () => socket.close(() => resolve(null)));
    socket.bind({ port, address: HOST, exclusive: true }, () => resolve(socket));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, HOST, () => server.close(() => resolve(true)));
  });
}
