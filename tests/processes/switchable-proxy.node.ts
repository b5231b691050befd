/**
 * A TCP proxy with a switchable target. Clients keep one address while servers restart behind it, and reach a server
 * only once it is serving. (Apache 3.8.0 never replies to a client that connects earlier.)
 */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface SwitchableProxy extends AsyncDisposable {
  readonly port: number;
  /** Forwards new connections to this port on 127.0.0.1. */
  forwardTo(port: number): void;
  /** Closes all connections, and closes new ones immediately until the next `forwardTo`. */
  disconnect(): void;
}

/**
 * @param port the listening port. Default: a free port
 * @returns a proxy that already forwards to `targetPort`
 */
export async function startSwitchableProxy(targetPort: number, port = 0): Promise<SwitchableProxy> {
  let target: number | null = targetPort;
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (client) => {
    if (target === null) {
      client.destroy();
      return;
    }
    const upstream = connect({ port: target, host: '127.0.0.1', noDelay: true });
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(from);
      from.pipe(to);
      from.on('error', () => {});
      from.once('close', () => {
        sockets.delete(from);
        to.destroy();
      });
    }
  });
  const disconnect = (): void => {
    target = null;
    for (const socket of sockets) socket.destroy();
  };
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    forwardTo: (port) => {
      target = port;
    },
    disconnect,
    [Symbol.asyncDispose]: async () => {
      const closed = new Promise((resolve) => server.close(resolve));
      disconnect();
      await closed;
    },
  };
}
