/**
 * Runs Apache ZooKeeper as a child process, with a temporary zoo.cfg and data directory, a free port, no admin
 * server and all four-letter words enabled.
 */

import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { mainJars, oldestJars } from '#tests/peers/jars.node.js';
import { classPathOptions, FAST_STARTUP_OPTIONS, jvmOptions, propertyOptions } from '#tests/peers/java.node.js';
import { assertInstalled, javaBinary, peers } from '#tests/peers/peers.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';

export interface ApacheServerOptions {
  /** Which of the two releases in pom.xml to run. Default: `main`. */
  readonly release?: 'main' | 'oldest';
  /** The client port. Default: a free port. */
  readonly port?: number;
  /** Default: a temporary directory that is deleted on disposal. A given directory is kept. */
  readonly dataDir?: string;
  /** zoo.cfg settings, merged over `apacheDefaults`. `server.N` keys make it an ensemble member. */
  readonly config?: Readonly<Record<string, string>>;
  /** The path of zoo.cfg. An existing file is not overwritten. Default: a temporary file. */
  readonly configFile?: string;
  /** System properties, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
  /** The server ID to write to myid. */
  readonly myId?: number;
  readonly heapMb?: number;
  /** JVM options. The defaults favor fast startup, so benchmarks should set their own. */
  readonly javaOptions?: readonly string[];
  /** Jars and directories to add to the class path. */
  readonly classPath?: readonly string[];
  /** A directory of classes that replace those in the jars. */
  readonly patchedClasses?: string;
  /** It is appended to, and kept. Default: a temporary file. */
  readonly logFile?: string;
  readonly logLevel?: 'error' | 'warn' | 'info' | 'debug';
  /** An `-agentlib` option, for a debugger. */
  readonly agentOption?: string;
  /** Whether to wait until it serves clients (default), until it answers `ruok`, which needs no quorum, or not at all. */
  readonly ready?: 'serving' | 'running' | 'spawned';
}

export interface ApacheServer {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
  readonly configFile: string;
  readonly pid: number;
  /** Resolves when the process exits. */
  readonly exited: Promise<void>;
  /** Sends a signal (default: SIGKILL) and waits for the exit, except for SIGSTOP and SIGCONT. */
  kill(signal?: NodeJS.Signals): Promise<void>;
  /** Returns the log so far. */
  logText(): string;
  /** Kills the server and removes its temporary files. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The default zoo.cfg settings. */
export const apacheDefaults: Readonly<Record<string, string>> = {
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': '*',
  clientPortAddress: '127.0.0.1',
};

export const isApacheServerInstalled = (): boolean => peers.apacheServer.isInstalled();

/**
 * Starts a server and waits until it is ready.
 * @throws {Error} (as a rejection) if it is not installed or exits first; the message includes its log
 */
export async function startApacheServer(options: ApacheServerOptions = {}): Promise<ApacheServer> {
  assertInstalled(options.release === 'oldest' ? peers.oldestApacheServer : peers.apacheServer);
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnce(options, options.port ?? (await freePort()));
    } catch (error) {
      // Another process may have bound the port after `freePort` checked it.
      const isPortInUse = String(error).includes('Address already in use') && options.port === undefined;
      if (!isPortInUse || attempt === 3) throw error;
    }
  }
}

async function startOnce(options: ApacheServerOptions, port: number): Promise<ApacheServer> {
  const directory = createTempDirectory();
  const dataDir = options.dataDir ?? join(directory, 'data');
  const configFile = options.configFile ?? join(directory, 'zoo.cfg');
  const logFile = options.logFile ?? join(directory, 'server.log');
  writeConfigFiles(options, { dataDir, configFile, port });

  const log = openSync(logFile, 'a');
  const child = spawnManaged(javaBinary, javaArguments(options, configFile), {
    stdio: ['ignore', log, log],
    cwd: directory,
  });
  closeSync(log);

  let hasExited = false;
  const exited = new Promise<void>((resolve) => {
    const end = () => {
      hasExited = true;
      resolve();
    };
    child.once('exit', end);
    child.once('error', end);
  });
  const logText = () => (existsSync(logFile) ? readFileSync(logFile, 'utf8') : '');
  const kill = async (signal: NodeJS.Signals = 'SIGKILL') => {
    child.kill(signal);
    if (signal !== 'SIGSTOP' && signal !== 'SIGCONT') await exited;
  };
  const dispose = async () => {
    if (!hasExited) await kill();
    removeTempDirectory(directory);
  };

  try {
    if (options.ready !== 'spawned') await waitUntilReady(port, options.ready ?? 'serving', () => hasExited);
  } catch (error) {
    const text = logText();
    await dispose();
    throw new Error(`Apache's server did not start: ${String(error)}\n${text}`);
  }
  return {
    host: '127.0.0.1',
    port,
    dataDir,
    configFile,
    pid: child.pid as number,
    exited,
    kill,
    logText,
    [Symbol.asyncDispose]: dispose,
  };
}

function writeConfigFiles(
  options: ApacheServerOptions,
  target: { dataDir: string; configFile: string; port: number },
): void {
  mkdirSync(target.dataDir, { recursive: true });
  if (options.myId !== undefined) writeFileSync(join(target.dataDir, 'myid'), `${options.myId}\n`);
  if (existsSync(target.configFile)) return;
  const config = { ...apacheDefaults, ...options.config, dataDir: target.dataDir, clientPort: String(target.port) };
  writeFileSync(target.configFile, formatProperties(config));
}

function javaArguments(options: ApacheServerOptions, configFile: string): string[] {
  const properties: Record<string, string> = {
    'org.slf4j.simpleLogger.defaultLogLevel': options.logLevel ?? 'error',
    'org.slf4j.simpleLogger.showDateTime': 'true',
    'zookeeper.jmx.log4j.disable': 'true',
    ...options.properties,
  };
  return [
    `-Xmx${options.heapMb ?? 256}m`,
    ...(options.agentOption === undefined ? [] : [options.agentOption]),
    ...runtimeOptions(options),
    ...propertyOptions(properties),
    // This class also runs a standalone server if the configuration has no ensemble.
    'org.apache.zookeeper.server.quorum.QuorumPeerMain',
    configFile,
  ];
}

/** A test's server handles few requests, so most of the code that the JVM would compile never pays that back. */
const COMPILE_LATER = '-XX:CompileThresholdScaling=5';

function runtimeOptions({
  release = 'main',
  javaOptions,
  classPath = [],
  patchedClasses,
}: ApacheServerOptions): string[] {
  if (release === 'main' && !javaOptions && !patchedClasses) return [COMPILE_LATER, ...jvmOptions(classPath)];
  const jars = [...(patchedClasses ? [patchedClasses] : []), ...(release === 'main' ? mainJars() : oldestJars())];
  return [...(javaOptions ?? [COMPILE_LATER, ...FAST_STARTUP_OPTIONS]), ...classPathOptions([...jars, ...classPath])];
}

/** If probed before its database is loaded, 3.8.0 fails internally and leaves the connection open without replying. */
const PROBE_TIMEOUT_MS = 250;

function waitUntilReady(port: number, ready: 'serving' | 'running', hasExited: () => boolean): Promise<void> {
  return eventually('it replies', async () => {
    const command = ready === 'serving' ? 'srvr' : 'ruok';
    const reply = await sendFourLetterWord(port, command, '127.0.0.1', PROBE_TIMEOUT_MS).catch(() => '');
    if (hasExited()) throw new Error('the process exited');
    return ready === 'serving' ? reply.includes('Mode: ') : reply === 'imok';
  });
}
