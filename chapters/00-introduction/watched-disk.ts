/** For tests: a disk on which somebody looks before a program does anything with it, and may strike right there. */
import { Buffer } from 'node:buffer';
import type { Disk, DiskFile } from '#00-introduction/world.js';

export type DiskCall = keyof Disk | Exclude<keyof DiskFile, 'path'>;

/** The calls that change something, or make it durable. */
export const CHANGING_CALLS: ReadonlySet<DiskCall> = new Set<DiskCall>([
  ...(['makeDirectories', 'open', 'rename', 'remove', 'syncDirectory'] as const),
  ...(['openAsync', 'renameAsync', 'removeAsync', 'syncDirectoryAsync'] as const),
  ...(['writeNow', 'write', 'sync', 'syncNow', 'truncate'] as const),
]);

/** The calls that read. */
export const READING_CALLS: ReadonlySet<DiskCall> = new Set<DiskCall>([
  ...(['list', 'readFile', 'read'] as const),
  ...(['listAsync', 'readFileAsync', 'readAsync'] as const),
]);

/** @param before is called before each call of the disk, and of the files that are opened on it */
export const watchedDisk = (disk: Disk, before: (call: DiskCall) => void): Disk => watched(disk, before);

function watched<T extends object>(target: T, before: (call: DiskCall) => void): T {
  return new Proxy(target, {
    get(_, name) {
      const member: unknown = Reflect.get(target, name, target);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => {
        before(name as DiskCall);
        const result: unknown = member.apply(target, args);
        if (name === 'openAsync') return (result as Promise<DiskFile>).then((file) => watched(file, before));
        return isFile(result) ? watched(result, before) : result;
      };
    },
  });
}

const isFile = (result: unknown): result is DiskFile =>
  typeof result === 'object' && result !== null && !Buffer.isBuffer(result) && 'syncNow' in result;
