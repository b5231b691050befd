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
import { normalizeHost } from '#runtime/node/real-network.node.js';
import { PendingHandshakes } from '#security/tls/pending-handshakes.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';

const HANDSHAKE_BYTE = 0x16;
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
  const pending = new PendingHandshakes(rules.handshakeTimeoutMs, maxHandshakes);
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
