/**
 * An HTTP server that serves one request at a time and rests after each, and limits connections, idle time and unread
 * replies. An optional acceptor sees each socket first, which is how TLS and port unification are added.
 */
import http from 'node:http';
import type net from 'node:net';
import type { Log } from '#00-introduction/world.js';
import { heapLimitBytes } from '#runtime/node/heap-limit.node.js';
import { REAL_CLOCK } from '#runtime/node/real-clock.node.js';
import { bindServer } from '#runtime/node/real-network.node.js';

export interface HttpLimits {
  readonly log: Log;
  readonly maxConnections: number;
  /** An idle connection is closed after this time, unless it is busy and its client is still there and reading. */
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
/** Health checks cost nothing, so they do not queue behind other connections. */
const PROBE_URL = /^[\w/]*\/(ready|ruok)$/;
const SLICE_BYTES = 1024;
const MAX_UNREAD_BYTES = heapLimitBytes() / 16;

export class HttpListener {
  private readonly http: http.Server;
  private readonly log: Log;
  private readonly sockets = new Set<net.Socket>();
  /** The admitted connections, least recently served first, each with the number of its requests that are waiting. */
  private readonly waiting = new Map<net.Socket, number>();
  private nextTurn = Promise.resolve();
  private unbind = (): void => {};

  /** Without an `acceptor`, every connection is served as plain HTTP. An acceptor limits the sockets that it holds. */
  constructor(
    handler: http.RequestListener,
    { log, maxConnections, idleTimeoutMs, requestTimeoutMs, isBusy }: HttpLimits,
    acceptor: SocketAcceptor | null = null,
  ) {
    this.log = log;
    // A client such as `nc` closes its side after the request. By default, Node.js would drop a reply that is not ready.
    this.http = Object.assign(http.createServer(), { httpAllowHalfOpen: true });
    const [serve] = this.http.listeners('connection') as [(socket: net.Socket) => void];
    const admit = (socket: net.Socket): void => {
      const open = [...this.waiting.keys()].filter(({ destroyed }) => !destroyed);
      if (open.length >= maxConnections) (open.find((each) => !isBusy?.(each)) ?? open[0])?.destroy();
      serve.call(this.http, socket);
      this.parseOnDemand(socket);
    };
    this.http.removeAllListeners('connection').on('connection', acceptor?.(admit) ?? admit);
    this.http.prependListener('connection', (socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
    });
    this.http.on('request', (_request, response) => void this.serveInTurn(handler, response));
    this.http.on('checkExpectation', (_request, response) => response.writeHead(417, { Connection: 'close' }).end());
    if (requestTimeoutMs !== undefined) this.http.requestTimeout = requestTimeoutMs;
    this.http.setTimeout(idleTimeoutMs, (socket) => {
      if (socket.readableEnded || socket.writableLength > 0 || !isBusy?.(socket)) socket.destroy();
    });
  }

  /** An empty `host` listens on all interfaces. */
  async listen(port: number, host: string): Promise<void> {
    this.unbind = await bindServer(this.http, { host, port }, this.log);
    // A failed accept, such as EMFILE, must not crash the process that serves ZooKeeper clients.
    this.http.on('error', () => {});
  }

  async close(): Promise<void> {
    this.unbind();
    // This includes sockets that are still in the acceptor.
    for (const socket of this.sockets) socket.destroy();
  }

  /** One read can hold thousands of requests, and Node's parser would create them all. `_paused` is its back-pressure. */
  private parseOnDemand(socket: net.Socket & { _paused?: boolean }): void {
    this.waiting.set(socket, 0);
    socket.once('close', () => this.waiting.delete(socket));
    const [parse] = socket.listeners('data') as [(bytes: Buffer) => void];
    socket.off('data', parse).on('data', (chunk: Buffer) => {
      for (let offset = 0; offset < chunk.length && !socket.destroyed; offset += SLICE_BYTES) {
        if (this.waiting.get(socket) || socket._paused) return socket.pause().unshift(chunk.subarray(offset));
        parse(chunk.subarray(offset, offset + SLICE_BYTES));
      }
    });
  }

  private async serveInTurn(handler: http.RequestListener, response: http.ServerResponse): Promise<void> {
    const { socket } = response.req;
    this.waiting.set(socket, (this.waiting.get(socket) ?? 0) + 1);
    // A response gets the socket once the previous reply has been sent.
    if (response.socket === null) await new Promise((resolve) => response.once('socket', resolve));
    const isProbe = PROBE_URL.test(response.req.url ?? '');
    const turn = isProbe ? rest() : this.nextTurn;
    if (!isProbe) this.nextTurn = turn.then(() => (socket.destroyed ? undefined : rest()));
    await turn;
    if (socket.destroyed) return;
    // The largest reply does not count, so that a single one of any size can be read slowly.
    const [largest, ...others] = [...this.waiting.keys()].sort((a, b) => b.writableLength - a.writableLength);
    if (others.reduce((sum, { writableLength }) => sum + writableLength, 0) > MAX_UNREAD_BYTES) {
      this.log.warn(`closing the HTTP connection from ${largest?.remoteAddress}: unread replies take too much memory`);
      largest?.destroy();
    }
    const count = this.waiting.get(socket) ?? 1;
    this.waiting.delete(socket);
    this.waiting.set(socket.resume(), count - 1);
    // The handler may ignore the rest of the body, which may never end.
    if (!response.req.complete) response.shouldKeepAlive = false;
    handler(response.req, response);
  }
}

/** Waits for as long as the event loop's turn takes. A single turn is too little: it accepts only one connection. */
async function rest(): Promise<void> {
  const startMs = REAL_CLOCK.monotonicMs();
  await new Promise<void>((resolve) => REAL_CLOCK.atEndOfTurn(resolve));
  await new Promise<void>((resolve) => REAL_CLOCK.schedule(REAL_CLOCK.monotonicMs() - startMs, resolve));
}
