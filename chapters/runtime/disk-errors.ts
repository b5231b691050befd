/** Tolerates the disk errors that endanger no acknowledged write. */
import { type Disk, DiskError, type Log } from '#00-introduction/world.js';

/** The file system lacks the operation, or denies it to this user. Unlike EIO or ENOSPC, these report no lost write. */
const UNSUPPORTED_CODES = ['EINVAL', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EBADF', 'EISDIR', 'EACCES', 'EPERM'];

export function ignoreUnsupported(error: unknown): void {
  if (!(error instanceof DiskError && UNSUPPORTED_CODES.includes(error.code))) throw error;
}

export function ignoreDiskError(error: unknown): void {
  if (!(error instanceof DiskError)) throw error;
}

/** Runs a step that the server can do without, and returns whether it succeeded. */
export function bestEffort(log: Log, action: string, step: () => void): boolean {
  try {
    step();
    return true;
  } catch (error) {
    ignoreDiskError(error);
    log.warn(`cannot ${action}; continuing anyway`, error);
    return false;
  }
}

export const tryRemove = (disk: Disk, log: Log, path: string): boolean =>
  bestEffort(log, `remove ${path}`, () => disk.exists(path) && disk.remove(path));
