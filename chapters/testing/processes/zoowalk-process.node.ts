/**
 * Our server as a process of its own, as its users run it: `dist/zoowalk.js`, which runs the sources instead when they
 * are newer. Where nothing was built, the sources are run. It listens on 127.0.0.1, and every four-letter word is
 * allowed.
 */

import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { HANG_TIMEOUT_MS, spawnManaged } from '#testing/processes/child-process.node.js';

export interface ZoowalkProcessOptions {
  /** The port for clients; a free one by default. */
  readonly port?: number;
  /** Kept afterwards when given; otherwise a new folder that is removed at the end. */
  readonly dataDir?: string;
  /** Keys of zoo.cfg, and system properties. `server.1` and so on make it a member of an ensemble. */
  readonly config?: Readonly<Record<string, string>>;
  /** Where its zoo.cfg is, which stays as it is when it is there. Default: none, and all is said on the command line. */
  readonly configFile?: string;
  /** The number that goes into the file myid. */
  readonly myId?: number;
  /** Those of labs whose files are in it: `lab-17`. */
  readonly conditions?: readonly string[];
  /** What Node.js is called with to run the command `zoowalk`. Default: what was built here. */
  readonly program?: readonly string[];
}

/** How a process ended: one of the two is null. */
export interface ExitStatus {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ZoowalkProcess extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
  readonly pid: number;
  /** Settles when the process has ended. */
  readonly exited: Promise<ExitStatus>;
  /** Sends a signal (SIGKILL by default) and waits for the end. */
  kill(signal?: NodeJS.Signals): Promise<ExitStatus>;
  /** What it has printed so far, its log included. */
  logText(): string;
  /**
   * Waits until that has a pattern in it, so many times.
   * @throws {Error} (as a rejection) the process ended before, or a guard was quicker; with what it printed
   */
  waitForLog(pattern: RegExp, times?: number): Promise<void>;
}

const STARTED = /^Serving ZooKeeper clients on |, looks for a leader\.$/m;

const bundle = fileURLToPath(new URL('../../../dist/zoowalk.js', import.meta.url));
const sources = fileURLToPath(new URL('../../zoowalk.node.ts', import.meta.url));

/** What Node.js is called with to run the command `zoowalk`. */
export function programArguments(): string[] {
  if (existsSync(bundle)) return [bundle];
  return ['--import', pathToFileURL(fileURLToPath(import.meta.resolve('tsx'))).href, sources];
}

/**
 * Starts a server and waits until it says that it serves clients, or as a member of an ensemble that it looks for a leader.
 * @throws {Error} (as a rejection) it ended first: the message has what it printed
 */
export async function startZoowalkProcess(options: ZoowalkProcessOptions = {}): Promise<ZoowalkProcess> {
  const directory = createTempDirectory();
  const dataDir = options.dataDir ?? join(directory, 'data');
  const port = options.port ?? (await freePort());
  if (options.myId !== undefined) {
    mkdirSync(dataDir, { recursive: true });
    writeFileSync(join(dataDir, 'myid'), `${options.myId}\n`);
  }
  const config = {
    clientPortAddress: '127.0.0.1',
    '4lw.commands.whitelist': '*',
    ...options.config,
    clientPort: String(port),
    dataDir,
  };
  const { configFile } = options;
  if (configFile !== undefined && !existsSync(configFile)) {
    writeFileSync(configFile, formatProperties(config));
  }
  const properties =
    configFile === undefined ? Object.entries(config).map(([key, value]) => `-D${key}=${value}`) : [configFile];
  const conditions = (options.conditions ?? []).map((condition) => `--conditions=${condition}`);
  const program = options.program ?? programArguments();
  const child = spawnManaged(process.execPath, [...conditions, ...program, 'server', ...properties], {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: directory,
  });

  let output = '';
  let isRunning = true;
  const exited = new Promise<ExitStatus>((resolve) => {
    child.once('close', (exitCode, signal) => {
      isRunning = false;
      resolve({ exitCode, signal });
    });
  });
  const kill = (signal: NodeJS.Signals = 'SIGKILL'): Promise<ExitStatus> => {
    child.kill(signal);
    return exited;
  };
  const dispose = async (): Promise<void> => {
    if (isRunning) await kill();
    removeTempDirectory(directory);
  };

  const outputListeners = new Set<() => void>();
  const waitForLog = (pattern: RegExp, times = 1): Promise<void> =>
    new Promise((resolve, reject) => {
      const global = new RegExp(pattern, `${pattern.flags}g`);
      const settle = (failure: string | null): void => {
        clearTimeout(timer);
        outputListeners.delete(check);
        if (failure === null) resolve();
        else reject(new Error(`${failure} before it had printed ${pattern}:\n${output}`));
      };
      const check = (): void => {
        if ((output.match(global)?.length ?? 0) >= times) settle(null);
      };
      const timer = setTimeout(() => settle(`${HANG_TIMEOUT_MS} ms were over`), HANG_TIMEOUT_MS);
      outputListeners.add(check);
      void exited.then(() => settle('it ended'));
      check();
    });

  try {
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(
        () => reject(new Error(`it did not serve clients in ${HANG_TIMEOUT_MS} ms`)),
        HANG_TIMEOUT_MS,
      );
      const settle = (error: Error | null): void => {
        clearTimeout(timer);
        if (error) reject(error);
        else resolve();
      };
      for (const stream of [child.stdout, child.stderr]) {
        stream?.setEncoding('utf8').on('data', (text: string) => {
          output += text;
          for (const check of [...outputListeners]) check();
          if (STARTED.test(output)) settle(null);
        });
      }
      child.once('error', settle);
      void exited.then(({ exitCode, signal }) => settle(new Error(`it ended with ${exitCode ?? signal}`)));
    });
  } catch (error) {
    await dispose();
    throw new Error(`the server did not start: ${(error as Error).message}\n${output}`);
  }
  return {
    host: '127.0.0.1',
    port,
    dataDir,
    pid: child.pid as number,
    exited,
    kill,
    logText: () => output,
    waitForLog,
    [Symbol.asyncDispose]: dispose,
  };
}
