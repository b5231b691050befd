/** Writes an export. A regular file is replaced whole or not at all, by one that only its owner can read. */
import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { replaceFile } from '#runtime/atomic-file.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';

/**
 * Blocks while it replaces a file, so that no signal handler ends the process in between.
 * @param bytes not a string, for which `writeFileSync` ignores `flush`
 */
export async function writeFile(path: string, bytes: Uint8Array): Promise<void> {
  const stats = fs.statSync(path, { throwIfNoEntry: false });
  // Unlike `fs.writeFile`, a stream is listed as an active resource, by which the shell notices that it is blocked.
  if (stats && !stats.isFile()) return pipeline([bytes], fs.createWriteStream(path));
  if (!path.endsWith(basename(path))) throw new Error(`${path} names a directory. Add the name of a file.`);
  const directory = fs.realpathSync.native(dirname(path));
  // /dev/stdout leads here if it is redirected to a file, which the caller may be appending to.
  if (/^\/(dev|proc\/\d+)\/fd$/.test(directory))
    return fs.writeFileSync(Number(basename(path)), bytes, { flush: true });
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())
    return writeFile(resolve(directory, fs.readlinkSync(path)), bytes);
  // A rename would replace even a read-only file.
  if (stats) fs.accessSync(path, fs.constants.W_OK);
  const target = absolutePath(join(directory, basename(path)));
  // The directory is the user's, so any fixed name for the temporary file could belong to another file.
  const tempDirectory = createTempDirectory(directory);
  try {
    replaceFile(new RealDisk(), target, bytes, 'owner-only', `${tempDirectory}/export`);
  } finally {
    removeTempDirectory(tempDirectory);
  }
}
