/**
 * Child processes for tests. They are killed when the test process exits for any reason, or when their timeout expires.
 * The timeout exists only to report hangs, and is too long for a slow machine to hit.
 */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';

/** Long enough for a slow machine, but short enough to wait for. */
export const HANG_TIMEOUT_MS = 60_000;

const setpriv = '/usr/bin/setpriv';

/** Spawns a child that dies with this process. With Linux's setpriv, that holds even if this process is killed. */
export function spawnManaged(command: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  const child = existsSync(setpriv)
    ? spawn(setpriv, ['--pdeathsig', 'KILL', command, ...args], options)
    : spawn(command, [...args], options);
  running.add(child);
  child.once('exit', () => running.delete(child));
  return child;
}

const running = new Set<ChildProcess>();
// Registered before other exit handlers, so that none deletes the files of a server that is still writing.
process.once('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export interface RunOptions {
  /** Written to stdin, which is then closed. */
  readonly stdin?: string;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  readonly timeoutMs?: number;
}

export interface RunResult {
  /** Null if the process was killed by a signal. */
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs a program to completion.
 * @throws {Error} (as a rejection) if it cannot start or times out; a timeout message includes its output
 */
export function runProgram(command: string, args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const { timeoutMs = HANG_TIMEOUT_MS } = options;
  return new Promise((resolve, reject) => {
    const child = spawnManaged(command, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...options.env },
      ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    });
    let stdout = '';
    let stderr = '';
    child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      stdout += text;
    });
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
    });
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, timeoutMs);
    child.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.once('close', (exitCode) => {
      clearTimeout(timer);
      if (timedOut) reject(new Error(`${command} was still running after ${timeoutMs} ms:\n${stdout}\n${stderr}`));
      else resolve({ exitCode, stdout, stderr });
    });
    // Ignore EPIPE from a program that exits without reading its input.
    child.stdin?.on('error', () => {});
    child.stdin?.end(options.stdin ?? '');
  });
}
