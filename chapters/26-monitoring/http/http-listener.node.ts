/**
 * An HTTP server at a port of its own, with a limit on all that those who connect can make it hold. Somebody may stand at its
 * door, and let in those who get through with TLS, or both kinds.
 */
import http from 'node:http';
import type net from 'node:net';

export interface HttpLimits {
  readonly maxConnections: number;
  /** A connection that is silent for longer is closed, unless `isBusy` says that its request is being answered. */
  readonly idleTimeoutMs: number;
  /** For all that a client sends at a time. Default: Node's. */
  readonly requestTimeoutMs?: number;
  readonly isBusy?: (socket: net.Socket) => boolean;
}

/** @param admit takes the sockets that get in */
export type SocketAcceptor = (admit: (socket: net.Socket) => void) => (socket: net.Socket) => void;

export class HttpListener {
  private readonly http: http.Server;
  private readonly sockets = new Set<net.Socket>();

  /** @param acceptor default: everybody gets in */
  constructor(
    handler: http.RequestListener,
    { maxConnections, idleTimeoutMs, requestTimeoutMs, isBusy }: HttpLimits,
    acceptor: SocketAcceptor | null = null,
  ) {
    this.http = http.createServer(handler);
    if (acceptor !== null) this.installAcceptor(acceptor);
    this.http.prependListener('connection', (socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
    this.http.maxConnections = maxConnections;
    if (requestTimeoutMs !== undefined) this.http.requestTimeout = requestTimeoutMs;
    this.http.setTimeout(idleTimeoutMs, (socket) => {
      if (!isBusy?.(socket)) socket.destroy();
    });
  }

  /** @param host empty: all addresses of this machine */
  listen(port: number, host: string): Promise<void> {
    return new Promise((resolve, reject) => {
      this.http.once('error', reject);
      this.http.listen(host === '' ? { port } : { port, host }, () => {
        this.http.off('error', reject);
        // A connection that could not be accepted, for want of files perhaps, must not end the server that serves clients.
        this.http.on('error', () => {});
        resolve();
      });
    });
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.http.close(() => resolve());
      // Also those that have not got in yet.
      for (const socket of this.sockets) socket.destroy();
    });
  }

  /** Node's HTTP server serves whatever socket its first listener is handed. */
  private installAcceptor(acceptor: SocketAcceptor): void {
    const [serve] = this.http.listeners('connection') as [(socket: net.Socket) => void];
    this.http.removeAllListeners('connection');
    this.http.on(
      'connection',
      acceptor((socket) => serve.call(this.http, socket)),
    );
  }
}
