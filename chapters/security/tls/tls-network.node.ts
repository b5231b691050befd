/** A `Network` whose connections use TLS, built on Node's `tls` module. */
import type { Buffer } from 'node:buffer';
import type net from 'node:net';
import { isIP } from 'node:net';
import tls from 'node:tls';
import type { Connection, Log } from '#00-introduction/world.js';
import { acceptSocket, RealNetwork } from '#runtime/node/real-network.node.js';
import { certificateOf, createTlsAcceptor, type TlsAcceptorOptions } from '#security/tls/tls-acceptor.node.js';

export interface TlsNetworkOptions extends Pick<TlsAcceptorOptions, 'keys'> {
  /** The policy for incoming connections. Default: `STRICT_POLICY`. */
  readonly rules?: TlsAcceptorOptions['rules'];
  /** Passed to `tls.connect` for outgoing connections. */
  readonly options?: tls.ConnectionOptions;
}

const STRICT_POLICY = {
  clientAuth: 'need',
  verifiesClientHost: false,
  handshakeTimeoutMs: 5000,
  allowsPlaintext: false,
} as const;

export class TlsNetwork extends RealNetwork {
  protected override readonly openEvent: string = 'secureConnect';
  private readonly config: Required<TlsNetworkOptions>;

  constructor(log: Log, config: TlsNetworkOptions) {
    super(log);
    this.config = { rules: STRICT_POLICY, options: {}, ...config };
  }

  protected override dial(target: net.TcpNetConnectOpts): net.Socket {
    const { host = '' } = target;
    const { keys, options } = this.config;
    const socket = tls.connect({
      ...(isIP(host) === 0 && { servername: host }),
      ...(keys.forClient ?? keys.current),
      ...options,
      ...target,
    });
    return socket.setNoDelay(true);
  }

  protected override certificateOf(socket: net.Socket): Buffer | null {
    return certificateOf(socket);
  }

  protected override createAcceptor(accept: (connection: Connection) => void): (socket: net.Socket) => void {
    return createTlsAcceptor(this.log, this.config, (socket) => acceptSocket(socket, accept, certificateOf(socket)));
  }
}
