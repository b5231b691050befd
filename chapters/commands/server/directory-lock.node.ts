/**
 * An exclusive lock on a directory, held by the operating system. It is acquired atomically and released when the
 * process exits for any reason. There is no lock file that could go stale or be deleted by mistake.
 *
 * The lock is visible to all processes on the machine, across users and containers that share the directory. It is not
 * visible to other machines that mount the directory over a network, and that includes virtual machines such as Docker
 * Desktop's.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, realpathSync, statSync } from 'node:fs';
import { createServer } from 'node:net';

/** Releases the lock. */
export type Unlock = () => void;

/**
 * Tries to lock the directory without waiting.
 * @returns null if this or another process already holds the lock
 * @throws {Error} (as a rejection) if the directory cannot be opened or the system does not support the lock
 */
export function lockDirectory(directory: string): Promise<Unlock | null> {
  return process.platform === 'win32' ? lockByPipe(directory) : Promise.resolve(lockByDescriptor(directory));
}

/** A flock(2) lock belongs to the open file description, and is released when that is closed. */
function lockByDescriptor(directory: string): Unlock | null {
  const fd = openLocked(directory);
  if (fd === null) return null;
  if (statSync(directory, { throwIfNoEntry: false })?.ino === fstatSync(fd).ino) return () => closeSync(fd);
  // The directory was removed or replaced between opening and locking.
  closeSync(fd);
  return lockByDescriptor(directory);
}

/** These platforms support O_EXLOCK, for which Node.js has no constant. */
const O_EXLOCK_PLATFORMS: readonly NodeJS.Platform[] = ['darwin', 'freebsd', 'openbsd', 'netbsd'];
const O_EXLOCK = 0x20;

function openLocked(directory: string): number | null {
  if (O_EXLOCK_PLATFORMS.includes(process.platform)) {
    try {
      return openSync(directory, constants.O_RDONLY | constants.O_NONBLOCK | O_EXLOCK);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAGAIN') return null;
      throw error;
    }
  }
  const fd = openSync(directory, constants.O_RDONLY);
  try {
    if (flock(fd)) return fd;
  } catch (error) {
    closeSync(fd);
    throw error;
  }
  closeSync(fd);
  return null;
}

/**
 * Node.js cannot call flock(2), but the `flock` program can lock a descriptor that it inherits from us. Every Linux
 * system with a shell has it, from util-linux or BusyBox.
 * @returns false if another process holds the lock
 */
function flock(fd: number): boolean {
  const { PATH = '' } = process.env;
  const { status, stderr, error } = spawnSync('flock', ['-n', '3'], {
    stdio: ['ignore', 'ignore', 'pipe', fd],
    env: { PATH: `/usr/bin:/bin${PATH && `:${PATH}`}` },
    encoding: 'utf8',
  });
  if (status === 0) return true;
  if (status === 1 && stderr === '') return false;
  throw error ?? new Error(`flock exited with ${status}: ${stderr.trim()}`);
}

/** On Windows, only one process can create a named pipe, and the pipe disappears when that process exits. */
function lockByPipe(directory: string): Promise<Unlock | null> {
  const name = createHash('sha256').update(realpathSync.native(directory).toLowerCase()).digest('hex');
  return new Promise((resolve, reject) => {
    const server = createServer((connection) => connection.destroy()).unref();
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error);
    });
    server.listen(`\\\\.\\pipe\\zoowalk-${name}`, () => resolve(() => server.close()));
  });
}
