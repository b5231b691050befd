/**
 * A lock on a folder that the operating system itself holds: it goes with the process, however that ends, and is given to
 * one of those who ask at the same moment. No file stands for it, so none can be left behind, or be removed by mistake.
 *
 * It is seen by every process of the machine, of whatever user, also from containers that share the folder. It is not seen by
 * other machines that have the folder over a network; a virtual machine is another machine, Docker Desktop's too.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, realpathSync, statSync } from 'node:fs';
import { createServer } from 'node:net';

/** Ends the lock. */
export type Unlock = () => void;

/**
 * @returns null when another process has the lock, or this one already
 * @throws {Error} (as a rejection) the folder can't be opened, or this system has no such lock
 */
export function lockDirectory(directory: string): Promise<Unlock | null> {
  return process.platform === 'win32' ? lockByPipe(directory) : Promise.resolve(lockByDescriptor(directory));
}

/** The lock of flock(2) belongs to the open folder, and ends when that is closed. */
function lockByDescriptor(directory: string): Unlock | null {
  const fd = openLocked(directory);
  if (fd === null) return null;
  if (statSync(directory, { throwIfNoEntry: false })?.ino === fstatSync(fd).ino) return () => closeSync(fd);
  // It was removed, or replaced, between opening and locking.
  closeSync(fd);
  return lockByDescriptor(directory);
}

/** These call it O_EXLOCK; Node does not name it. */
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
 * Node can't call flock(2), but the program `flock` can, for whoever shares an open folder with it. Every Linux has it that
 * has a shell: from util-linux, or from BusyBox.
 * @returns false when another process has the lock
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
  throw error ?? new Error(`flock ended with ${status}: ${stderr.trim()}`);
}

/** On Windows a named pipe has one first owner, and is gone with it. */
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
