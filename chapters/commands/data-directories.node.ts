/** Finds a server's data directories from the command-line arguments of a tool. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { type Disk, DiskError } from '#00-introduction/world.js';
import { decodeConfigFile, parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

/**
 * Reads only the two directory keys of a zoo.cfg, because the rest may be meant for another implementation or version.
 * @param configOrDataDir the path of a zoo.cfg, or the dataDir itself
 * @param logDirOverride the dataLogDir, if it differs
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
      throw new ConfigError(`${configOrDataDir}: dataDir is not set; pass a server's zoo.cfg or its data directory`);
    dataDir = configuredDir;
    dataLogDir = logDirOverride ?? entries.get('dataLogDir')?.value;
  }
  const [snapshotDirectory, logDirectory] = [dataDir, dataLogDir || dataDir].map((parentDir) => {
    const directory = absolutePath(join(parentDir, VERSION_DIR));
    if (disk.exists(directory)) return directory;
    throw new DiskError(
      'ENOENT',
      directory,
      `${directory} does not exist: ${parentDir} is not a ZooKeeper data directory`,
    );
  }) as [string, string];
  return { snapshotDirectory, logDirectory };
}
