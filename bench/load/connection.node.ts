/** How the load generator reaches a server: plainly, or over TLS. */
import { connect, type OnReadOpts, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

export interface Target {
  readonly port: number;
  /** Who has signed the server's certificate, as PEM. Default: no TLS. */
  readonly caCert?: string | undefined;
}

/** @param onread gets all that comes, in memory which the caller shares between connections */
export function connectTo({ port, caCert }: Target, onread: OnReadOpts): Socket {
  const socketOptions = { port, host: '127.0.0.1', onread };
  if (caCert === undefined) return connect({ ...socketOptions, noDelay: true });
  return connectTls({ ...socketOptions, ca: caCert }).setNoDelay(true);
}
