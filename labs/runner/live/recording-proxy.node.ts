/**
 * A TCP proxy between real servers that emits their traffic as simulation events, so that the transcript classes for
 * simulated runs can decode it.
 */
import type { Buffer } from 'node:buffer';
import { createServer, type Server, type Socket, connect as tcpConnect } from 'node:net';
import { freePort } from '#runtime/node/free-port.node.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';

/** The port that every event reports, whatever the actual port is. */
export const RECORDED_PORT = 2888;
const HOST = '127.0.0.1';
/**
 * A server retries a refused connection, but not one that the proxy has accepted. So the proxy retries the upstream
 * connection for as long as that server may take to start.
 */
const MAX_CONNECT_ATTEMPTS = 20;
const RETRY_DELAY_MS = 50;

export class RecordingProxy implements AsyncDisposable {
  private readonly listeners: ((event: SimulationEvent) => void)[] = [];
  private readonly servers: Server[] = [];
  private readonly sockets = new Set<Socket>();
  private lastConnectionId = 0;

  onEvent(listener: (event: SimulationEvent) => void): () => void {
    this.listeners.push(listener);
    return () => this.listeners.splice(this.listeners.indexOf(listener), 1);
  }

  /** @returns the proxy port through which `from` reaches `to`, which listens on `port` */
  async addRoute(from: string, to: string, port: number): Promise<number> {
    const server = createServer((socket) => this.onConnection(socket, from, to, port));
    this.servers.push(server);
    const proxyPort = await freePort();
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen(proxyPort, HOST, resolve);
    });
    return proxyPort;
  }

  /** Drops all connections, so data that a listener is being notified of is never delivered. */
  closeConnections(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = this.servers.map((server) => new Promise((resolve) => server.close(resolve)));
    this.closeConnections();
    await Promise.all(closed);
  }

  private onConnection(inbound: Socket, from: string, to: string, port: number): void {
    const connection = ++this.lastConnectionId;
    this.track(inbound);
    this.emit({ kind: 'connect', port: RECORDED_PORT, connection, from, to });
    const connectUpstream = (attempt: number): void => {
      const outbound = this.track(tcpConnect(port, HOST));
      outbound.once('connect', () => {
        this.pipe(inbound, outbound, { connection, from, to });
        this.pipe(outbound, inbound, { connection, from: to, to: from });
      });
      outbound.once('close', (hadError) => {
        if (hadError && attempt < MAX_CONNECT_ATTEMPTS && !inbound.destroyed)
          setTimeout(() => connectUpstream(attempt + 1), RETRY_DELAY_MS);
        else inbound.destroy();
      });
    };
    connectUpstream(1);
  }

  private pipe(source: Socket, destination: Socket, link: { connection: number; from: string; to: string }): void {
    source.on('data', (bytes: Buffer) => {
      this.emit({ kind: 'send', bytes, ...link });
      destination.write(bytes);
    });
    source.once('close', () => destination.destroy());
  }

  private track(socket: Socket): Socket {
    this.sockets.add(socket);
    // An error is always followed by a close event, which is all that matters here.
    return socket.on('error', () => {}).once('close', () => this.sockets.delete(socket));
  }

  private emit(event: SimulationEventDetails): void {
    for (const listener of this.listeners) listener({ atMs: performance.now(), ...event });
  }
}
