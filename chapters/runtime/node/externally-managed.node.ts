/** Recognizes files that a deployment manages, and that a server must therefore not replace. */
import { lstat, readFile, realpath } from 'node:fs/promises';

const ANY_WRITE_PERMISSION = 0o222;

/** See `Disk.isExternallyManaged`. */
export async function isExternallyManaged(path: string): Promise<boolean> {
  const stats = await lstat(path);
  if (stats.isSymbolicLink() || (stats.mode & ANY_WRITE_PERMISSION) === 0) return true;
  // A bind mount can be on the same device as its directory, so only the mount table reveals it. Only Linux has this one.
  const mountTable = await readFile('/proc/self/mountinfo', 'utf8').catch(() => '');
  return mountPointsOf(mountTable).includes(await realpath(path));
}

/** The fifth field of each line, in which white space and backslashes are octal escapes. */
const mountPointsOf = (mountTable: string): string[] =>
  mountTable
    .split('\n')
    .map((line) =>
      (line.split(' ')[4] ?? '').replace(/\\([0-7]{3})/g, (_, octal) => String.fromCharCode(Number.parseInt(octal, 8))),
    );
