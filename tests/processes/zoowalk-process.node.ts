/**
 * Runs the Zoowalk server as a child process, as users do. It uses `dist/zoowalk.js`, or the sources if they are newer
 * or there is no build. The server listens on 127.0.0.1 with all four-letter words enabled.
 */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { BUNDLE, projectPath } from '#tests/harness/project-files.node.js';
import {
  HANG_TIMEOUT_MS,
  type RunOptions,
  type RunResult,
  runProgram,
  spawnManaged,
} from '#tests/processes/child-process.node.js';

export interface ZoowalkProcessOptions {
  /** The client port. Default: a free port. */
  readonly port?: number;
  /** Default: a temporary directory that is deleted on disposal. A given directory is kept. */
  readonly dataDir?: string;
  /** zoo.cfg settings and system properties. `server.N` keys make it an ensemble member. */
  readonly config?: Readonly<Record<string, string>>;
  /** The path of zoo.cfg. An existing file is not overwritten. Default: pass all settings on the command line. */
  readonly configFile?: string;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** The server ID to write to myid. */
  readonly myId?: number;
  /** Import conditions that substitute lab files, such as `lab-17`. */
  readonly conditions?: readonly string[];
  /** The Node.js arguments that run `zoowalk`. Default: this checkout's build. */
  readonly program?: readonly string[];
  /** The Node.js executable. Default: the one that runs this process. */
  readonly nodePath?: string;
  /** The output that shows that the server has started, for a build with other log messages. */
  readonly startedPattern?: RegExp;
}

/** How a process exited. Exactly one of the fields is null. */
export interface ExitStatus {
  readonly exitCode: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ZoowalkProcess extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  readonly dataDir: string;
  readonly pid: number;
  /** Resolves when the process exits. */
  readonly exited: Promise<ExitStatus>;
  /** Sends a signal (default: SIGKILL) and waits for the exit. */
  kill(signal?: NodeJS.Signals): Promise<ExitStatus>;
  /** Returns the output so far, including the log. */
  logText(): string;
  /**
   * Waits until the output has matched the pattern `times` times.
   * @throws {Error} (as a rejection) on exit or timeout; the message includes the output
   */
  waitForLog(pattern: RegExp, times?: number): Promise<void>;
}

const STARTED = /^Serving ZooKeeper clients on |^Server \d+ is starting leader election /m;

/** Returns the Node.js arguments that run `zoowalk`. */
export function programArguments(): string[] {
  if (existsSync(BUNDLE)) return [BUNDLE];
  return ['--import', import.meta.resolve('tsx'), projectPath('chapters/zoowalk.node.ts')];
}

/** Runs a `zoowalk` command to completion. */
export function runZoowalk(args: readonly string[], options?: RunOptions): Promise<RunResult> {
  return runProgram(process.execPath, [...programArguments(), ...args], options);
}

/** Returns the epoch that a member has persisted. */
export function currentEpochOf({ dataDir }: ZoowalkProcess): number {
  return Number(readFileSync(join(dataDir, 'version-2/currentEpoch'), 'utf8'));
}

/**
 * Starts a server and waits until it reports that it is serving or, in an ensemble, that it has started leader
 * election.
 * @throws {Error} (as a rejection) if it exits first; the message includes its output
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
    // With a zoo.cfg, the admin server would take port 8080.
    writeFileSync(
      configFile,
      formatProperties({ 'admin.enableServer': String('admin.serverPort' in config), ...config }),
    );
  }
  const properties =
    configFile === undefined ? Object.entries(config).map(([key, value]) => `-D${key}=${value}`) : [configFile];
  const conditions = (options.conditions ?? []).map((condition) => `--conditions=${condition}`);
  const program = options.program ?? programArguments();
  const { nodePath = process.execPath, startedPattern = STARTED } = options;
  const child = spawnManaged(nodePath, [...conditions, ...program, 'server', ...properties], {
    stdio: ['ignore', 'pipe', 'pipe'],
    cwd: directory,
    env: { ...process.env, ...options.env },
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
        else reject(new Error(`${failure} while waiting for ${pattern}:\n${output}`));
      };
      const check = (): void => {
        if ((output.match(global)?.length ?? 0) >= times) settle(null);
      };
      const timer = setTimeout(() => settle(`timeout after ${HANG_TIMEOUT_MS} ms`), HANG_TIMEOUT_MS);
      outputListeners.add(check);
      void exited.then(() => settle('the server exited'));
      check();
    });

  try {
    await new Promise<void>((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`timeout after ${HANG_TIMEOUT_MS} ms`)), HANG_TIMEOUT_MS);
      let isSettled = false;
      const settle = (error: Error | null): void => {
        isSettled = true;
        clearTimeout(timer);
        if (error) reject(error);
        else resolve();
      };
      for (const stream of [child.stdout, child.stderr]) {
        stream?.setEncoding('utf8').on('data', (text: string) => {
          output += text;
          for (const check of [...outputListeners]) check();
          if (!isSettled && startedPattern.test(output)) settle(null);
        });
      }
      child.once('error', settle);
      void exited.then(({ exitCode, signal }) => settle(new Error(`the process exited with ${exitCode ?? signal}`)));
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
