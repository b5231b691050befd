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
import { addressText } from '#runtime/network-error.js';
import { plainHost } from '#runtime/node/real-network.node.js';
import { UnfinishedHandshakes } from '#security/tls/pending-handshakes.node.js';
import type { TlsConfig } from '#security/tls/tls-config.js';

const HANDSHAKE_BYTE = 0x16;
/** In a second handshake somebody who has got in could show any certificate, and nobody would look at it. */
const ONE_HANDSHAKE = { secureOptions: constants.SSL_OP_NO_RENEGOTIATION };

export interface TlsRules extends Pick<TlsConfig, 'clientAuth' | 'verifiesClientHost' | 'handshakeTimeoutMs'> {
  /** Whether those who connect without TLS are let in, too. */
  readonly takesPlain: boolean;
  /** Most of those who are not through with TLS yet. Default, and 0 or less: as many as is sensible. */
  readonly maxHandshakes?: number;
  /** Asked before anything else is done for who connects. Default: everybody may come in. */
  readonly isOpen?: () => boolean;
}

export interface TlsReception {
  /** What is asked for whenever somebody connects: it may change. */
  readonly keys: { readonly current: tls.SecureContextOptions };
  readonly rules: TlsRules;
}

/**
 * @param admit is handed each socket that gets in: one of TLS, or the one that has connected if he came without
 * @returns what is to be done with a socket that somebody has connected to
 */
export function receiveTls(
  log: Log,
  { keys, rules }: TlsReception,
  admit: (socket: net.Socket) => void,
): (socket: net.Socket) => void {
  const { maxHandshakes = 0, isOpen = () => true } = rules;
  const unfinished = new UnfinishedHandshakes(rules.handshakeTimeoutMs, maxHandshakes);
  let used = keys.current;
  const server = tls.createServer({
    ...used,
    ...ONE_HANDSHAKE,
    requestCert: rules.clientAuth !== 'none',
    // Node would do it in silence; `reasonToRefuse` says who it was, and why.
    rejectUnauthorized: false,
  });
  server.on('secureConnection', (socket) => {
    unfinished.finished(socket);
    const refusal = reasonToRefuse(socket, rules);
    if (refusal === null) admit(socket);
    else refuse(log, socket, refusal);
  });
  server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
    // Who connects and goes, to see whether somebody is there, is no news.
    if (error.code === 'ECONNRESET') socket.destroy();
    else refuse(log, socket, error.code ?? error.message);
  });
  const secure = (socket: net.Socket): void => {
    const { current } = keys;
    if (current !== used) server.setSecureContext({ ...current, ...ONE_HANDSHAKE });
    used = current;
    server.emit('connection', socket);
  };
  return (socket) => {
    // Nobody else listens yet.
    socket.on('error', () => {});
    if (!isOpen()) socket.destroy();
    else if (!unfinished.begun(socket)) refuse(log, socket, `${maxHandshakes} others have only begun`);
    else if (!rules.takesPlain) secure(socket);
    else {
      peek(socket, (first) => {
        if (first === HANDSHAKE_BYTE) return secure(socket);
        unfinished.finished(socket);
        admit(socket);
      });
    }
  };
}

/** The one by which somebody who was let in has proved who he is, in DER; null when he has not. */
export const certificateOf = (socket: net.Socket): Buffer | null =>
  socket instanceof tls.TLSSocket ? (socket.getPeerX509Certificate()?.raw ?? null) : null;

/** Who need not show a certificate, and does, has to show one that counts. */
function reasonToRefuse(socket: tls.TLSSocket, { clientAuth, verifiesClientHost }: TlsRules): string | null {
  if (clientAuth === 'none') return null;
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return clientAuth === 'need' ? 'it shows no certificate' : null;
  if (!socket.authorized) return `its certificate does not count (${socket.authorizationError})`;
  const isElsewhere = verifiesClientHost && !certificate.checkIP(plainHost(socket.remoteAddress ?? ''));
  return isElsewhere ? 'its certificate does not name the address that it comes from' : null;
}

function refuse(log: Log, socket: net.Socket, reason: string): void {
  const { remoteAddress: host = 'nobody', remotePort: port = 0 } = socket;
  log.warn(`refusing ${addressText({ host: plainHost(host), port })}, which does not get through with TLS: ${reason}`);
  socket.destroy();
}

/** Looks at the first byte, and leaves it there. */
function peek(socket: net.Socket, tell: (first: number) => void): void {
  socket.once('readable', () => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return peek(socket, tell);
    socket.unshift(bytes);
    tell(bytes[0] as number);
  });
}
