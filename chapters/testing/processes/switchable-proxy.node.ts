/**
 * A port that leads to a server, or to nobody: clients keep one address while servers come and go behind it, and get to
 * a server only once it serves. (Apache's 3.8.0 leaves who comes before that without any answer, for ever.)
 */
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface SwitchableProxy extends AsyncDisposable {
  readonly port: number;
  /** Connections from now on lead to this port of 127.0.0.1. */
  forwardTo(port: number): void;
  /** Ends the connections, and from now on every new one as soon as it comes. */
  disconnect(): void;
}

/**
 * @param port where clients come; a free one by default
 * @returns a gate that is open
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
