/** The load generator's connection to a server, over plain TCP or TLS. */
import { connect, type OnReadOpts, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

export interface Target {
  readonly port: number;
  /** The CA certificate that signed the server's certificate, in PEM format. If absent, TLS is not used. */
  readonly caCert?: string | undefined;
}

/** @param onread receives incoming data in a buffer that the caller shares between connections */
export function connectTo({ port, caCert }: Target, onread: OnReadOpts): Socket {
  const socketOptions = { port, host: '127.0.0.1', onread };
  if (caCert === undefined) return connect({ ...socketOptions, noDelay: true });
  return connectTls({ ...socketOptions, ca: caCert }).setNoDelay(true);
}
