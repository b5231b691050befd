/**
 * Accepts connections on a TLS port: runs the handshake and checks the client's certificate.
 *
 * With port unification, one port serves both TLS and plaintext, told apart by the first byte. A TLS handshake starts
 * with 0x16, which as the first byte of a ZooKeeper frame would mean a length of 352 MiB. No HTTP request starts with
 * it either.
 */
import type { Buffer } from 'node:buffer';
import { constants } from 'node:crypto';
import type net from 'node:net';
import tls from 'node:tls';
import type { Log } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';
import { RealClock } from '#runtime/node/real-clock.node.js';
import { normalizeHost } from '#runtime/node/real-network.node.js';
import { PendingHandshakes } from '#runtime/pending-handshakes.js';
import { HandshakeStats } from '#security/tls/handshake-stats.js';
import type { TlsConfig } from '#security/tls/tls-config.js';
import type { TlsKeys } from '#security/tls/tls-keys.node.js';

const HANDSHAKE_BYTE = 0x16;
const DEFAULT_MAX_HANDSHAKES = 256;
/** A renegotiation or a resumption would skip the certificate check. Node's server can resume only from a ticket. */
const ONE_FULL_HANDSHAKE = { secureOptions: constants.SSL_OP_NO_RENEGOTIATION | constants.SSL_OP_NO_TICKET };

export interface TlsPolicy extends Pick<TlsConfig, 'clientAuth' | 'verifiesClientHost' | 'handshakeTimeoutMs'> {
  /** Whether plaintext connections are accepted too (port unification). */
  readonly allowsPlaintext: boolean;
  /** The limit on pending handshakes. If it is omitted, zero or negative, `DEFAULT_MAX_HANDSHAKES` applies. */
  readonly maxHandshakes?: number;
  /** Checked first for each connection; false closes it before the handshake. By default the port is always open. */
  readonly isOpen?: () => boolean;
  readonly stats?: HandshakeStats;
}

export interface TlsAcceptorOptions {
  /** Read for each connection, because certificates can be reloaded. */
  readonly keys: Pick<TlsKeys, 'current'> & Partial<Pick<TlsKeys, 'forClient' | 'forHost'>>;
  readonly rules: TlsPolicy;
}

/**
 * @param onAccepted receives each accepted socket: a TLS socket, or the TCP socket of a plaintext connection
 * @returns the handler for a TCP server's new connections
 */
export function createTlsAcceptor(
  log: Log,
  { keys, rules }: TlsAcceptorOptions,
  onAccepted: (socket: net.Socket) => void,
): (socket: net.Socket) => void {
  const { maxHandshakes = 0, isOpen = () => true, stats = new HandshakeStats() } = rules;
  const pending = trackHandshakes(rules.handshakeTimeoutMs, maxHandshakes, stats);
  let activeOptions = keys.current;
  const hostContexts = new WeakMap<tls.SecureContextOptions, tls.SecureContext>();
  const server = tls.createServer({
    ...activeOptions,
    ...ONE_FULL_HANDSHAKE,
    requestCert: rules.clientAuth !== 'none',
    // Node would reject silently; `rejectionReason` lets us log the client and the reason.
    rejectUnauthorized: false,
    SNICallback(host, done) {
      const options = keys.forHost?.(host) ?? activeOptions;
      if (options === activeOptions) return done(null);
      if (!hostContexts.has(options)) hostContexts.set(options, tls.createSecureContext(options));
      done(null, hostContexts.get(options));
    },
  });
  applyPartialTrustChain(server, activeOptions);
  server.on('secureConnection', (socket) => {
    pending.complete(socket);
    const rejection = rejectionReason(socket, rules);
    if (rejection === null) onAccepted(socket);
    else {
      stats.failed++;
      reject(log, socket, rejection);
    }
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    stats.failed++;
    // Health checks connect and disconnect at once, which is not worth a log line.
    if (error.code === 'ECONNRESET') socket.destroy();
    else reject(log, socket, error.code ?? error.message);
  });
  const startHandshake = (socket: net.Socket): void => {
    const { current } = keys;
    if (current !== activeOptions) {
      server.setSecureContext({ ...current, ...ONE_FULL_HANDSHAKE });
      applyPartialTrustChain(server, current);
      activeOptions = current;
    }
    server.emit('connection', socket);
  };
  return (socket) => {
    // The socket has no other error listener yet, and an unhandled error would end the process.
    socket.on('error', () => {});
    if (!isOpen()) {
      stats.droppedEarly++;
      socket.destroy();
    } else if (!pending.tryAdd(socket))
      reject(log, socket, `too many pending handshakes (the limit is ${maxHandshakes})`);
    else if (!rules.allowsPlaintext) startHandshake(socket);
    else {
      peekFirstByte(socket, (first) => {
        if (first === HANDSHAKE_BYTE) return startHandshake(socket);
        pending.complete(socket);
        onAccepted(socket);
      });
    }
  };
}

