/**
 * A TCP proxy on loopback that injects network faults into the connections to one port, and can tap their bytes.
 *
 * A blocked direction behaves like a silent partition: the proxy delivers no bytes, no FIN and no RST, and the sender sees
 * only back-pressure. Unblocking delivers everything in order, as TCP retransmission would.
 */
import type { Buffer } from 'node:buffer';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePort } from '#runtime/node/free-port.node.js';

export type Direction = 'toTarget' | 'fromTarget';

/** Observes one connection. */
export interface Tap {
  /** Called before the bytes are delivered, so closing the connection from here drops them. */
  onData(direction: Direction, bytes: Buffer): void;
  /** Divides a chunk, so that `onData` can block its direction between two pieces. */
  split?(bytes: Buffer): readonly Buffer[];
  /** Called for each of the two sockets. */
  onClose?(): void;
}

export interface TcpProxyOptions {
  /** The listening port. Default: a free port. */
  readonly port?: number;
  /** Called for each connection. */
  readonly createTap?: () => Tap;
  /** How often to retry a connection that the target refuses. Default: 0. */
  readonly connectRetries?: number;
}

const HOST = '127.0.0.1';
const RETRY_DELAY_MS = 50;

export class TcpProxy implements AsyncDisposable {
  readonly port: number;
  /** Where new connections go. Change it so that clients keep one address while a server restarts on another port. */
  targetPort: number;
  /** Edits the first chunk that each connection sends to the target. */
  rewriteFirstChunk: (chunk: Buffer) => Buffer = (chunk) => chunk;
  /** How many chunks a blocked direction has held back, plus how many connections were dropped. */
  interferences = 0;
  /** Limits what each connection delivers from the target. */
  bytesPerSecondFromTarget = Number.POSITIVE_INFINITY;
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  /** For each blocked direction, the deliveries that run when it is unblocked. At most one chunk per connection. */
  private readonly held = new Map<Direction, (() => void)[]>();
  private readonly abandoned = new WeakSet<Socket>();
  private isDropping = false;

  private constructor(port: number, targetPort: number, options: TcpProxyOptions) {
    this.port = port;
    this.targetPort = targetPort;
    this.server = createServer({ noDelay: true }, (socket) => this.accept(socket, options));
  }

  static async open(targetPort: number, options: TcpProxyOptions = {}): Promise<TcpProxy> {
    const proxy = new TcpProxy(options.port ?? (await freePort()), targetPort, options);
    await new Promise<void>((resolve, reject) => proxy.server.once('error', reject).listen(proxy.port, HOST, resolve));
    return proxy;
  }

  block(direction: Direction): void {
    if (!this.held.has(direction)) this.held.set(direction, []);
  }

  closeConnections(): void {
    this.interferences += Math.ceil(this.sockets.size / 2);
    for (const socket of this.sockets) socket.destroy();
  }

  /** Closes the ends of those who connected. The target is not told. */
  abandonConnections(): void {
    for (const socket of this.sockets) if (socket.localPort === this.port) this.abandoned.add(socket.destroy());
  }

  /** Closes all connections, and closes each new one right after accepting it, as a service mesh without a backend does. */
  acceptAndDrop(): void {
    this.isDropping = true;
    this.closeConnections();
  }

  heal(): void {
    this.isDropping = false;
    this.bytesPerSecondFromTarget = Number.POSITIVE_INFINITY;
    const deliveries = [...this.held.values()].flat();
    this.held.clear();
    for (const deliver of deliveries) deliver();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = new Promise((resolve) => this.server.close(resolve));
    this.acceptAndDrop();
    await closed;
  }

  private accept(source: Socket, { createTap, connectRetries = 0 }: TcpProxyOptions): void {
    if (this.isDropping) {
      this.interferences++;
      source.destroy();
      return;
    }
    this.connectTarget(this.track(source), connectRetries, createTap?.());
  }

  private connectTarget(source: Socket, retries: number, tap?: Tap): void {
    if (source.destroyed) return;
    const target = this.track(connect({ port: this.targetPort, host: HOST, noDelay: true }));
    const retry = (): unknown => setTimeout(() => this.connectTarget(source, retries - 1, tap), RETRY_DELAY_MS);
    const relay = (): void => {
      target.off('close', retry);
      if (source.destroyed) target.destroy();
      this.forward(source, target, 'toTarget', tap);
      this.forward(target, source, 'fromTarget', tap);
    };
    if (retries === 0) relay();
    else target.once('close', retry).once('connect', relay);
  }

  private track(socket: Socket): Socket {
    this.sockets.add(socket);
    // An error is always followed by `close`.
    return socket.on('error', () => {}).once('close', () => this.sockets.delete(socket));
  }

  private forward(from: Socket, to: Socket, direction: Direction, tap?: Tap): void {
    let needsRewrite = direction === 'toTarget';
    from.on('data', (chunk: Buffer) => {
      const bytes = needsRewrite ? this.rewriteFirstChunk(chunk) : chunk;
      needsRewrite = false;
      for (const piece of tap?.split?.(bytes) ?? [bytes]) {
        tap?.onData(direction, piece);
        if (this.held.has(direction)) this.interferences++;
        from.pause();
        const delayMs = direction === 'fromTarget' ? (1000 * piece.length) / this.bytesPerSecondFromTarget : 0;
        const resume = (): unknown => (delayMs === 0 ? from.resume() : setTimeout(() => from.resume(), delayMs));
        this.deliver(direction, () => to.write(piece, resume));
      }
    });
    from.once('close', () => {
      tap?.onClose?.();
      if (!this.abandoned.has(from)) this.deliver(direction, () => to.destroySoon());
    });
  }

  private deliver(direction: Direction, delivery: () => void): void {
    const held = this.held.get(direction);
    if (held) held.push(delivery);
    else delivery();
  }
}
