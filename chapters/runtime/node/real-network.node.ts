/**
 * The `Network` implementation backed by Node's TCP sockets. Nagle's algorithm is disabled, because higher layers
 * already batch their writes once per turn of the event loop.
 *
 * As in Apache ZooKeeper, a peer's half-close closes the connection. Data that was already written is still sent.
 */

import type { Buffer } from 'node:buffer';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import net from 'node:net';
import { invariant } from '#00-introduction/invariant.js';
import {
  type Address,
  type Connection,
  type ConnectionHandler,
  type Listener,
  type Log,
  type Network,
  NetworkError,
  type Timer,
} from '#00-introduction/world.js';
import type { Resolution } from '#runtime/dns/host-resolver.js';
import { systemResolver } from '#runtime/dns/system-resolver.node.js';
import { formatAddress, LOCALHOST, networkError } from '#runtime/network-error.js';
import { NO_BYTES } from '#runtime/no-bytes.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';

/** How long an ended, fully flushed connection waits for the peer to close its side. */
const LINGER_MS = 2000;
/** The idle time before the first keepalive probe. Shorter than the idle timeouts of common firewalls and load balancers. */
const KEEP_ALIVE_IDLE_MS = 60_000;

export class RealNetwork implements Network {
  protected readonly log: Log;
  /** The socket event that signals that the connection is established. */
  protected readonly openEvent: string = 'connect';

  constructor(log: Log) {
    this.log = log;
  }

  async listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    const server = net.createServer({ noDelay: true }, this.createAcceptor(accept));
    const close = await bindServer(server, address, this.log, backlog).catch((error: Error) => {
      // An invalid port is the caller's bug, and not a network failure.
      throw error instanceof RangeError ? error : toNetworkError(`cannot listen on ${formatAddress(address)}`, error);
    });
    server.on('error', (error) => this.log.warn(`cannot accept a connection on ${formatAddress(address)}`, error));
    const bound = server.address() as net.AddressInfo;
    return { address: { host: normalizeHost(bound.address), port: bound.port }, close: async () => close() };
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    let socket: net.Socket;
    // An abandoned address usually drops packets, and the attempt would last until its timeout.
    const lookup = createLookup(this.log, () => {
      if (socket.connecting) socket.destroy(new NetworkError('EHOSTMOVED', "the host's address has changed"));
    });
    try {
      socket = this.dial({ host: address.host, port: address.port, noDelay: true, lookup });
    } catch (error) {
      // Node throws synchronously for an invalid port. Report it asynchronously, like any other connection failure.
      socket = new net.Socket().destroy(error instanceof Error ? error : new Error(String(error)));
    }
    const connection = new RealConnection(socket, address);
    connection.setHandler(handler);
    if (this.openEvent !== 'connect') {
      socket.once('connect', () => {
        if (!connection.isEnded) handler.handshakeStarted?.();
      });
    }
    socket.once(this.openEvent, () => {
      connection.markOpen(this.certificateOf(socket));
      if (!connection.isEnded) handler.opened?.();
    });
    return connection;
  }

  protected dial(target: net.TcpNetConnectOpts): net.Socket {
    // `net.connect` also passes the options to the constructor. `Socket.connect` alone ignores `noDelay`.
    return net.connect(target);
  }

  /** The peer's certificate on an outgoing connection that has just opened, in DER. */
  protected certificateOf(_socket: net.Socket): Buffer | null {
    return null;
  }

  /** Creates the callback that handles accepted sockets. */
  protected createAcceptor(accept: (connection: Connection) => void): (socket: net.Socket) => void {
    return (socket) => acceptSocket(socket, accept);
  }
}

/**
 * Makes a server listen. For `localhost`, it also gets the connections to ::1, because Java's client picks one of a
 * name's addresses at random, and fails its first requests if that one refuses.
 * @returns a function that releases the port at once, and leaves the connections open
 */
export async function bindServer(
  server: net.Server,
  address: Address,
  log: Log,
  backlog?: number,
): Promise<() => void> {
  const listen = (each: net.Server, host: string, port: number): Promise<unknown> =>
    once(each.listen({ port, ...(host !== '' && { host }), ...(backlog !== undefined && { backlog }) }), 'listening');
  await listen(server, await resolveBindAddress(address.host, log), address.port);
  if (address.host !== LOCALHOST) return () => void server.close();
  const { allowHalfOpen } = server as net.ServerOpts;
  const ipv6 = net.createServer({ noDelay: true, allowHalfOpen }, (socket) => server.emit('connection', socket));
  try {
    await listen(ipv6, '::1', (server.address() as net.AddressInfo).port);
    ipv6.on('error', (error) => server.emit('error', error));
  } catch (error) {
    // Some clients would reach the other program. Any other error means that the machine has no IPv6.
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') {
      server.close();
      if (address.port === 0) return bindServer(server, address, log, backlog);
      throw error;
    }
  }
  return () => {
    ipv6.close();
    server.close();
  };
}

/** Picks the address to bind. IPv4 is preferred, because Java's servers bind and connect only to that one. */
async function resolveBindAddress(host: string, log: Log): Promise<string> {
  if (host === LOCALHOST) return '127.0.0.1';
  if (host === '' || net.isIP(host)) return host;
  const { addresses } = await systemResolver.resolve(host, log);
  return (addresses.find(({ family }) => family === 4) ?? addresses[0])?.address ?? host;
}

/**
 * Creates the `lookup` function for outgoing sockets. A name may resolve to all the servers of an ensemble, and the
 * first to accept a connection may not be serving, so each attempt starts at a random address. The system's preference
 * between IPv4 and IPv6 is preserved.
 * @param onAddressChanged called if the attempt used a last known address and a slow lookup then shows that the host
 * has moved
 */