/**
 * `tls.Server` ignores the option `allowPartialTrustChain`, so this sets it on the server's internal context. If a
 * Node.js release renames these fields, verification only becomes stricter.
 */
function applyPartialTrustChain(server: tls.Server, { allowPartialTrustChain }: tls.SecureContextOptions): void {
  const { _sharedCreds: secureContext } = server as { _sharedCreds?: tls.SecureContext };
  if (allowPartialTrustChain) secureContext?.context?.setAllowPartialTrustChain?.();
}

interface HandshakeTracker {
  /** @returns false if the socket must be rejected */
  tryAdd(socket: net.Socket): boolean;
  /** @param socket the TCP socket, or the TLS socket that wraps it */
  complete(socket: net.Socket): void;
}

/**
 * By default a new connection evicts the oldest pending one. When thousands of clients reconnect at once, that evicts
 * handshakes that are nearly done, so a configured `limit` (above 0) rejects the new connection instead.
 */
function trackHandshakes(timeoutMs: number, limit: number, stats: HandshakeStats): HandshakeTracker {
  const pending = new PendingHandshakes(new RealClock(), timeoutMs, limit > 0 ? limit : DEFAULT_MAX_HANDSHAKES);
  // Node has no public link from a TLS socket to its TCP socket, but both have the same remote address.
  const byAddress = new Map<string, net.Socket>();
  const addressOf = ({ remoteAddress, remotePort }: net.Socket): string => `${remoteAddress} ${remotePort}`;
  const counted = new WeakSet<net.Socket>();
  const remove = (socket: net.Socket): void => {
    pending.remove(socket);
    if (counted.delete(socket)) stats.outstanding--;
  };
  return {
    tryAdd(socket) {
      if (pending.isFull) stats.overLimit++;
      if (limit > 0 && pending.isFull) return false;
      const address = addressOf(socket);
      pending.add(socket);
      counted.add(socket);
      stats.outstanding++;
      byAddress.set(address, socket);
      socket.once('close', () => {
        remove(socket);
        // A newer connection may have reused the address.
        if (byAddress.get(address) === socket) byAddress.delete(address);
      });
      return true;
    },
    complete(socket) {
      const address = addressOf(socket);
      remove(byAddress.get(address) ?? socket);
      byAddress.delete(address);
    },
  };
}

/** The peer's certificate in DER, or null if it presented none. */
export const certificateOf = (socket: net.Socket): Buffer | null =>
  socket instanceof tls.TLSSocket ? (socket.getPeerX509Certificate()?.raw ?? null) : null;

/** Even when a client certificate is optional, one that is presented must be valid. */
function rejectionReason(socket: tls.TLSSocket, { clientAuth, verifiesClientHost }: TlsPolicy): string | null {
  if (clientAuth === 'none') return null;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return clientAuth === 'need' ? 'no client certificate' : null;
  if (!socket.authorized) return `invalid client certificate (${socket.authorizationError})`;
  const isHostMismatch = verifiesClientHost && !certificate.checkIP(normalizeHost(socket.remoteAddress ?? ''));
  return isHostMismatch ? 'the client certificate does not match the source address' : null;
}

function reject(log: Log, socket: net.Socket, reason: string): void {
  const { remoteAddress: host = 'unknown', remotePort: port = 0 } = socket;
  log.warn(`rejected the TLS connection from ${formatAddress({ host: normalizeHost(host), port })}: ${reason}`);
  socket.destroy();
}

/** Reads the first byte without consuming it. */
function peekFirstByte(socket: net.Socket, callback: (first: number) => void): void {
  socket.once('readable', () => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return peekFirstByte(socket, callback);
    socket.unshift(bytes);
    callback(bytes[0] as number);
  });
}
