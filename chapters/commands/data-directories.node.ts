/** Where the data of a server lie, for the tools that are told of them on a command line. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { decodeConfigFile, parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/**
 * Of a zoo.cfg only the two folders count: whatever else is in it may be for another server, or for another version.
 * @param configOrDataDir a zoo.cfg, or the folder that dataDir names there
 * @param logDirOverride the folder that dataLogDir names, if it is another one
 * @throws {ConfigError | DiskError}
 */
export function resolveDataDirectories(
  disk: Disk,
  configOrDataDir: string,
  logDirOverride: string | undefined,
): DataDirectories {
  let [dataDir, dataLogDir] = [configOrDataDir, logDirOverride];
  if (statSync(configOrDataDir, { throwIfNoEntry: false })?.isFile()) {
    const entries = parseConfigFile({
      name: configOrDataDir,
      text: decodeConfigFile(disk.readFile(absolutePath(configOrDataDir))),
    });
    const configuredDir = entries.get('dataDir')?.value;
    if (!configuredDir)
      throw new ConfigError(
        `${configOrDataDir}: dataDir is not set, so this is no zoo.cfg; name one, or a data folder`,
      );
    dataDir = configuredDir;
    dataLogDir = logDirOverride ?? entries.get('dataLogDir')?.value;
  }
  const [snapshotDirectory, logDirectory] = [dataDir, dataLogDir || dataDir].map((parentDir) => {
    const directory = absolutePath(join(parentDir, VERSION_DIR));
    if (disk.exists(directory)) return directory;
    throw new DiskError('ENOENT', directory, `${directory} does not exist: ${parentDir} is no data folder of a server`);
  }) as [string, string];
  return { snapshotDirectory, logDirectory };
}
