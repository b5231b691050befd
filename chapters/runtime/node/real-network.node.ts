/**
 * TCP through Node's sockets. Delays by Nagle's algorithm are off: replies are put together above, once a turn.
 *
 * A peer that ends its side has closed the connection, as in Apache ZooKeeper: what was written before is still sent.
 */
import type { Buffer } from 'node:buffer';
import { randomInt } from 'node:crypto';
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
} from '#00-introduction/world.js';
import type { Resolution } from '#runtime/dns/host-resolver.js';
import { systemResolver } from '#runtime/dns/system-resolver.node.js';
import { formatAddress, networkError } from '#runtime/network-error.js';

/** How long a connection that was ended, with everything sent, waits for the peer to close it too. */
const LINGER_MS = 2000;

export class RealNetwork implements Network {
  protected readonly log: Log;
  /** What a socket tells when it can be used. */
  protected readonly openEvent: string = 'connect';

  constructor(log: Log) {
    this.log = log;
  }

  async listen(address: Address, accept: (connection: Connection) => void, backlog?: number): Promise<Listener> {
    const toListenError = (error: Error): NetworkError =>
      toNetworkError(`cannot listen on ${formatAddress(address)}`, error);
    const host = await resolveBindAddress(address.host, this.log).catch((error: Error) =>
      Promise.reject(toListenError(error)),
    );
    const server = net.createServer({ noDelay: true }, this.createAcceptor(accept));
    return new Promise((resolve, reject) => {
      server.once('error', (error) => reject(toListenError(error)));
      server.once('listening', () => {
        server.removeAllListeners('error');
        server.on('error', (error) => this.log.warn(`cannot accept a connection on ${formatAddress(address)}`, error));
        resolve(new RealListener(server));
      });
      server.listen({ port: address.port, ...(host !== '' && { host }), ...(backlog !== undefined && { backlog }) });
    });
  }

  connect(address: Address, handler: ConnectionHandler): Connection {
    let socket: net.Socket;
    // An abandoned address usually drops packets, and the attempt would last until its timeout.
    const lookup = createLookup(this.log, () => {
      if (socket.connecting) socket.destroy(new NetworkError('EHOSTMOVED', 'its address has changed'));
    });
    try {
      socket = this.dial({ host: address.host, port: address.port, noDelay: true, lookup });
    } catch (error) {
      // Node throws at once for a port that can't be; to the caller that is a failure like others, and comes later.
      socket = new net.Socket().destroy(error instanceof Error ? error : new Error(String(error)));
    }
    const connection = new RealConnection(socket, address);
    connection.setHandler(handler);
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

  /** What is done with a socket that somebody has connected to. */
  protected createAcceptor(accept: (connection: Connection) => void): (socket: net.Socket) => void {
    return (socket) => acceptSocket(socket, accept);
  }
}

/**
 * One address is listened on. `localhost`, and many other names, have one of IPv4 and one of IPv6; Java listens on the
 * first, and connects to it only.
 */
async function resolveBindAddress(host: string, log: Log): Promise<string> {
  if (host === '' || net.isIP(host)) return host;
  const { addresses } = await systemResolver.resolve(host, log);
  return (addresses.find(({ family }) => family === 4) ?? addresses[0])?.address ?? host;
}

/**
 * A name may have the address of each server behind it, and the first that takes a connection may be one that does not serve.
 * So each attempt begins with any of them. IPv4 and IPv6 stay in the order in which the system prefers them.
 * @param onAddressChanged called if the attempt went to a last known address, and a slow lookup then shows that the host has left it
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

/** @param certificate by which the peer has proved who it is, in DER */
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

class RealListener implements Listener {
  readonly address: Address;
  private readonly server: net.Server;

  constructor(server: net.Server) {
    const bound = server.address() as net.AddressInfo;
    this.address = { host: normalizeHost(bound.address), port: bound.port };
    this.server = server;
  }

  close(): Promise<void> {
    // The port is free at once. Node's own callback is no use: it waits until every connection is gone.
    this.server.close();
    return Promise.resolve();
  }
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
  private lingerTimer: NodeJS.Timeout | undefined;

  constructor(socket: net.Socket, remote: Address) {
    this.socket = socket;
    this.remote = remote;
    // Listened to from the start, since Node stops the process at an error that nobody listens to.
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

  /** To be called as soon as the socket is open: a closed one does not know its addresses any more. */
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
    this.socket.on('data', (chunk) => {
      if (!this.ended) handler.data(chunk);
    });
    this.socket.once('close', () => {
      clearTimeout(this.lingerTimer);
      if (this.failure === null || (this.ended && this.socket.writableFinished)) return handler.closed(null);
      const context = this.wasOpen ? 'lost the connection to' : 'cannot connect to';
      handler.closed(toNetworkError(`${context} ${formatAddress(this.remote)}`, this.failure));
    });
  }

  write(bytes: Uint8Array): boolean {
    if (this.ended || !this.socket.writable) return true;
    this.socket.write(bytes, this.afterWrite);
    if (this.socket.writableLength === 0) return true;
    this.needsDrain = true;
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

  end(): void {
    if (this.ended) return;
    this.ended = true;
    this.socket.end();
    // What still comes is read and thrown away: to close with bytes unread would break the connection, and the peer
    // could lose what was sent to it last. A peer that closes as well ends the wait at once.
    this.socket.resume();
    this.socket.once('finish', () => {
      this.lingerTimer = setTimeout(() => this.socket.destroy(), LINGER_MS);
    });
  }

  destroy(): void {
    this.ended = true;
    this.socket.destroy();
  }

  /** Node's own 'drain' only comes after more than a mark was written; this is called after every write. */
  private readonly afterWrite = (): void => {
    if (!this.needsDrain || this.socket.destroyed || this.socket.writableLength > 0) return;
    this.needsDrain = false;
    if (!this.ended) this.handler?.drained?.();
  };
}

/** An IPv4 peer of an IPv6 socket is shown as IPv4, and a link-local address without the name of its interface. */
export function normalizeHost(host: string): string {
  return host.replace(/^::ffff:(?=\d+\.)/i, '').replace(/%.*$/, '');
}

function toNetworkError(context: string, error: Error): NetworkError {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : 'UNKNOWN';
  return networkError(code, context, error.message);
}
