/**
 * A server inside another program, above all inside its tests:
 *
 *     await using server = await startServer();
 *     const client = await connect(server.connectString);
 */

import type { Address, Log, World } from '#00-introduction/world.js';
import type { AuthScheme } from '#03-acl/auth-scheme.js';
import { loadAuthSchemes } from '#07-standalone-startup/config/auth-scheme-loader.node.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  type ConfigValue,
  checkOptions,
  configValueOption,
  toConfigProperties,
} from '#07-standalone-startup/config/embedded-config.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { ClientNetworks } from '#07-standalone-startup/server-cnxn-factory.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { readConfiguration, type StandaloneConfiguration } from '#08-cluster-startup/config/configuration.js';
import { createClientNetworks } from '#08-cluster-startup/network/secure-networks.node.js';
import { expireSession, type SessionOwner } from '#10-client-cnxn/session/expire-session.node.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { processView } from '#26-monitoring/process-view.node.js';
import { startMetricsServer } from '#26-monitoring/prometheus/metrics-server.node.js';
import { startWithDataDirLock } from '#commands/server/data-dir-lock.node.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { formatAddress, isWildcard } from '#runtime/network-error.js';
import { markServerClosed, markServerStarted } from '#runtime/node/closed-servers.node.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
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
import type { TlsConfig } from '#security/tls/tls-config.js';

/** Where a server of `startServer` listens, where its data are, how it is configured. */
export interface StartServerOptions {
  /** The port for clients. Default: any free one. */
  readonly port?: number;
  /** The address to listen on. Default: 127.0.0.1, so that no other machine can connect. */
  readonly host?: string;
  /**
   * The folder for its data, kept afterwards. Default: a new folder that is removed at the end; since nobody can read
   * it later, writes are then not synced to the disk (`forceSync=no`).
   */
  readonly dataDir?: string;
  /** Keys of zoo.cfg. `port`, `host` and `dataDir` go before them. */
  readonly config?: Readonly<Record<string, ConfigValue>>;
  /** Ways of your own to say who a client is, beside those that every server has. */
  readonly authSchemes?: readonly AuthScheme[];
  /** Logs nothing. Default: warnings and errors go to `log`. */
  readonly quiet?: boolean;
  /** Where it logs. Default: warnings and errors go to standard error. */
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
  // What number and address they may be is for their keys of zoo.cfg to say.
  port: configValueOption,
  host: aString,
  dataDir: { expected: 'the path of a folder', matches: (value) => typeof value === 'string' && value !== '' },
  config: anything,
  authSchemes: anArray,
  quiet: aBoolean,
  log: logOption,
};

