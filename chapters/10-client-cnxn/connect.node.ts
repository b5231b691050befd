/** `connect` for programs that run on Node. */
import tls from 'node:tls';
import type { Log, Network } from '#00-introduction/world.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { type ConnectOptions, connect as connectIn } from '#10-client-cnxn/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isClosed } from '#runtime/node/closed-servers.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';

export interface NodeConnectOptions extends ConnectOptions {
  /**
   * Connects with TLS. What `tls.connect` of Node takes, above all `ca`, the certificate of who has signed that of the server,
   * and `cert` and `key`, by which the client shows who it is. `true`: nothing of it. Default: without TLS.
   */
  readonly tls?: tls.ConnectionOptions | boolean;
}

/**
 * Connects to a ZooKeeper, ours or Apache's, and waits until it has given the client a session.
 * @param connectString `host:port`, or several with commas between them; a path at the end is put before all paths
 * @param options time-outs, a watcher for the state of the session, who the client is, TLS
 * @example
 * ```ts
 * const client = await connect('127.0.0.1:2181');
 * await client.create('/config', 'v1');
 * const { data } = await client.getData('/config');
 * await client.close();
 * ```
 * @throws {ConnectError} (as a rejection) when no server gave a session in time; the message has the last reason
 * @throws {InvalidArgumentError} when the connect string or an option is wrong
 * @throws {KeeperException} SessionExpired when `options.session` is over; AuthFailed when the log-in by `options.sasl` is refused
 */
export async function connect(connectString: string, options: NodeConnectOptions = {}): Promise<ZooKeeper> {
  const world = realWorld({ log: new RealLog({ level: 'warn' }) });
  if (options?.tls === undefined) return connectIn(world, connectString, options, isClosed);
  const { tls: secure, ...connectOptions } = options;
  const network = secure === false ? world.network : createTlsNetwork(world.log, secure);
  return connectIn({ ...world, network }, connectString, connectOptions, isClosed);
}

/** @throws {InvalidArgumentError} a key or a certificate can't be read */
function createTlsNetwork(log: Log, options: tls.ConnectionOptions | true): Network {
  if (options !== true && (typeof options !== 'object' || options === null)) {
    throw new InvalidArgumentError('tls must be true, false, or an object as tls.connect takes it');
  }
  const tlsOptions = options === true ? {} : options;
  try {
    // Once for all connections, and at once if it can't be.
    const secureContext = tlsOptions.secureContext ?? tls.createSecureContext(tlsOptions);
    return new TlsNetwork(log, { keys: { current: {} }, options: { ...tlsOptions, secureContext } });
  } catch (error) {
    throw new InvalidArgumentError(`tls: a key or a certificate can't be used: ${(error as Error).message}`);
  }
}
