/** Tells a missing file (ENOENT) from other disk errors. */
import { DiskError } from '#00-introduction/world.js';

export const isMissingFile = (error: unknown): boolean => error instanceof DiskError && error.code === 'ENOENT';

/** Rethrows every error but a missing file. */
export function ignoreMissingFile(error: unknown): void {
  if (!isMissingFile(error)) throw error;
}
