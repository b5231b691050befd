/** Runs a server or a debugged check in the foreground. */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';

/** Gives the server time to close its files. */
const SHUTDOWN_TIMEOUT_MS = 5000;

/** Where the learner typed the command. npm runs it in the project's root. */
export const callerDir = (): string => process.env.INIT_CWD ?? process.cwd();

/** Runs Node.js, by default in the caller's directory, forwarding signals and the exit code. */
export async function runNode(args: readonly string[], cwd = callerDir()): Promise<void> {
  const server = spawn(process.execPath, args, { cwd, stdio: 'inherit' });
  const stop = (signal: NodeJS.Signals): void => {
    // A Windows console signals the server itself, and `kill` there would end it before it closes its files.
    if (process.platform !== 'win32') server.kill(signal);
    setTimeout(() => server.kill('SIGKILL'), SHUTDOWN_TIMEOUT_MS).unref();
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop(signal));
  process.exitCode = await new Promise<number>((resolve) => {
    server.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGTERM']));
  });
}
