/**
 * Detects that the npm process that started this one has exited. npm runs a program through a shell, and a signal to
 * npm kills that shell but not the program, which would leave an orphaned server holding its port.
 *
 * On Linux, the exit of the shell alone is ignored, so that one npm script can start a server in the background for the
 * next.
 */
import { readFileSync } from 'node:fs';

const CHECK_INTERVAL_MS = 500;

/** Resolves when npm exits. Never resolves if this process was not started by npm. */
export function waitForNpmExit(): Promise<null> {
  return new Promise((resolve) => {
    if (process.env.npm_lifecycle_event === undefined) return;
    const isAlive = process.platform === 'linux' ? createLinuxNpmCheck() : createParentCheck();
    setInterval(() => {
      if (!isAlive()) resolve(null);
    }, CHECK_INTERVAL_MS).unref();
  });
}

function createParentCheck(): () => boolean {
  const parent = process.ppid;
  return () => process.ppid === parent;
}

function createLinuxNpmCheck(): () => boolean {
  const parent = readProcessStatus(process.ppid);
  const isShell = parent !== null && /^(?:ba|da|k|z)?sh$/.test(parent.name);
  // If the shell has already exited, init is the parent. npm is then found through the process group that its children
  // share.
  const isOrphan = process.ppid === 1;
  const pid = isOrphan ? readProcessStatus(process.pid)?.groupPid : isShell ? parent.parentPid : process.ppid;
  const startedAt = readProcessStatus(pid)?.startedAt;
  return () => readProcessStatus(pid)?.startedAt === startedAt;
}

interface ProcessStatus {
  readonly name: string;
  readonly parentPid: number;
  readonly groupPid: number;
  /** Distinguishes the process from a later one with the same PID. */
  readonly startedAt: string | undefined;
}

/** Returns null if the process does not exist. */
function readProcessStatus(pid: number | undefined): ProcessStatus | null {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The name is in parentheses and may itself contain parentheses.
    const nameEnd = line.lastIndexOf(')');
    const fields = line.slice(nameEnd + 2).split(' ');
    const name = line.slice(line.indexOf('(') + 1, nameEnd);
    return { name, parentPid: Number(fields[1]), groupPid: Number(fields[2]), startedAt: fields[19] };
  } catch {
    return null;
  }
}