function createLookup(log: Log, onAddressChanged: () => void): net.LookupFunction {
  return (host, options, callback) => {
    const onResolved = ({ addresses, refreshed }: Resolution): void => {
      const candidates = addresses.filter(({ family }) => !options.family || family === options.family);
      const preferred = candidates.filter(({ family }) => family === candidates[0]?.family);
      const first = preferred.length === 0 ? undefined : preferred[randomInt(preferred.length)];
      void refreshed?.then((fresh) => {
        if (fresh?.every(({ address }) => address !== first?.address)) onAddressChanged();
      });
      if (!first) callback(new NetworkError('ENOTFOUND', `${host} has no IPv${options.family} address`), '');
      else if (options.all) callback(null, [first, ...candidates.filter((other) => other !== first)]);
      else callback(null, first.address, first.family);
    };
    systemResolver.resolve(host, log).then(onResolved, (error: Error) => callback(error, ''));
  };
}

/** @param certificate the DER-encoded certificate with which the peer authenticated */
export function acceptSocket(
  socket: net.Socket,
  accept: (connection: Connection) => void,
  certificate: Buffer | null = null,
): void {
  const connection = new RealConnection(socket, { host: '', port: 0 });
  connection.markOpen(certificate);
  accept(connection);
  invariant('accepted-connection-has-a-handler', connection.hasHandler || socket.destroyed);
}

class RealConnection implements Connection {
  local: Address = { host: '', port: 0 };
  remote: Address;
  peerCertificate: Buffer | null = null;
  private readonly socket: net.Socket;
  private handler: ConnectionHandler | null = null;
  private failure: Error | null = null;
  private wasOpen = false;
  private ended = false;
  private needsDrain = false;
  private lingerTimer: Timer | undefined;

  constructor(socket: net.Socket, remote: Address) {
    this.socket = socket;
    this.remote = remote;
    // Register this first, because an unhandled 'error' event terminates the process.
    socket.on('error', (error) => {
      this.failure ??= error;
    });
  }

  get hasHandler(): boolean {
    return this.handler !== null;
  }

  get isEnded(): boolean {
    return this.ended;
  }

  get unsentBytes(): number {
    return this.socket.destroyed ? 0 : this.socket.writableLength;
  }

  /** Must be called as soon as the socket is open, because a closed socket no longer reports its addresses. */
  markOpen(peerCertificate: Buffer | null): void {
    this.peerCertificate = peerCertificate;
    this.wasOpen = true;
    const { localAddress, localPort, remoteAddress, remotePort } = this.socket;
    if (localAddress !== undefined) this.local = { host: normalizeHost(localAddress), port: localPort ?? 0 };
    if (remoteAddress !== undefined) this.remote = { host: normalizeHost(remoteAddress), port: remotePort ?? 0 };
  }

  setHandler(handler: ConnectionHandler): void {
    invariant('connection-handler-is-set-once', this.handler === null);
    this.handler = handler;
    this.socket.on('data', (chunk: Buffer) => {
      if (!this.ended) handler.data(chunk);
    });
    this.socket.once('close', () => {
      this.lingerTimer?.cancel();
      if (this.failure === null || (this.ended && this.socket.writableFinished)) return handler.closed(null);
      const context = this.wasOpen ? 'lost the connection to' : 'cannot connect to';
      handler.closed(toNetworkError(`${context} ${formatAddress(this.remote)}`, this.failure));
    });
  }

  write(bytes: Uint8Array): boolean {
    if (this.ended || !this.socket.writable) return true;
    // Node schedules a tick for each callback, so only a write that has to wait gets one. Over TLS, every write does.
    const isTls = 'encrypted' in this.socket;
    this.socket.write(bytes, isTls ? this.afterWrite : undefined);
    if (this.socket.writableLength === 0) return true;
    this.needsDrain = true;
    if (!isTls) this.socket.write(NO_BYTES, this.afterWrite);
    return false;
  }

  pause(): void {
    if (!this.ended) this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  allowHalfOpen(): void {
    this.socket.allowHalfOpen = true;
  }

  enableKeepAlive(): void {
    const enable = (): void => void this.socket.setKeepAlive(true, KEEP_ALIVE_IDLE_MS);
    // Node replaces the underlying socket when it tries another address of the host.
    if (this.socket.connecting) this.socket.once('connect', enable);
    else enable();
  }

  end(): void {
    if (this.ended) return;
    this.ended = true;
    this.socket.end();
    // Keep reading and discard the input. Closing with unread data would send a reset, and the peer could lose the last
    // bytes sent to it. The wait ends as soon as the peer closes its side.
    this.socket.resume();
    this.socket.once('finish', () => {
      this.lingerTimer = REAL_CLOCK.schedule(LINGER_MS, () => this.socket.destroy());
    });
  }

  destroy(): void {
    this.ended = true;
    this.socket.destroy();
  }

  /** Stands in for 'drain', which Node emits only if the high-water mark was exceeded. */
  private readonly afterWrite = (): void => {
    if (!this.needsDrain || this.socket.destroyed || this.socket.writableLength > 0) return;
    this.needsDrain = false;
    if (!this.ended) this.handler?.drained?.();
  };
}

/** Converts an IPv4-mapped IPv6 address to IPv4, and strips the zone ID from a link-local address. */
export function normalizeHost(host: string): string {
  return host.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '');
}

function toNetworkError(context: string, error: Error): NetworkError {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : 'UNKNOWN';
  return networkError(code, context, error.message);
}
