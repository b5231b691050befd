/** Where the data of a server lie, for the tools that are told of them on a command line. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { entriesOfFile, textOfFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { VERSION_FOLDER } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/**
 * Of a zoo.cfg only the two folders count: whatever else is in it may be for another server, or for another version.
 * @param data a zoo.cfg, or the folder that dataDir names there
 * @param logs the folder that dataLogDir names, if it is another one
 * @throws {ConfigError | DiskError}
 */
export function directoriesOf(disk: Disk, data: string, logs: string | undefined): DataDirectories {
  let [dataDir, dataLogDir] = [data, logs];
  if (statSync(data, { throwIfNoEntry: false })?.isFile()) {
    const entries = entriesOfFile({ name: data, text: textOfFile(disk.readFile(absolutePath(data))) });
    const named = entries.get('dataDir')?.value;
    if (!named) throw new ConfigError(`${data}: dataDir is not set, so this is no zoo.cfg; name one, or a data folder`);
    dataDir = named;
    dataLogDir = logs ?? entries.get('dataLogDir')?.value;
  }
  const [snapshotDirectory, logDirectory] = [dataDir, dataLogDir || dataDir].map((folder) => {
    const directory = absolutePath(join(folder, VERSION_FOLDER));
    if (disk.exists(directory)) return directory;
    throw new DiskError('ENOENT', directory, `${directory} does not exist: ${folder} is no data folder of a server`);
  }) as [string, string];
  return { snapshotDirectory, logDirectory };
}
