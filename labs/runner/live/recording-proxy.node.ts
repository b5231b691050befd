/**
 * Connections between real servers that pass somebody who listens. What passes is told as the simulation tells it, so what
 * reads simulated runs reads these, too.
 */
import type { Buffer } from 'node:buffer';
import { createServer, type Server, type Socket, connect as tcpConnect } from 'node:net';
import { freePort } from '#runtime/node/free-port.node.js';
import type { SimulationEvent, SimulationEventDetails } from '#simulator/world/simulation-event.js';

/** What all of them are told to have: which one it is in truth is nobody's business. */
export const OVERHEARD_PORT = 2888;
const HOST = '127.0.0.1';
/**
 * Who finds nobody at a port tries again, but who was let in does not. So the other side is looked for as long as it may
 * take to come.
 */
const ATTEMPTS = 20;
const PAUSE_MS = 50;

export class OverheardConnections implements AsyncDisposable {
  private readonly listeners: ((event: SimulationEvent) => void)[] = [];
  private readonly servers: Server[] = [];
  private readonly sockets = new Set<Socket>();
  private lastConnection = 0;

  onEvent(listener: (event: SimulationEvent) => void): () => void {
    this.listeners.push(listener);
    return () => this.listeners.splice(this.listeners.indexOf(listener), 1);
  }

  /** @returns the port at which `from` finds `to`, which listens on another one */
  async between(from: string, to: string, port: number): Promise<number> {
    const server = createServer((socket) => this.pass(socket, from, to, port));
    this.servers.push(server);
    const ownPort = await freePort();
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen(ownPort, HOST, resolve);
    });
    return ownPort;
  }

  /** What somebody who listens is being told of does not arrive any more. */
  breakAll(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = this.servers.map((server) => new Promise((resolve) => server.close(resolve)));
    this.breakAll();
    await Promise.all(closed);
  }

  private pass(near: Socket, from: string, to: string, port: number): void {
    const connection = ++this.lastConnection;
    this.watch(near);
    this.tell({ kind: 'connect', port: OVERHEARD_PORT, connection, from, to });
    const reach = (attempt: number): void => {
      const far = this.watch(tcpConnect(port, HOST));
      far.once('connect', () => {
        this.join(near, far, { connection, from, to });
        this.join(far, near, { connection, from: to, to: from });
      });
      far.once('close', (hadError) => {
        if (hadError && attempt < ATTEMPTS && !near.destroyed) setTimeout(() => reach(attempt + 1), PAUSE_MS);
        else near.destroy();
      });
    };
    reach(1);
  }

  private join(near: Socket, far: Socket, link: { connection: number; from: string; to: string }): void {
    near.on('data', (bytes: Buffer) => {
      this.tell({ kind: 'send', bytes, ...link });
      far.write(bytes);
    });
    near.once('close', () => far.destroy());
  }

  private watch(socket: Socket): Socket {
    this.sockets.add(socket);
    // It closes after an error, and that is all there is to know.
    return socket.on('error', () => {}).once('close', () => this.sockets.delete(socket));
  }

  private tell(event: SimulationEventDetails): void {
    for (const listener of this.listeners) listener({ atMs: performance.now(), ...event });
  }
}
