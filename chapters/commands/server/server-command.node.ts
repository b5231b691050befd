/**
 * `zoowalk server [-Dkey=value …] [zoo.cfg]`: runs a server until it receives a shutdown signal.
 *
 * @apache server.ZooKeeperServerMain
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { type Address, DiskError, type Log, NetworkError, type World } from '#00-introduction/world.js';
import { loadAuthSchemes } from '#07-standalone-startup/config/auth-scheme-loader.node.js';
import { type ConfigFile, decodeConfigFile, readConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { NO_PORT } from '#07-standalone-startup/config/server-config.js';
import { formatSettingsHelp } from '#07-standalone-startup/config/settings-help.js';
import { allTlsSettings } from '#07-standalone-startup/config/tls-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { type Configuration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { peerSettings } from '#08-cluster-startup/config/peer-config.js';
import { createClientNetworks } from '#08-cluster-startup/network/secure-networks.node.js';
import { createSecuredPeer } from '#08-cluster-startup/network/secured-peer.node.js';
import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import { isQuorumKey } from '#14-leader-election/quorum-config.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { DEFAULT_ADMIN_PORT } from '#26-monitoring/admin/admin-address.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { monitorMemory } from '#26-monitoring/memory/memory-monitor.node.js';
import { startMetricsServer } from '#26-monitoring/prometheus/metrics-server.node.js';
import { processView } from '#26-monitoring/sources/process-view.node.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { ExitCode } from '#commands/exit-code.js';
import { loadJvmProperties } from '#commands/jvm-environment.node.js';
import { startWithDataDirLock } from '#commands/server/data-dir-lock.node.js';
import { reportOnSignal } from '#commands/server/diagnostic-signal.node.js';
import { createMemberRoles } from '#commands/server/ensemble/member-roles.js';
import { waitForNpmExit } from '#commands/server/npm-parent.node.js';
import { type Properties, propertyOption } from '#commands/server/property-option.node.js';
import { honorNohup, waitForShutdownSignal } from '#commands/server/shutdown-signal.node.js';
import { launchServer } from '#commands/server/start-server.node.js';
import { formatTestModeHelp, runTestMode, TEST_OPTION_HELP } from '#commands/server/test-mode/test-mode.node.js';
import { tuneV8 } from '#commands/server/tune-v8.node.js';
import { formatAddress, isWildcard, LOCALHOST } from '#runtime/network-error.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { LOG_FORMATS, type LogFormat, RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { NPM_SUFFIX } from '#runtime/node/typed-commands.node.js';

const DEFAULT_PORT = '2181';
const DEFAULT_DATA_DIR = 'zoowalk-data';

const TEST_COMMANDS_HELP = `\
  drop               close all client connections
  kill               stop the server and keep its data
  start              start the server unless it is running
  restart            stop the server and start it again
  partition          close all client connections, and every new one
  heal               end the partition`;

interface ServerOptions {
  readonly D?: Properties;
  readonly listKeys?: true;
  readonly test?: true;
  readonly logFormat: LogFormat;
}

/** @param exit called with the exit code when the server has stopped or failed to start */
export function serverCommand(exit: (code: number) => void): Command {
  return new Command('server')
    .summary('run a server')
    .description(
      `Runs a server until it receives SIGINT or SIGTERM. On SIGQUIT, it logs a diagnostic report.\n\nWithout a zoo.cfg, it listens on port ${DEFAULT_PORT} of localhost and stores its data in ./${DEFAULT_DATA_DIR}.\n\nExcept with --test, it also reads -D system properties from SERVER_JVMFLAGS, JVMFLAGS and KAFKA_OPTS, and from java.env next to zoo.cfg, which it runs in bash.`,
    )
    .argument('[zoo.cfg]', 'configuration file, in Apache ZooKeeper format')
    .addOption(propertyOption('set a configuration key (repeatable)'))
    .addOption(
      new Option('--log-format <format>', 'plain text, or one JSON object per line')
        .choices(LOG_FORMATS)
        .default('text'),
    )
    .option('--list-keys', 'print every configuration key with its default, and exit')
    .option('--test', TEST_OPTION_HELP)
    .addHelpText('after', formatTestModeHelp(TEST_COMMANDS_HELP))
    .action(async (path: string | undefined, options: ServerOptions) => {
      if (options.listKeys) {
        process.stdout.write(formatSettingsHelp([...allTlsSettings(), ...peerSettings()]));
        exit(ExitCode.success);
      } else {
        exit(await (options.test ? runTestServer : runServer)(path, options));
      }
    });
}

