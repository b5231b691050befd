/**
 * An HTTP server with limits on connections and idle time. An optional acceptor sees each socket first, which is how
 * TLS and port unification are added.
 */
import http from 'node:http';
import type net from 'node:net';

export interface HttpLimits {
  readonly maxConnections: number;
  /** An idle connection is closed after this time, unless `isBusy` reports a request and the client's side is open. */
  readonly idleTimeoutMs: number;
  /** The time limit for receiving a whole request. Default: Node's. */
  readonly requestTimeoutMs?: number;
  readonly isBusy?: (socket: net.Socket) => boolean;
}

/** Creates a connection listener that passes each socket that it accepts to `admit`. */
export type SocketAcceptor = (admit: (socket: net.Socket) => void) => (socket: net.Socket) => void;

/** Jetty's replies to OPTIONS, for a servlet's URL and for any other. HAProxy's default health check is `OPTIONS /`. */
export const SERVLET_OPTIONS = { Allow: 'GET, HEAD, POST, TRACE, OPTIONS' } as const;
export const DEFAULT_OPTIONS = { Allow: 'GET, HEAD, TRACE, OPTIONS' } as const;

export class HttpListener {
  private readonly http: http.Server;
  private readonly sockets = new Set<net.Socket>();

  /** Without an `acceptor`, every connection is served as plain HTTP. */
  constructor(
    handler: http.RequestListener,
    { maxConnections, idleTimeoutMs, requestTimeoutMs, isBusy }: HttpLimits,
    acceptor: SocketAcceptor | null = null,
  ) {
    // A client such as `nc` closes its side after the request. By default, Node.js would drop a reply that is not ready.
    this.http = Object.assign(http.createServer(handler), { httpAllowHalfOpen: true });
    if (acceptor !== null) this.installAcceptor(acceptor);
    this.http.prependListener('connection', (socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
    this.http.maxConnections = maxConnections;
    if (requestTimeoutMs !== undefined) this.http.requestTimeout = requestTimeoutMs;
    this.http.setTimeout(idleTimeoutMs, (socket) => {
      if (socket.readableEnded || !isBusy?.(socket)) socket.destroy();
    });
  }

  /** An empty `host` listens on all interfaces. */
  listen(port: number, host: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.http.once('error', reject);
      this.http.listen(host === '' ? { port } : { port, host }, () => {
        this.http.off('error', reject);
        // A failed accept, such as EMFILE, must not crash the process that serves ZooKeeper clients.
        this.http.on('error', () => {});
        resolve();
      });
    });
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.http.close(() => resolve());
      // This includes sockets that are still in the acceptor.
      for (const socket of this.sockets) socket.destroy();
    });
  }

  /** Wraps the built-in `connection` listener of Node's HTTP server, which serves any socket passed to it. */
  private installAcceptor(acceptor: SocketAcceptor): void {
    const [serve] = this.http.listeners('connection') as [(socket: net.Socket) => void];
    this.http.removeAllListeners('connection');
    this.http.on(
      'connection',
      acceptor((socket) => serve.call(this.http, socket)),
    );
  }
}
