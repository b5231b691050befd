/** TCP with TLS, by Node's own: a `Network` like the other. */
import type { Buffer } from 'node:buffer';
import type net from 'node:net';
import { isIP } from 'node:net';
import tls from 'node:tls';
import type { Connection, Log } from '#00-introduction/world.js';
import { acceptSocket, RealNetwork } from '#runtime/node/real-network.node.js';
import { certificateOf, receiveTls, type TlsReception } from '#security/tls/tls-acceptor.node.js';

export interface TlsEnds extends Pick<TlsReception, 'keys'> {
  /** For those who are accepted. Default: `STRICT`. */
  readonly rules?: TlsReception['rules'];
  /** For connecting, as `tls.connect` takes it. */
  readonly options?: tls.ConnectionOptions;
}

const STRICT = { clientAuth: 'need', verifiesClientHost: false, handshakeTimeoutMs: 5000, takesPlain: false } as const;

export class TlsNetwork extends RealNetwork {
  protected override readonly openEvent: string = 'secureConnect';
  private readonly ends: Required<TlsEnds>;

  constructor(log: Log, ends: TlsEnds) {
    super(log);
    this.ends = { rules: STRICT, options: {}, ...ends };
  }

  protected override dial(target: net.TcpNetConnectOpts): net.Socket {
    const { host = '' } = target;
    const { keys, options } = this.ends;
    const socket = tls.connect({
      ...(isIP(host) === 0 && { servername: host }),
      ...keys.current,
      ...options,
      ...target,
    });
    return socket.setNoDelay(true);
  }

  protected override certificateOf(socket: net.Socket): Buffer | null {
    return certificateOf(socket);
  }

  protected override receiver(accept: (connection: Connection) => void): (socket: net.Socket) => void {
    return receiveTls(this.log, this.ends, (socket) => acceptSocket(socket, accept, certificateOf(socket)));
  }
}
