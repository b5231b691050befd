/** Opens a data file that is named on the command line as a `ByteSource`. */
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { FilesError } from '#commands/files/command-context.node.js';
import { freezeLog } from '#commands/files/frozen-disk.node.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';
import { withFile } from '#runtime/with-file.js';

/**
 * @param use reads the decompressed snapshot once, sequentially
 * @throws {DiskError} if the file cannot be opened
 */
export const withSource = <T>(file: string, use: (source: ByteSource) => T): T =>
  withFile(new RealDisk(), absolutePath(file), (opened) => use(decompress(opened)));

/** Like `withSource`, for a log that a server may be appending to. */
export const withLog = <T>(file: string, use: (source: ByteSource) => T): T =>
  withFile(new RealDisk(), absolutePath(file), (opened) => {
    if (opened.sizeBytes() > 0) return use(freezeLog(opened));
    throw new FilesError(
      `${file} is empty. That is normal for the newest log while it is being created, or after a power loss.`,
    );
  });
