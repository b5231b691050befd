/**
 * Starts a server under test as a child process, on a free port of 127.0.0.1 and with its own data directory, and waits
 * until it accepts a session.
 */

import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { copyTree, removeTree } from '#runtime/node/file-tree.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { isApacheServerInstalled, startApacheServer } from '#tests/peers/apache-server.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import { createScratchDir } from '../scratch-dir.node.js';
import {
  type Competitor,
  isApache,
  isCanned,
  nameOf,
  OUR_PROGRAM,
  programOf,
  transportOf,
} from './competitors.node.js';
import { waitForFirstSession } from './first-session.node.js';
import type { TlsSetup } from './tls.node.js';
import type { Role } from './topology.js';

export interface BenchServer {
  /** A server kind, or the name of a variant. */
  readonly kind: string;
  /** The standalone server, or all members of the ensemble. */
  readonly members: readonly BenchMember[];
  /** Null for an ensemble. */
  readonly dataDir: string | null;
  /** The CA certificate in PEM format, if clients connect over TLS. */
  readonly caCert?: string | undefined;
  /** Time from process start to the first established session. */
  readonly startUpMs: number;
  /** The client port of a member that currently has this role. Absent for a standalone server. */
  portOf?(role: Role): Promise<number>;
  /** The last lines of the server's output. */
  lastOutput(): string;
  /** Kills the server and deletes its data. */
  stop(): Promise<void>;
}

export interface StandaloneServer extends BenchServer {
  readonly dataDir: string;
  readonly port: number;
  /** Sends SIGKILL and keeps the data. */
  kill(): Promise<void>;
  /** Starts a new process on the data of the killed one. */
  restart(): Promise<StandaloneServer>;
}

export interface BenchMember {
  readonly pid: number;
  readonly port: number;
}

/** Long enough to load a million nodes on a busy machine. */
const START_TIMEOUT_MS = 120_000;
const APACHE_HEAP_MB = 4096;
const CANNED_SERVER = join(repositoryRoot, 'bench/ceiling/main.node.ts');

/** The configuration of both servers: defaults, except for settings that would interfere with the benchmark. */
const commonConfig = {
  tickTime: '2000',
  clientPortAddress: '127.0.0.1',
  maxClientCnxns: '0',
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': 'srvr, wchs',
};

/** Returns a message that says what is missing and how to get it, or null if the server can be started. */
export function findMissingPrerequisite(kind: Competitor): string | null {
  const { bundle } = OUR_PROGRAM;
  if (kind === 'ours' && !existsSync(bundle)) return `${bundle} does not exist; build it with: npm run build`;
  if (isApache(kind) && !isApacheServerInstalled()) {
    return 'Apache ZooKeeper is not installed; install it with: npm run setup:peers';
  }
  return null;
}

export interface BenchServerOptions {
  /** A data directory to copy for the server. By default the server starts empty. */
  readonly initialDataDir?: string;
  /** Additional zoo.cfg entries. */
  readonly config?: Readonly<Record<string, string>>;
  readonly tls?: TlsSetup | undefined;
}

/**
 * @throws {Error} (as a rejection) if the server exits or accepts no session within two minutes. The message includes
 * its last output. Treat this as fatal: the failed server is killed only when this process exits.
 */
export async function startServer(
  kind: Competitor,
  { initialDataDir, config = {}, tls }: BenchServerOptions = {},
): Promise<StandaloneServer> {
  const dir = createScratchDir(nameOf(kind));
  const dataDir = join(dir, 'data');
  mkdirSync(dataDir);
  if (initialDataDir !== undefined) {
    copyTree(initialDataDir, dataDir);
    // Flush the copy, or the server's first fsync would have to wait for it.
    spawnSync('sync', ['-f', dataDir]);
  }
  return launch(kind, dir, { ...commonConfig, ...config, ...tls?.config }, tls?.caCert);
}

async function launch(kind: Competitor, dir: string, zooCfg: ZooCfg, caCert?: string): Promise<StandaloneServer> {
  const dataDir = join(dir, 'data');
  const port = await freePort();
  // The first call copies the build, which must not count as startup time.
  programOf(kind);
  const startMs = performance.now();
  const ready = waitForFirstSession(port, START_TIMEOUT_MS);
  const starting = isApache(kind)
    ? startApache(kind, dataDir, port, zooCfg)
    : startNode(kind, dir, port, zooCfg, ready);
  const [readyAtMs, { pid, output, kill }] = await Promise.all([ready, starting]);
  const stop = async () => {
    await kill();
    removeTree(dir);
  };
  return {
    kind: nameOf(kind),
    members: [{ pid, port }],
    port,
    dataDir,
    caCert,
    startUpMs: readyAtMs - startMs,
    lastOutput: () => lastLinesOf(output()),
    stop,
    kill,
    restart: () => launch(kind, dir, zooCfg, caCert),
  };
}

interface StartedProcess {
  readonly pid: number;
  /** All output so far. */
  output(): string;
  kill(): Promise<void>;
}

type ZooCfg = Readonly<Record<string, string>>;

async function startApache(
  kind: 'apache' | 'netty',
  dataDir: string,
  port: number,
  config: ZooCfg,
): Promise<StartedProcess> {
  const options = { port, dataDir, config, heapMb: APACHE_HEAP_MB, javaOptions: [], properties: transportOf(kind) };
  const server = await startApacheServer(options);
  return { pid: server.pid, output: () => server.logText(), kill: async () => server[Symbol.asyncDispose]() };
}

/** Starts Zoowalk, the ceiling server or the echo server. */
async function startNode(
  kind: Exclude<Competitor, 'apache' | 'netty'>,
  dir: string,
  port: number,
  config: ZooCfg,
  ready: Promise<unknown>,
): Promise<StartedProcess> {
  const outputPath = join(dir, 'output.txt');
  const output = () => readFileSync(outputPath, 'utf8');
  const outputFile = openSync(outputPath, 'w');
  const { nodePath, bundle } = programOf(kind);
  const args = isCanned(kind)
    ? [...TSX_ARGS, CANNED_SERVER, String(port), ...(kind === 'ceiling' ? [join(dir, 'data')] : [])]
    : [bundle, 'server', writeConfig(dir, port, config)];
  const child = spawnManaged(nodePath, args, {
    cwd: repositoryRoot,
    stdio: ['ignore', outputFile, outputFile],
  });
  closeSync(outputFile);
  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('exit', (code, signal) => resolve(code === null ? `killed by ${signal}` : `exit code ${code}`));
  });
  const died = exited.then((reason) => {
    throw new Error(`the server (${nameOf(kind)}) exited during startup: ${reason}\n${lastLinesOf(output())}`);
  });
  await Promise.race([ready, died]);
  died.catch(() => {});
  const kill = async () => {
    child.kill('SIGKILL');
    await exited;
  };
  return { pid: child.pid as number, output, kill };
}

function writeConfig(dir: string, port: number, config: ZooCfg): string {
  const path = join(dir, 'zoo.cfg');
  const dataDir = join(dir, 'data');
  const properties = { ...config, dataDir, clientPort: port };
  writeFileSync(path, formatProperties(properties));
  return path;
}

function lastLinesOf(text: string): string {
  return text.trimEnd().split('\n').slice(-10).join('\n');
}
