/** Writes an export. A regular file is replaced whole or not at all, by one that only its owner can read. */
import fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';

/**
 * Blocks while it replaces a file, so that no signal handler ends the process in between.
 * @param bytes not a string, for which `writeFileSync` ignores `flush`
 */
export async function writeFile(path: string, bytes: Uint8Array): Promise<void> {
  const stats = fs.statSync(path, { throwIfNoEntry: false });
  // Unlike `fs.writeFile`, a stream is listed as an active resource, by which the shell notices that it is blocked.
  if (stats && !stats.isFile()) return pipeline([bytes], fs.createWriteStream(path));
  const directory = fs.realpathSync.native(dirname(path));
  // /dev/stdout leads here if it is redirected to a file, which the caller may be appending to.
  if (/^\/(dev|proc\/\d+)\/fd$/.test(directory))
    return fs.writeFileSync(Number(basename(path)), bytes, { flush: true });
  if (fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink())
    return writeFile(resolve(directory, fs.readlinkSync(path)), bytes);
  // A rename would replace even a read-only file.
  if (stats) fs.accessSync(path, fs.constants.W_OK);
  const tempDirectory = createTempDirectory(directory);
  try {
    fs.writeFileSync(join(tempDirectory, 'export'), bytes, { mode: 0o600, flush: true });
    fs.renameSync(join(tempDirectory, 'export'), path);
  } finally {
    removeTempDirectory(tempDirectory);
  }
  new RealDisk().syncDirectory(directory);
}
