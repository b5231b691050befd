/**
 * npm starts a program through a shell, and a signal that ends npm ends that shell, but does not get further. A server
 * that stayed would hold its port until somebody finds it. The shell alone may go (on Linux): a script can put the server
 * in the background for the script after it.
 */
import { readFileSync } from 'node:fs';

const CHECK_INTERVAL_MS = 500;

/** Settles when the npm that has started this process is gone; never, when none has. */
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
  // When the shell was quicker, the parent is whoever takes orphans; all that npm starts is in one group.
  const isOrphan = process.ppid === 1;
  const pid = isOrphan ? readProcessStatus(process.pid)?.groupPid : isShell ? parent.parentPid : process.ppid;
  const startedAt = readProcessStatus(pid)?.startedAt;
  return () => readProcessStatus(pid)?.startedAt === startedAt;
}

interface ProcessStatus {
  readonly name: string;
  readonly parentPid: number;
  readonly groupPid: number;
  /** Tells it from a later process with the same number. */
  readonly startedAt: string | undefined;
}

/** @returns null when it does not run */
function readProcessStatus(pid: number | undefined): ProcessStatus | null {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1');
    // The name stands in brackets, and may have brackets itself.
    const nameEnd = line.lastIndexOf(')');
    const fields = line.slice(nameEnd + 2).split(' ');
    const name = line.slice(line.indexOf('(') + 1, nameEnd);
    return { name, parentPid: Number(fields[1]), groupPid: Number(fields[2]), startedAt: fields[19] };
  } catch {
    return null;
  }
}
