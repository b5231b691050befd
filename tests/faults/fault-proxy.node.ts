/**
 * A TCP proxy on loopback that injects network faults into the connections to one port.
 *
 * A blocked direction behaves like a silent partition: the proxy delivers no bytes, no FIN and no RST, and the sender sees
 * only back-pressure. Unblocking delivers everything in order, as TCP retransmission would.
 */
import type { Buffer } from 'node:buffer';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePort } from '#runtime/node/free-port.node.js';

export type Direction = 'toTarget' | 'fromTarget';

const HOST = '127.0.0.1';

export class FaultProxy implements AsyncDisposable {
  readonly port: number;
  /** Edits the first chunk that each connection sends to the target. */
  rewriteFirstChunk: (chunk: Buffer) => Buffer = (chunk) => chunk;
  /** How many chunks a blocked direction has held back, plus how many connections were dropped. */
  interferences = 0;
  /** Limits what each connection delivers from the target. */
  bytesPerSecondFromTarget = Number.POSITIVE_INFINITY;
  private readonly targetPort: number;
  private readonly server: Server;
  private readonly sockets = new Set<Socket>();
  /** For each blocked direction, the deliveries that run when it is unblocked. At most one chunk per connection. */
  private readonly held = new Map<Direction, (() => void)[]>();
  private isDropping = false;

  private constructor(port: number, targetPort: number) {
    this.port = port;
    this.targetPort = targetPort;
    this.server = createServer({ noDelay: true }, (socket) => this.accept(socket));
  }

  static async open(targetPort: number): Promise<FaultProxy> {
    const proxy = new FaultProxy(await freePort(), targetPort);
    await new Promise<void>((resolve, reject) => proxy.server.once('error', reject).listen(proxy.port, HOST, resolve));
    return proxy;
  }

  block(direction: Direction): void {
    if (!this.held.has(direction)) this.held.set(direction, []);
  }

  /** Closes all connections, and closes each new one right after accepting it, as a service mesh without a backend does. */
  acceptAndDrop(): void {
    this.isDropping = true;
    this.interferences += Math.ceil(this.sockets.size / 2);
    for (const socket of this.sockets) socket.destroy();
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

  private accept(source: Socket): void {
    if (this.isDropping) {
      this.interferences++;
      source.destroy();
      return;
    }
    const target = connect({ port: this.targetPort, host: HOST, noDelay: true });
    this.forward(source, target, 'toTarget');
    this.forward(target, source, 'fromTarget');
  }

  private forward(from: Socket, to: Socket, direction: Direction): void {
    let needsRewrite = direction === 'toTarget';
    this.sockets.add(from);
    from.on('data', (chunk: Buffer) => {
      const bytes = needsRewrite ? this.rewriteFirstChunk(chunk) : chunk;
      needsRewrite = false;
      if (this.held.has(direction)) this.interferences++;
      from.pause();
      const delayMs = direction === 'fromTarget' ? (1000 * bytes.length) / this.bytesPerSecondFromTarget : 0;
      const resume = (): unknown => (delayMs === 0 ? from.resume() : setTimeout(() => from.resume(), delayMs));
      this.deliver(direction, () => to.write(bytes, resume));
    });
    // An error is always followed by `close`.
    from.on('error', () => {});
    from.once('close', () => {
      this.sockets.delete(from);
      this.deliver(direction, () => to.destroySoon());
    });
  }

  private deliver(direction: Direction, delivery: () => void): void {
    const held = this.held.get(direction);
    if (held) held.push(delivery);
    else delivery();
  }
}