/** A server in this process. `await using` closes it at the end of the block. */
export interface RunningServer {
  /** Where clients of this machine reach it. */
  readonly host: string;
  readonly port: number;
  /** `host:port`, for a client. */
  readonly connectString: string;
  /** The port for clients with TLS, if `secureClientPort` is configured; -1 if it is not. */
  readonly securePort: number;
  /** An absolute path. */
  readonly dataDir: string;
  /** Settles when the server had to stop itself: its disk failed, or it found itself wrong. */
  readonly failed: Promise<Error>;
  /** Stops it, and starts it again with the same data at the same port. Settles when it serves clients. */
  restart(): Promise<void>;
  /** Stops it until `restart`: clients find nobody there. Its data stay. */
  stop(): Promise<void>;
  /** Breaks the connections of all clients. Nothing keeps them from connecting again at once. */
  dropClients(): void;
  /**
   * Ends the session of a client as if that had been silent for too long: its ephemeral nodes go, and it is told that it has
   * expired when it connects again.
   * @param client one of `connect`, or the id and the password of another library's
   */
  expireSession(client: SessionOwner): Promise<void>;
  /** Closes all connections and the files, and removes the data folder unless the caller named it. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a ZooKeeper server in this process, and waits until it serves clients. Without options it listens on a free port
 * of 127.0.0.1, and its data go with it.
 * @param options where it listens, where its data are, and keys of zoo.cfg
 * @example
 * ```ts
 * const server = await startServer();
 * const client = await connect(server.connectString);
 * // …
 * await client.close();
 * await server.close();
 * ```
 * @throws {ConfigError} (as a rejection) for a key of zoo.cfg that is not as it should be
 * @throws {NetworkError} when the port is taken
 * @throws {DiskError} when the data folder can't be used, or another server uses it
 */
export async function startServer(options: StartServerOptions = {}): Promise<RunningServer> {
  checkOptions('startServer', options, OPTIONS);
  const config = toConfigProperties(options.config ?? {});
  const configuredDataDir = options.dataDir ?? config.dataDir;
  const dataDir = configuredDataDir === undefined ? createTempDirectory() : absolutePath(configuredDataDir);
  const log = options.quiet ? SILENT_LOG : (options.log ?? new RealLog({ level: 'warn' }));
  try {
    const world = realWorld({ log });
    const sources = {
      properties: toProperties(options, config, dataDir, configuredDataDir === undefined),
      propertyLabel: (key: string) => `config.${key}`,
    };
    const authProviders = await loadAuthSchemes(sources, world, options.authSchemes);
    const configuration = readConfiguration(sources, { disk: world.disk, absolutePath, authProviders });
    for (const warning of configuration.warnings) log.warn(warning);
    if (configuration.kind === 'peer') {
      throw new ConfigError('config has the servers of an ensemble, but startServer starts a server alone');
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
      expireSession: (client) => withCallerStack(() => expireSession(connectString, client)),
      close,
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    removeTempDirectory(dataDir);
    throw error;
  }
}

/** The server behind a `RunningServer`: again and again a new one, over the same data. */
class EmbeddedServer {
  /** Where clients of this machine reach it, from the first start on. */
  address: Address | null = null;
  readonly failed: Promise<Error>;
  private readonly world: World;
  private readonly config: ServerConfig;
  private readonly clientNetworks: ClientNetworks;
  private readonly adminTls: TlsConfig | null;
  /** From the first start on. */
  securePort: number;
  private reportFailure!: (error: Error) => void;
  private running: {
    readonly server: StandaloneServer;
    readonly unlock: () => void;
    /** Others who answer for it, by HTTP. */
    readonly httpServers: readonly ({ close(): Promise<void> } | null)[];
  } | null = null;
  /** One change waits for the other. */
  private lastTransition: Promise<void> = Promise.resolve();
  private closing: Promise<void> | null = null;

  constructor(world: World, configuration: StandaloneConfiguration) {
    this.world = world;
    this.config = configuration.server;
    this.clientNetworks = createClientNetworks(world, configuration);
    this.adminTls = configuration.adminTls ?? null;
    this.securePort = this.config.secureClientPort;
    this.failed = new Promise((resolve) => {
      this.reportFailure = resolve;
    });
  }

  async start(): Promise<Address> {
    const { world } = this;
    // From the second time on, at the port that it had.
    const { clientNetworks, adminTls, securePort: secureClientPort } = this;
    const config = { ...this.config, clientPort: this.address?.port ?? this.config.clientPort, secureClientPort };
    const server = new StandaloneServer(world, config, { words: createFourLetterWords(processView), clientNetworks });
    const { address, unlock } = await startWithDataDirLock(server, world, config);
    const httpServers = [
      await startAdminServer(world, { server: config, adminTls }, server),
      await startMetricsServer(world, config, server),
    ];
    this.running = { server, unlock, httpServers };
    this.securePort = server.securePort;
    void server.failed.then(this.reportFailure);
    this.address = { ...address, host: isWildcard(address.host) ? '127.0.0.1' : address.host };
    markServerStarted(this.address);
    return this.address;
  }

  restart(): Promise<void> {
    if (this.closing) return Promise.reject(new Error('the server is closed, and its data may be gone'));
    return this.enqueueTransition(async () => {
      await this.shutdown();
      await this.start();
    });
  }

  stop(): Promise<void> {
    return this.enqueueTransition(() => this.shutdown());
  }

  dropClients(): void {
    for (const cnxn of this.running?.server.server?.connections ?? []) cnxn.close();
  }

  close(): Promise<void> {
    if (this.address) markServerClosed(this.address);
    this.closing ??= this.stop().finally(() => removeTempDirectory(this.config.dataDir));
    return this.closing;
  }

  private async shutdown(): Promise<void> {
    const { running } = this;
    this.running = null;
    for (const httpServer of running?.httpServers ?? []) await httpServer?.close();
    await running?.server.stop().finally(running.unlock);
  }

  private enqueueTransition(step: () => Promise<void>): Promise<void> {
    const done = this.lastTransition.then(step);
    this.lastTransition = done.catch(() => {});
    return done;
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
    clientPortAddress: '127.0.0.1',
    // Nobody can read the data later.
    ...(isTemporary ? { forceSync: 'no' } : {}),
    ...config,
    ...(options.port === undefined ? {} : { clientPort: String(options.port) }),
    ...(options.host === undefined ? {} : { clientPortAddress: options.host }),
    dataDir,
  };
}

const SILENT_LOG: Log = { info() {}, warn() {}, error() {} };