/**
 * Runs `zoowalk server --test`, with the defaults of `startServer`.
 * @returns the exit code
 */
async function runTestServer(
  path: string | undefined,
  { D: properties = {}, logFormat: format }: ServerOptions,
): Promise<number> {
  const log = new RealLog({ format });
  try {
    const file = path === undefined ? {} : { file: readConfigFile(realWorld({ log }), path) };
    const entries = readConfigEntries({ ...file, properties }).all;
    const member = [...entries.values()].find(({ key }) => isQuorumKey(key) || key === 'dynamicConfigFile');
    if (member) throw new ConfigError(`${member.label} describes an ensemble; use zoowalk ensemble --test`);
    const values = [...entries].map(([key, { value }]) => [key, value]);
    const config = { '4lw.commands.whitelist': '*', ...Object.fromEntries(values) };
    return await runTestMode(() => launchServer({ config, log }, (key) => entries.get(key)?.label ?? key), log);
  } catch (error) {
    return reportStartupFailure(error, log, createStartupReporter(log, format).printError);
  }
}

/** Runs the server until it stops, and returns the exit code. */
async function runServer(
  path: string | undefined,
  { D: properties = {}, logFormat: format }: ServerOptions,
): Promise<number> {
  const log = new RealLog({ format });
  const world = realWorld({ log });
  const { printBanner, printError } = createStartupReporter(log, format);
  const addToReports = reportOnSignal(log);
  const npmExited = waitForNpmExit(log);
  honorNohup();
  // During startup, the default signal action may kill the process at any point. PID 1 in a container has no default
  // action, so it needs a handler from the start.
  const earlyShutdownSignal = process.pid === 1 ? waitForShutdownSignal(log) : null;
  let shutdownSignal: Promise<null>;
  let server: StandaloneServer | QuorumPeer;
  try {
    const configuration = await loadConfiguration(world, path, properties);
    const options = {
      words: createFourLetterWords(processView),
      clientNetworks: createClientNetworks(world, configuration),
    };
    const { dataDir } = configuration.server;
    const isNewDataDir = !world.disk.exists(dataDir);
    server =
      configuration.kind === 'standalone'
        ? new StandaloneServer(world, configuration.server, options)
        : createSecuredPeer(world, configuration, { ...options, roles: createMemberRoles });
    monitorMemory(world, {
      isEnsembleMember: configuration.kind === 'peer',
      isServing: () => server.server !== null,
      exit: () => process.exit(ExitCode.unexpectedError),
    });
    const { address, unlock } = await startWithDataDirLock(server, world, configuration.server);
    process.on('exit', unlock);
    addToReports(server);
    await startMetricsServer(world, configuration.server, server);
    // It starts last, so that its default port never displaces a configured one.
    await startAdminServer(world, configuration, server, path === undefined ? null : DEFAULT_ADMIN_PORT);
    shutdownSignal = earlyShutdownSignal ?? waitForShutdownSignal(log);
    // Wait until startup has succeeded, so that a failed one leaves nothing behind.
    if (isNewDataDir && path === undefined && properties.dataDir === undefined) writeGitignore(dataDir);
    printBanner(formatBanner(address, configuration));
    // This comes last, because Node.js recompiles any built-in module that is loaded after a flag has changed.
    tuneV8();
  } catch (error) {
    return reportStartupFailure(error, log, printError);
  }
  const failure = await Promise.race([shutdownSignal, npmExited, server.failed]);
  if (failure instanceof NetworkError) {
    const advice =
      failure.code === 'EADDRNOTAVAIL'
        ? "the address comes from this server's server.N line: correct it, or set quorumListenOnAllIPs=true if other servers reach this machine at that address"
        : "the port comes from this server's server.N line: free the port or change that line";
    printError(`${failure.message}; ${advice}`);
    return ExitCode.unableToBindQuorumPort;
  }
  if (failure !== null) {
    log.error('the server stopped after an unrecoverable error', failure);
    return ExitCode.unexpectedError;
  }
  await server.stop();
  return ExitCode.success;
}

/** Prints the startup banner and startup errors. */
interface StartupReporter {
  printBanner(text: string): void;
  printError(text: string): void;
}

