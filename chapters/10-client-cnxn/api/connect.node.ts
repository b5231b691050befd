/** The public `connect` function for Node.js, which adds the real network, clock and log, and TLS. */

import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import tls from 'node:tls';
import type { Log, Network } from '#00-introduction/world.js';
import { CONNECT_OPTIONS, type ConnectOptions, connect as connectIn } from '#10-client-cnxn/api/connect.js';
import { checkTlsOptions } from '#10-client-cnxn/api/tls-options.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { checkOptions } from '#10-client-cnxn/requests/request-arguments.js';
import { connectTimeout } from '#10-client-cnxn/session/connect-scope.js';
import { NODE_DIAGNOSTICS } from '#10-client-cnxn/session/diagnostics.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { isClosed } from '#runtime/node/closed-servers.node.js';
import { timeoutSignal } from '#runtime/node/real-clock.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { anything, isOptionsObject } from '#runtime/option-validation.js';
import { TlsNetwork } from '#security/tls/tls-network.node.js';

connectTimeout.createSignal = timeoutSignal;

/** Options for `connect`. */
export interface NodeConnectOptions extends ConnectOptions {
  /**
   * Connects over TLS. Pass `true` for Node's default settings, or options for `tls.connect`: typically `ca` to verify
   * the server's certificate, and `cert` and `key` to present a client certificate. Default: no TLS.
   */
  readonly tls?: tls.ConnectionOptions | boolean;
}

/**
 * Connects to a Zoowalk or Apache ZooKeeper ensemble and resolves once a session is established.
 *
 * If the connection is lost later, the client reconnects and resumes its session automatically. An expired session
 * cannot be resumed: set `renewSession` to have the client open a new one, or call `connect` again.
 * @param connectString a comma-separated list of `host:port` pairs, optionally followed by a chroot path that is
 * prepended to every path, such as `zk1:2181,zk2:2181/app`. The default port is 2181.
 * @param options timeouts, the default watcher, credentials and TLS settings
 * @example
 * ```ts
 * const client = await connect('127.0.0.1:2181');
 * await client.create('/config', 'v1');
 * const { data } = await client.getData('/config');
 * await client.close();
 * ```
 * @throws {ConnectError} (as a rejection) if no session is established within `connectTimeoutMs`
 * @throws {InvalidArgumentError} if the connect string or an option is invalid
 * @throws {AbortError} if `options.signal` is aborted before the session is established
 * @throws {KeeperException} SessionExpired if `options.session` has expired; AuthFailed if the server rejects
 * `options.sasl`
 */
export async function connect(connectString: string, options: NodeConnectOptions = {}): Promise<ZooKeeper> {
  checkOptions('connect options', options, { ...CONNECT_OPTIONS, tls: anything });
  const world = realWorld({ log: new RealLog({ level: 'warn' }) });
  const platform = { isPermanentlyClosed: isClosed, diagnostics: NODE_DIAGNOSTICS };
  if (!('tls' in options)) return connectIn(world, connectString, options, platform);
  const { tls: secure = false, ...connectOptions } = options;
  const network = secure === false ? world.network : createTlsNetwork(world.log, secure);
  return connectIn({ ...world, network }, connectString, connectOptions, { ...platform, usesTls: secure !== false });
}

/** @throws {InvalidArgumentError} if an option is misspelled, or a key or certificate cannot be loaded */
function createTlsNetwork(log: Log, options: tls.ConnectionOptions | true): Network {
  if (options !== true && !isOptionsObject(options)) {
    throw new InvalidArgumentError('tls must be true, false, or an options object for tls.connect');
  }
  const tlsOptions = options === true ? {} : options;
  checkTlsOptions(tlsOptions);
  try {
    // Without this, OpenSSL compares a self-signed certificate only with the first trusted one that has its subject.
    // Node also trusts the chain in `pfx`, which may have an intermediate CA.
    const allowPartialTrustChain =
      tlsOptions.allowPartialTrustChain ?? (!tlsOptions.pfx && areAllSelfSigned(tlsOptions.ca));
    // Create the context once for all connections, so that a bad key or certificate fails immediately.
    const secureContext =
      tlsOptions.secureContext ?? tls.createSecureContext({ ...tlsOptions, allowPartialTrustChain });
    return new TlsNetwork(log, { keys: { current: {} }, options: { ...tlsOptions, secureContext } });
  } catch (error) {
    throw new InvalidArgumentError(`tls: cannot load a key or certificate: ${(error as Error).message}`);
  }
}

/** If so, a partial chain admits nothing new. An intermediate CA, by contrast, would escape its root's constraints. */
function areAllSelfSigned(ca: tls.SecureContextOptions['ca']): boolean {
  const text = [ca || []].flat().map((pem) => Buffer.from(pem).toString());
  const blocks = text.join('\n').match(/-----BEGIN [\w ]*CERTIFICATE-----[^-]*-----END [\w ]*-----/g) ?? [];
  const isSelfSigned = (pem: string): boolean => {
    const { subject, issuer } = new X509Certificate(pem);
    return subject === issuer;
  };
  try {
    return blocks.length > 1 && blocks.every(isSelfSigned);
  } catch {
    // Node skips a malformed certificate.
    return false;
  }
}
