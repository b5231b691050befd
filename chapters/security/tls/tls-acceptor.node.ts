/**
 * What becomes of those who connect to a port that takes TLS. Whoever gets in has shown his certificate, if he was asked for it.
 *
 * One port can take both those with TLS and those without: what comes first from the one is a handshake, and its first byte would
 * make the first frame of the other 352 MiB long. No request of HTTP begins with it either.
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
import type { TlsConfig } from '#security/tls/tls-config.js';

const HANDSHAKE_BYTE = 0x16;
const DEFAULT_MAX_HANDSHAKES = 256;
/** In a second handshake somebody who has got in could show any certificate, and nobody would look at it. */
const NO_RENEGOTIATION = { secureOptions: constants.SSL_OP_NO_RENEGOTIATION };

export interface TlsPolicy extends Pick<TlsConfig, 'clientAuth' | 'verifiesClientHost' | 'handshakeTimeoutMs'> {
  /** Whether those who connect without TLS are let in, too. */
  readonly allowsPlaintext: boolean;
  /** Most of those who are not through with TLS yet. Default, and 0 or less: as many as is sensible. */
  readonly maxHandshakes?: number;
  /** Asked before anything else is done for who connects. Default: everybody may come in. */
  readonly isOpen?: () => boolean;
}

export interface TlsAcceptorOptions {
  /** What is asked for whenever somebody connects: it may change. */
  readonly keys: { readonly current: tls.SecureContextOptions };
  readonly rules: TlsPolicy;
}

/**
 * @param onAccepted is handed each socket that gets in: one of TLS, or the one that has connected if he came without
 * @returns what is to be done with a socket that somebody has connected to
 */
export function createTlsAcceptor(
  log: Log,
  { keys, rules }: TlsAcceptorOptions,
  onAccepted: (socket: net.Socket) => void,
): (socket: net.Socket) => void {
  const { maxHandshakes = 0, isOpen = () => true } = rules;
  const pending = trackHandshakes(rules.handshakeTimeoutMs, maxHandshakes);
  let activeOptions = keys.current;
  const server = tls.createServer({
    ...activeOptions,
    ...NO_RENEGOTIATION,
    requestCert: rules.clientAuth !== 'none',
    // Node would do it in silence; `rejectionReason` says who it was, and why.
    rejectUnauthorized: false,
  });
  server.on('secureConnection', (socket) => {
    pending.complete(socket);
    const rejection = rejectionReason(socket, rules);
    if (rejection === null) onAccepted(socket);
    else reject(log, socket, rejection);
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    // Who connects and goes, to see whether somebody is there, is no news.
    if (error.code === 'ECONNRESET') socket.destroy();
    else reject(log, socket, error.code ?? error.message);
  });
  const startHandshake = (socket: net.Socket): void => {
    const { current } = keys;
    if (current !== activeOptions) server.setSecureContext({ ...current, ...NO_RENEGOTIATION });
    activeOptions = current;
    server.emit('connection', socket);
  };
  return (socket) => {
    // Nobody else listens yet.
    socket.on('error', () => {});
    if (!isOpen()) socket.destroy();
    else if (!pending.tryAdd(socket)) reject(log, socket, `${maxHandshakes} others have only begun`);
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
function trackHandshakes(timeoutMs: number, limit: number): HandshakeTracker {
  const pending = new PendingHandshakes(new RealClock(), timeoutMs, limit > 0 ? limit : DEFAULT_MAX_HANDSHAKES);
  // Node has no public link from a TLS socket to its TCP socket, but both have the same remote address.
  const byAddress = new Map<string, net.Socket>();
  const addressOf = ({ remoteAddress, remotePort }: net.Socket): string => `${remoteAddress} ${remotePort}`;
  return {
    tryAdd(socket) {
      if (limit > 0 && pending.isFull) return false;
      const address = addressOf(socket);
      pending.add(socket);
      byAddress.set(address, socket);
      socket.once('close', () => {
        pending.remove(socket);
        // A newer connection may have reused the address.
        if (byAddress.get(address) === socket) byAddress.delete(address);
      });
      return true;
    },
    complete(socket) {
      const address = addressOf(socket);
      pending.remove(byAddress.get(address) ?? socket);
      byAddress.delete(address);
    },
  };
}

/** The one by which somebody who was let in has proved who he is, in DER; null when he has not. */
export const certificateOf = (socket: net.Socket): Buffer | null =>
  socket instanceof tls.TLSSocket ? (socket.getPeerX509Certificate()?.raw ?? null) : null;

/** Who need not show a certificate, and does, has to show one that counts. */
function rejectionReason(socket: tls.TLSSocket, { clientAuth, verifiesClientHost }: TlsPolicy): string | null {
  if (clientAuth === 'none') return null;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return clientAuth === 'need' ? 'it shows no certificate' : null;
  if (!socket.authorized) return `its certificate does not count (${socket.authorizationError})`;
  const isHostMismatch = verifiesClientHost && !certificate.checkIP(normalizeHost(socket.remoteAddress ?? ''));
  return isHostMismatch ? 'its certificate does not name the address that it comes from' : null;
}

function reject(log: Log, socket: net.Socket, reason: string): void {
  const { remoteAddress: host = 'nobody', remotePort: port = 0 } = socket;
  log.warn(
    `refusing ${formatAddress({ host: normalizeHost(host), port })}, which does not get through with TLS: ${reason}`,
  );
  socket.destroy();
}

/** Looks at the first byte, and leaves it there. */
function peekFirstByte(socket: net.Socket, callback: (first: number) => void): void {
  socket.once('readable', () => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return peekFirstByte(socket, callback);
    socket.unshift(bytes);
    callback(bytes[0] as number);
  });
}
