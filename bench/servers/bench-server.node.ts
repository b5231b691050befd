/**
 * Starts the servers that are compared, each as a child process on a free port of 127.0.0.1 with an empty data
 * directory, and waits until it has answered a session.
 */

import { spawnSync } from 'node:child_process';
import { closeSync, cpSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { isApacheServerInstalled, startApacheServer } from '#testing/peers/apache-server.node.js';
import { spawnManaged } from '#testing/processes/child-process.node.js';
import { repositoryRoot, TSX_ARGS } from '../repository.node.js';
import type { ServerKind } from '../results.js';
import { createScratchDir } from '../scratch-dir.node.js';
import { waitForFirstSession } from './first-session.node.js';
import type { TlsSetup } from './tls.node.js';
import type { Role } from './topology.js';

export interface BenchServer {
  readonly kind: ServerKind;
  /** One server alone, or all of an ensemble. */
  readonly members: readonly BenchMember[];
  /** Where its data are; null: it is an ensemble. */
  readonly dataDir: string | null;
  /** Who has signed its certificate, as PEM, when it is to be loaded over TLS. */
  readonly caCert?: string | undefined;
  /** From the start of the process to the first session that it answered. */
  readonly startUpMs: number;
  /** The client port of a member that has this role now. Absent for a standalone server. */
  portOf?(role: Role): Promise<number>;
  /** The end of what it has printed. */
  lastOutput(): string;
  /** Kills it and removes its data. */
  stop(): Promise<void>;
}

export interface BenchMember {
  readonly pid: number;
  readonly port: number;
}

/** With a million nodes, on a machine that has other work, too. */
const START_TIMEOUT_MS = 120_000;
const APACHE_HEAP_MB = 4096;
const BUNDLE = join(repositoryRoot, 'dist/zoowalk.js');
const ECHO_SERVER = join(repositoryRoot, 'bench/servers/echo-server.node.ts');

/** Everything at its default but what would get in the way of a load. The same for both servers. */
const commonConfig = {
  tickTime: '2000',
  clientPortAddress: '127.0.0.1',
  maxClientCnxns: '0',
  'admin.enableServer': 'false',
  '4lw.commands.whitelist': 'srvr, wchs',
};

/** Says what is missing and how to mend it; null when the server can be started. */
export function findMissingPrerequisite(kind: ServerKind): string | null {
  if (kind === 'ours' && !existsSync(BUNDLE)) return `${BUNDLE} is not there; build it with: npm run prepare`;
  if (kind === 'apache' && !isApacheServerInstalled()) {
    return 'Apache ZooKeeper is not installed; get it with: npm run setup:peers (Debian, as root)';
  }
  return null;
}

export interface BenchServerOptions {
  /** A folder as `dataDir` names it: the server gets a copy. Default: nothing is there. */
  readonly initialDataDir?: string;
  /** More lines of zoo.cfg. */
  readonly config?: Readonly<Record<string, string>>;
  readonly tls?: TlsSetup | undefined;
}

/**
 * @throws {Error} (as a rejection) when it does not answer within two minutes or ends before: the message has the end of what
 *   it printed. Meant to end the whole run: the process that failed is ended with this one.
 */
export async function startServer(
  kind: ServerKind,
  { initialDataDir, config = {}, tls }: BenchServerOptions = {},
): Promise<BenchServer> {
  const dir = createScratchDir(kind);
  const dataDir = join(dir, 'data');
  mkdirSync(dataDir);
  if (initialDataDir !== undefined) {
    cpSync(initialDataDir, dataDir, { recursive: true });
    // Else the first sync of the server would wait for all of it.
    spawnSync('sync', ['-f', dataDir]);
  }
  const zooCfg = { ...commonConfig, ...config, ...tls?.config };
  const port = await freePort();
  const startMs = performance.now();
  const ready = waitForFirstSession(port, START_TIMEOUT_MS);
  const starting = kind === 'apache' ? startApache(dataDir, port, zooCfg) : startNode(kind, dir, port, zooCfg, ready);
  const [readyAtMs, { pid, output, kill }] = await Promise.all([ready, starting]);
  const stop = async () => {
    await kill();
    rmSync(dir, { recursive: true, force: true });
  };
  return {
    kind,
    members: [{ pid, port }],
    dataDir,
    caCert: tls?.caCert,
    startUpMs: readyAtMs - startMs,
    lastOutput: () => lastLinesOf(output()),
    stop,
  };
}

interface StartedProcess {
  readonly pid: number;
  /** All that it has printed so far. */
  output(): string;
  kill(): Promise<void>;
}

type ZooCfg = Readonly<Record<string, string>>;

async function startApache(dataDir: string, port: number, config: ZooCfg): Promise<StartedProcess> {
  const options = { port, dataDir, config, heapMb: APACHE_HEAP_MB, javaOptions: [] };
  const server = await startApacheServer(options);
  return { pid: server.pid, output: () => server.logText(), kill: async () => server[Symbol.asyncDispose]() };
}

/** Ours, or the echo server. */
async function startNode(
  kind: 'ours' | 'echo',
  dir: string,
  port: number,
  config: ZooCfg,
  ready: Promise<unknown>,
): Promise<StartedProcess> {
  const outputPath = join(dir, 'output.txt');
  const output = () => readFileSync(outputPath, 'utf8');
  const outputFile = openSync(outputPath, 'w');
  const args =
    kind === 'ours' ? [BUNDLE, 'server', writeConfig(dir, port, config)] : [...TSX_ARGS, ECHO_SERVER, String(port)];
  const child = spawnManaged(process.execPath, args, {
    cwd: repositoryRoot,
    stdio: ['ignore', outputFile, outputFile],
  });
  closeSync(outputFile);
  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message));
    child.once('exit', (code, signal) => resolve(code === null ? `it was ended by ${signal}` : `exit code ${code}`));
  });
  const died = exited.then((reason) => {
    throw new Error(`the server (${kind}) ended before it answered: ${reason}\n${lastLinesOf(output())}`);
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
