/**
 * `startServer`: runs a server embedded in another program, typically its tests.
 *
 *     await using server = await startServer();
 *     const client = await connect(server.connectString);
 */

import type { Log } from '#00-introduction/world.js';
import type { AuthScheme } from '#03-acl/schemes/auth-scheme.js';
import { loadAuthSchemes } from '#07-standalone-startup/config/auth-scheme-loader.node.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  type ConfigValue,
  checkOptions,
  configValueOption,
  toConfigProperties,
} from '#07-standalone-startup/config/embedded-config.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { EmbeddedServer } from '#commands/server/embedded-server.node.js';
import { expireSession, type SessionOwner } from '#commands/server/expire-session.node.js';
import type { ServerStatus } from '#commands/server/status.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { formatAddress, LOCALHOST } from '#runtime/network-error.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { restoreNextTick } from '#runtime/node/real-timers.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import {
  aBoolean,
  anArray,
  anything,
  aString,
  type OptionSchema,
  type OptionValidator,
} from '#runtime/option-validation.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

/** The options of `startServer`. */
export interface StartServerOptions {
  /** The client port. Default: any free port. */
  readonly port?: number;
  /** The address of the client port and the admin server. Default: localhost, so that no other machine can connect. */
  readonly host?: string;
  /**
   * The data directory, which is kept after `close`. Default: a temporary directory that `close` removes, with fsync
   * disabled (`forceSync=no`).
   */
  readonly dataDir?: string;
  /** zoo.cfg keys. The `port`, `host` and `dataDir` options take precedence. */
  readonly config?: Readonly<Record<string, ConfigValue>>;
  /** Custom authentication schemes, in addition to the built-in ones. */
  readonly authSchemes?: readonly AuthScheme[];
  /** Disables logging, even to `log`. Default: false. */
  readonly quiet?: boolean;
  /** The logger. Default: warnings and errors go to standard error. */
  readonly log?: Log;
}

const logOption: OptionValidator = {
  expected: 'an object with the functions info, warn and error',
  matches: (value) =>
    typeof value === 'object' &&
    value !== null &&
    ['info', 'warn', 'error'].every((name) => typeof (value as Record<string, unknown>)[name] === 'function'),
};

const OPTIONS: OptionSchema<StartServerOptions> = {
  // The port and the address are validated later, as zoo.cfg keys.
  port: configValueOption,
  host: aString,
  dataDir: { expected: 'a directory path', matches: (value) => typeof value === 'string' && value !== '' },
  config: anything,
  authSchemes: anArray,
  quiet: aBoolean,
  log: logOption,
};

/** A server in this process. `await using` closes it at the end of the block. */
export interface RunningServer {
  /** The address at which local clients can reach the server. */
  readonly host: string;
  readonly port: number;
  /** `host:port`, for a client. */
  readonly connectString: string;
  /** The TLS client port, or -1 if `secureClientPort` is not configured. */
  readonly securePort: number;
  /** An absolute path. */
  readonly dataDir: string;
  /** Resolves if the server stops on a fatal error, such as a disk failure or a violated invariant. */
  readonly failed: Promise<Error>;
  /** Restarts the server with the same data and port. Resolves when it is serving clients. */
  restart(): Promise<void>;
  /** Stops the server until `restart`, so that connections are refused. Its data is kept. */
  stop(): Promise<void>;
  /** Closes all client connections. The clients may reconnect immediately. */
  dropClients(): void;
  /**
   * Partitions the server from its clients until `heal` or `restart`: it closes their connections and every new one. The
   * server keeps running, so sessions time out.
   * @throws {Error} (as a rejection) if the server is stopped
   */
  isolate(): Promise<void>;
  /** Undoes `isolate`. */
  heal(): Promise<void>;
  /** Reports the server's state and its sessions. */
  status(): Promise<ServerStatus>;
  /**
   * Expires a client's session as if it had timed out. Its ephemeral nodes are deleted, and the client learns of the
   * expiry when it reconnects.
   * @param client a client from `connect`, or the session ID of another library's client
   * @throws {Error} (as a rejection) if the server is stopped
   */
  expireSession(client: SessionOwner | bigint): Promise<void>;
  /** Closes all connections and files, and removes the data directory if it is temporary. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a ZooKeeper server in this process and waits until it is serving clients. By default it listens on a free port
 * of localhost and uses a temporary data directory.
 * @param options the address, the data directory and zoo.cfg keys
 * @example
 * ```ts
 * const server = await startServer();
 * const client = await connect(server.connectString);
 * // …
 * await client.close();
 * await server.close();
 * ```
 * @throws {ConfigError} (as a rejection) if an option or a zoo.cfg key is invalid
 * @throws {NetworkError} if the port is in use
 * @throws {DiskError} if the data directory is unusable or locked by another server
 */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  checkOptions('startServer', options, OPTIONS);
  restoreNextTick();
  return launchServer(options, (key) => `config.${key}`);
}

/**
 * `startServer` for `zoowalk server --test`, whose configuration has other sources.
 * @param propertyLabel formats a key of `options.config` for error messages
 */
export async function launchServer(
  options: StartServerOptions,
  propertyLabel: (key: string) => string,
): Promise<RunningServer> {
  const config = toConfigProperties(options.config ?? {});
  const configuredDataDir = options.dataDir ?? config.dataDir;
  const dataDir = configuredDataDir === undefined ? createTempDirectory() : absolutePath(configuredDataDir);
  const log = options.quiet ? SILENT_LOG : (options.log ?? new RealLog({ level: 'warn' }));
  try {
    const world = realWorld({ log });
    const sources = {
      properties: toProperties(options, config, dataDir, configuredDataDir === undefined),
      propertyLabel,
    };
    const authProviders = await loadAuthSchemes(sources, world, options.authSchemes);
    const configuration = readConfiguration(sources, { disk: world.disk, absolutePath, authProviders });
    for (const warning of configuration.warnings) log.warn(warning);
    if (configuration.kind === 'peer') {
      throw new ConfigError(
        'config describes an ensemble, but startServer runs a standalone server; remove the server.N keys or use startEnsemble',
      );
    }
    const server = new EmbeddedServer(world, configuration);
    const address = await withCallerStack(() => server.start());
    const connectString = formatAddress(address);
    const close = (): Promise<void> => server.close();
    return {
      ...address,
      connectString,
      securePort: server.securePort,
      dataDir,
      failed: server.failed,
      restart: () => withCallerStack(() => server.restart()),
      stop: () => server.stop(),
      dropClients: () => server.dropClients(),
      isolate: () => withCallerStack(() => server.isolate()),
      heal: () => server.heal(),
      status: () => server.status(),
      expireSession: (client) => withCallerStack(() => expireSession(client, (id) => server.requestExpiry(id))),
      close,
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    removeTempDirectory(dataDir);
    throw error;
  }
}

function toProperties(
  options: StartServerOptions,
  config: Readonly<Record<string, string>>,
  dataDir: string,
  isTemporary: boolean,
): Record<string, string> {
  return {
    clientPort: '0',
    clientPortAddress: LOCALHOST,
    // Temporary data does not need to survive a power loss.
    ...(isTemporary ? { forceSync: 'no' } : {}),
    ...config,
    ...(options.port === undefined ? {} : { clientPort: String(options.port) }),
    ...(options.host === undefined ? {} : { clientPortAddress: options.host }),
    dataDir,
  };
}
