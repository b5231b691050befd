/**
 * Apache ZooKeeper, as Debian installs it, as a child of the test: a zoo.cfg and a data folder of its own under the
 * system's folder for temporary files, a free port, no admin server, every four-letter word allowed.
 */

import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { sendFourLetterWord } from '#testing/clients/four-letter-word.node.js';
import { jvmOptions } from '#testing/peers/java.node.js';
import { assertInstalled, javaBinary, peers, zookeeperClassPath } from '#testing/peers/peers.node.js';
import { HANG_TIMEOUT_MS, spawnManaged } from '#testing/processes/child-process.node.js';

export interface ApacheServerOptions {
  /** The port for clients; a free one by default. */
  readonly port?: number;
  /** Kept afterwards when given; otherwise a new folder that is removed at the end. */
  readonly dataDir?: string;
  /** Lines of zoo.cfg, added to or replacing `apacheDefaults`. `server.1` and so on make it a member of an ensemble. */
  readonly config?: Readonly<Record<string, string>>;
  /** Where its zoo.cfg is, which stays as it is when it is there. Default: a new one. */
  readonly configFile?: string;
  /** System properties, without `-D`. */
  readonly properties?: Readonly<Record<string, string>>;
  /** The number that goes into the file myid. */
  readonly myId?: number;
  readonly heapMb?: number;
  /** Options of the JVM. The default is made for a quick start; a benchmark should say what it wants. */
  readonly javaOptions?: readonly string[];
  readonly logLevel?: 'error' | 'warn' | 'info' | 'debug';
  /** What to wait for: that it serves clients (default), or only that it answers `ruok`, as a member without a quorum does. */
  readonly ready?: 'serving' | 'running';
}

export interface ApacheServer {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
  readonly configFile: string;
  readonly pid: number;
  /** Settles when the process has ended. */
  readonly exited: Promise<void>;
  /** Sends a signal (SIGKILL by default) and waits for the end, unless the signal only stops or continues it. */
  kill(signal?: NodeJS.Signals): Promise<void>;
  /** What it has logged so far. */
  logText(): string;
  /** Ends it and removes what was made for it. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The lines of zoo.cfg that are there unless the options say otherwise. */
export const apacheDefaults: Readonly<Record<string, string>> = {
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': '*',
  clientPortAddress: '127.0.0.1',
};

export const isApacheServerInstalled = (): boolean => peers.apacheServer.isInstalled();

/**
 * Starts a server and waits until it answers.
 * @throws {Error} (as a rejection) it is not installed, or it ended before it answered: the message has its log
 */
export async function startApacheServer(options: ApacheServerOptions = {}): Promise<ApacheServer> {
  assertInstalled(peers.apacheServer);
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnce(options, options.port ?? (await freePort()));
    } catch (error) {
      // Somebody else may have taken the port between our look and the server's start.
      const isPortInUse = String(error).includes('Address already in use') && options.port === undefined;
      if (!isPortInUse || attempt === 3) throw error;
    }
  }
}

async function startOnce(options: ApacheServerOptions, port: number): Promise<ApacheServer> {
  const directory = mkdtempSync(join(tmpdir(), 'zoowalk-apache-'));
  const dataDir = options.dataDir ?? join(directory, 'data');
  const configFile = options.configFile ?? join(directory, 'zoo.cfg');
  const logFile = join(directory, 'server.log');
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
    rmSync(directory, { recursive: true, force: true });
  };

  try {
    await waitUntilReady(port, options.ready ?? 'serving', () => hasExited);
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

const LOGGER_JAR = '/usr/share/java/slf4j-simple.jar';

function javaArguments(options: ApacheServerOptions, configFile: string): string[] {
  const properties: Record<string, string> = {
    'org.slf4j.simpleLogger.defaultLogLevel': options.logLevel ?? 'error',
    'org.slf4j.simpleLogger.showDateTime': 'true',
    'zookeeper.jmx.log4j.disable': 'true',
    ...options.properties,
  };
  return [
    `-Xmx${options.heapMb ?? 256}m`,
    ...(options.javaOptions
      ? [...options.javaOptions, '-cp', `${zookeeperClassPath}:${LOGGER_JAR}`]
      : jvmOptions([LOGGER_JAR])),
    ...Object.entries(properties).map(([key, value]) => `-D${key}=${value}`),
    // Runs a standalone server too, when its configuration has no ensemble.
    'org.apache.zookeeper.server.quorum.QuorumPeerMain',
    configFile,
  ];
}

/** A server that is asked before its database is there (3.8.0) fails inside and leaves the connection open, unanswered. */
const PROBE_TIMEOUT_MS = 250;

const POLL_INTERVAL_MS = 40;

async function waitUntilReady(port: number, ready: 'serving' | 'running', hasExited: () => boolean): Promise<void> {
  const deadlineMs = performance.now() + HANG_TIMEOUT_MS;
  while (performance.now() < deadlineMs) {
    if (hasExited()) throw new Error('its process ended');
    const command = ready === 'serving' ? 'srvr' : 'ruok';
    const reply = await sendFourLetterWord(port, command, '127.0.0.1', PROBE_TIMEOUT_MS).catch(() => '');
    if (ready === 'serving' ? reply.includes('Mode: ') : reply === 'imok') {
      if (!hasExited()) return;
    }
    await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
  }
  throw new Error(`no answer in ${HANG_TIMEOUT_MS} ms`);
}
