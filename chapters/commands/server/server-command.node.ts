/**
 * `zoowalk server [-Dkey=value …] [zoo.cfg]`: runs a server until it is told to stop.
 *
 * @apache server.ZooKeeperServerMain
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Command, InvalidArgumentError, Option } from 'commander';
import { type Address, DiskError, type Log, NetworkError, type World } from '#00-introduction/world.js';
import { loadAuthSchemes } from '#07-standalone-startup/config/auth-scheme-loader.node.js';
import { type ConfigFile, decodeConfigFile } from '#07-standalone-startup/config/config-entries.js';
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
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { createFourLetterWords } from '#26-monitoring/four-letter-words/command-table.js';
import { monitorMemory } from '#26-monitoring/memory/memory-monitor.node.js';
import { processView } from '#26-monitoring/process-view.node.js';
import { startMetricsServer } from '#26-monitoring/prometheus/metrics-server.node.js';
import { ExitCode } from '#commands/exit-code.js';
import { startWithDataDirLock } from '#commands/server/data-dir-lock.node.js';
import { waitForNpmExit } from '#commands/server/npm-parent.node.js';
import { waitForShutdownSignal } from '#commands/server/shutdown-signal.node.js';
import { formatAddress, isWildcard } from '#runtime/network-error.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';
import { LOG_FORMATS, type LogFormat, RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';

const DEFAULT_PORT = '2181';
const DEFAULT_DATA_DIR = 'zoowalk-data';

/**
 * A request goes through many small functions. By its own limits the compiler puts only some of them into their callers; with
 * these, a create takes a tenth less time.
 */
const V8_INLINING_FLAGS = ['--max-inlined-bytecode-size=1000', '--max-inlined-bytecode-size-cumulative=4000'];

type Properties = Record<string, string>;

interface ServerOptions {
  readonly D?: Properties;
  readonly listKeys?: true;
  readonly logFormat: LogFormat;
}

/** @param exit is told the exit code when the server has stopped, or could not start */
export function serverCommand(exit: (code: number) => void): Command {
  return new Command('server')
    .summary('run a server')
    .description(
      `Runs a server until it is told to stop (SIGINT or SIGTERM).\n\nWithout a zoo.cfg it listens on port ${DEFAULT_PORT}, and keeps its data in ./${DEFAULT_DATA_DIR}.`,
    )
    .argument('[zoo.cfg]', 'a configuration file, the same as for Apache ZooKeeper')
    .option('-D <key=value>', 'sets one key; may be given again', addProperty)
    .addOption(
      new Option('--log-format <format>', 'lines for people, or an object of JSON in each for programs')
        .choices(LOG_FORMATS)
        .default('text'),
    )
    .option('--list-keys', 'print every key with its default, and exit')
    .action(async (path: string | undefined, options: ServerOptions) => {
      if (options.listKeys) {
        process.stdout.write(formatSettingsHelp([...allTlsSettings(), ...peerSettings()]));
        exit(ExitCode.success);
      } else {
        exit(await runServer(path, options));
      }
    });
}

/** @throws {InvalidArgumentError} when there is no key */
function addProperty(text: string, previous: Properties = {}): Properties {
  const equals = text.indexOf('=');
  // As for Java, a property without a value is an empty one; without a name it is nothing.
  const [key, value] = equals < 0 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)];
  if (key === '') throw new InvalidArgumentError('It has to be -Dkey=value.');
  return { ...previous, [key]: value };
}

/** @returns the exit code, once the server has stopped */
async function runServer(
  path: string | undefined,
  { D: properties = {}, logFormat: format }: ServerOptions,
): Promise<number> {
  const log = new RealLog({ format });
  const world = realWorld({ log });
  const { printBanner, printError } = createStartupReporter(log, format);
  const npmExited = waitForNpmExit();
  // Until the server has started, a signal may end the process as it is, whatever it is doing. But the first process of a
  // container gets no signal that it does not ask for.
  const earlyShutdownSignal = process.pid === 1 ? waitForShutdownSignal() : null;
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
        : createSecuredPeer(world, configuration, options);
    monitorMemory(world, {
      isEnsembleMember: configuration.kind === 'peer',
      isServing: () => server.server !== null,
      exit: () => process.exit(ExitCode.unexpectedError),
    });
    const { address, unlock } = await startWithDataDirLock(server, world, configuration.server);
    process.on('exit', unlock);
    await startAdminServer(world, configuration, server);
    await startMetricsServer(world, configuration.server, server);
    shutdownSignal = earlyShutdownSignal ?? waitForShutdownSignal();
    // Only now: a server that does not get its port leaves nothing behind.
    if (isNewDataDir && path === undefined && properties.dataDir === undefined) writeGitignore(dataDir);
    printBanner(formatBanner(address, configuration));
    // Not before: Node compiles its own modules anew that are loaded after a flag has changed.
    for (const flag of V8_INLINING_FLAGS) setFlagsFromString(flag);
  } catch (error) {
    return reportStartupFailure(error, log, printError);
  }
  const failure = await Promise.race([shutdownSignal, npmExited, server.failed]);
  if (failure instanceof NetworkError) {
    const advice =
      failure.code === 'EADDRNOTAVAIL'
        ? 'the server line has it: correct the line, or set quorumListenOnAllIPs=true if others reach this machine by it'
        : 'the port is one of the server line';
    printError(`${failure.message}; ${advice}`);
    return ExitCode.unableToBindQuorumPort;
  }
  if (failure !== null) {
    log.error('the server has stopped, because it could not go on', failure);
    return ExitCode.unexpectedError;
  }
  await server.stop();
  return ExitCode.success;
}

/** How it speaks to whoever has started it. */
interface StartupReporter {
  printBanner(text: string): void;
  printError(text: string): void;
}

/** Where programs read along, all that is said is an entry of the log. */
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
  const sources =
    path === undefined
      ? { properties: { clientPort: DEFAULT_PORT, dataDir: DEFAULT_DATA_DIR, ...properties } }
      : { properties, file: readConfigFile(world, path) };
  const authProviders = await loadAuthSchemes(sources, world);
  const configuration = readConfiguration(sources, { disk: world.disk, absolutePath, authProviders });
  for (const warning of configuration.warnings) world.log.warn(warning);
  return configuration;
}

/** @throws {ConfigError} it can't be read */
function readConfigFile(world: World, path: string): ConfigFile {
  try {
    return { name: path, text: decodeConfigFile(world.disk.readFile(absolutePath(path))) };
  } catch (error) {
    if (error instanceof DiskError) throw new ConfigError(error.message);
    throw error;
  }
}

/** The folder appears where the command was given, which may well be somebody's project. */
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
      `Try:  npx zoowalk cli ${options}-server ${clientAddress}\nStop: Ctrl-C\n`
    );
  }
  const { myId, quorum } = configuration;
  const others = [...quorum.allMembers.keys()].filter((id) => id !== myId);
  return (
    `Server ${myId}, beside ${others.length === 0 ? 'no others' : `servers ${others.join(', ')}`}, looks for a leader.\n` +
    `Clients: ${clientAddress}${suffix}, as soon as there is a leader.\n${data}Stop: Ctrl-C\n`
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
    const advice = error.code === 'EADDRINUSE' ? '; choose another one with clientPort' : '';
    printError(`${error.message}${advice}`);
    return ExitCode.unexpectedError;
  }
  log.error('the server could not start', error);
  return ExitCode.unexpectedError;
}