/** With JSON logging, all output must be log entries, so that it stays machine-readable. */
function createStartupReporter(log: Log, format: LogFormat): StartupReporter {
  if (format === 'json') {
    return { printBanner: (text) => log.info(text.split('\n', 1)[0] ?? ''), printError: (text) => log.error(text) };
  }
  return {
    printBanner: (text) => void process.stdout.write(text),
    printError: (text) => void process.stderr.write(`${text}\n`),
  };
}

/** @throws {ConfigError | DiskError} (as a rejection) */
async function loadConfiguration(
  world: World,
  path: string | undefined,
  properties: Properties,
): Promise<Configuration> {
  const jvmProperties = loadJvmProperties(
    {
      environment: process.env,
      program: 'server',
      configFile: path ?? null,
      overridden: Object.keys(properties),
      setUmask: process.umask,
    },
    world.log,
  );
  const sources =
    path === undefined
      ? { jvmProperties, properties: withLocalDefaults(properties) }
      : { jvmProperties, properties, file: readConfigFile(world, path) };
  const authProviders = await loadAuthSchemes(sources, world);
  const configuration = readConfiguration(sources, { disk: world.disk, absolutePath, authProviders });
  for (const warning of configuration.warnings) world.log.warn(warning);
  return configuration;
}

/** The properties of a server without a zoo.cfg. A bare client port in a server line would mean all interfaces. */
function withLocalDefaults(properties: Properties): Properties {
  const local = Object.entries(properties).map(([key, value]) => {
    const needsHost = key.startsWith('server.') && properties.clientPortAddress === undefined;
    return [key, needsHost ? value.replace(/;\s*(?=\d+\s*$)/, `;${LOCALHOST}:`) : value];
  });
  return { clientPort: DEFAULT_PORT, dataDir: DEFAULT_DATA_DIR, ...Object.fromEntries(local) };
}

/** @throws {ConfigError} if the file cannot be read */
function readConfigFile(world: World, path: string): ConfigFile {
  try {
    return { name: path, text: decodeConfigFile(world.disk.readFile(absolutePath(path))) };
  } catch (error) {
    if (error instanceof DiskError) throw new ConfigError(error.message);
    throw error;
  }
}

/** The default data directory is created in the working directory, which may be a git repository. */
function writeGitignore(dir: string): void {
  writeFileSync(join(dir, '.gitignore'), '*\n');
}

function formatBanner(address: Address, configuration: Configuration): string {
  const isAllAddresses = isWildcard(address.host);
  const clientAddress = formatAddress({ ...address, host: isAllAddresses ? 'localhost' : address.host });
  const isSecure = configuration.server.clientPort === NO_PORT;
  const suffix = (isSecure ? ' with TLS' : '') + (isAllAddresses ? ' (and on all other addresses)' : '');
  const options = isSecure ? '-client-configuration FILE ' : '';
  const data = `Data: ${configuration.server.dataDir}\n`;
  if (configuration.kind === 'standalone') {
    return (
      `Serving ZooKeeper clients on ${clientAddress}${suffix}.\n${data}` +
      `Try:  npx${NPM_SUFFIX} zoowalk cli ${options}-server ${clientAddress}\nStop: Ctrl-C\n`
    );
  }
  const { myId, quorum } = configuration;
  const clients =
    address.port === NO_PORT
      ? 'none, because clientPort is not set'
      : `${clientAddress}${suffix}, once a leader is elected`;
  const others = [...quorum.allMembers.keys()].filter((id) => id !== myId);
  return (
    `Server ${myId} is starting leader election (${others.length === 0 ? 'no peers' : `peers: ${others.join(', ')}`}).\n` +
    `Clients: ${clients}.\n${data}Stop: Ctrl-C\n`
  );
}

function reportStartupFailure(error: unknown, log: Log, printError: StartupReporter['printError']): number {
  if (error instanceof ConfigError) {
    printError(error.message);
    return ExitCode.invalidInvocation;
  }
  if (error instanceof DiskError) {
    printError(error.message);
    return ExitCode.unableToAccessDataDir;
  }
  if (error instanceof NetworkError) {
    const advice = error.code === 'EADDRINUSE' ? '; set clientPort to a free port' : '';
    printError(`${error.message}${advice}`);
    return ExitCode.unexpectedError;
  }
  // These messages name the way out, which a stack trace would bury.
  if (error instanceof RecoveryError || error instanceof TxnLogError) printError(error.message);
  else log.error('the server failed to start', error);
  return ExitCode.unexpectedError;
}
