/** `zoowalk files check`: opens the database as a starting server does, on a disk that discards all writes. */

import { readFileSync, statSync } from 'node:fs';
import { Command } from 'commander';
import type { Disk, Log } from '#00-introduction/world.js';
import { decodeConfigFile, readConfigEntries, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  type JvmProperties,
  readJvmProperties,
  SERVER_FLAG_VARIABLES,
} from '#07-standalone-startup/config/jvm-flags.js';
import { maxElementBytes, NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { SERVER_SETTINGS, withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { SessionSecret } from '#07-standalone-startup/connection/session-secret.js';
import { readMemberId } from '#08-cluster-startup/config/configuration.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import type { Database } from '#32-storage/database.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { rejectIncompleteData } from '#32-storage/startup/data-missing.js';
import { disabledTtlError } from '#32-storage/startup/disabled-ttl.js';
import { openDatabase } from '#32-storage/startup/open-database.js';
import { type CommandContext, FilesError, type Terminal, warnIfNoLog } from '#commands/files/command-context.node.js';
import { FrozenDisk } from '#commands/files/frozen-disk.node.js';
import { loadJvmProperties } from '#commands/jvm-environment.node.js';
import { parentDirectory } from '#runtime/disk-path.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

export const checkCommand = ({ action, directoriesOf, terminal }: CommandContext): Command =>
  new Command('check')
    .description('dry-run a server startup; exits with 1 if it would fail, or if the files show that data is missing')
    .argument('<data>', 'a zoo.cfg file, or the dataDir directory')
    .argument('[logs]', 'the dataLogDir directory, if it differs from dataDir')
    .option('--json', 'print one JSON object per warning, and one for the result')
    .action(
      action((data: string, logs: string | undefined, { json = false }: { readonly json?: boolean }) =>
        check(data, directoriesOf(data, logs), json, terminal),
      ),
    );

async function check(data: string, directories: DataDirectories, json: boolean, terminal: Terminal): Promise<void> {
  const { snapshotDirectory, logDirectory } = directories;
  const isConfigFile = statSync(data).isFile();
  const config = withDefaults({
    // A directory does not say how its server is configured.
    ...(isConfigFile ? readDataSettings(data) : { extendedTypesEnabled: true }),
    dataDir: parentDirectory(snapshotDirectory),
    dataLogDir: parentDirectory(logDirectory),
    clientPort: NO_PORT,
  });
  using frozen = new FrozenDisk(directories);
  const warn = (warning: string): void => terminal.out(json ? JSON.stringify({ warning }) : warning);
  const log: Log = { info: terminal.error, warn, error: warn };
  const world = { ...realWorld({ log }), disk: new DryRunDisk(frozen) };
  const database = await openDatabase(world, { ...config, maxElementBytes: maxElementBytes(config) });
  await database.close();
  if (database.atStartup.isNew)
    throw new FilesError(`${snapshotDirectory} contains neither a snapshot nor a transaction log`);
  warnIfNoLog(frozen, directories, terminal);
  terminal.out(formatResult(database, json));
  rejectUnusableData(frozen, database);
  // A directory does not say what kind of server uses it, so it gets the checks of both.
  const mayBeStandalone = !isConfigFile || isStandalone(data);
  const mayBeMember = !isConfigFile || !mayBeStandalone;
  // The constructor reads the file, and throws if it is corrupt.
  if (mayBeStandalone) new SessionSecret(world, config.dataDir);
  if (mayBeMember) loadEpochs({ ...world, log: SILENT_LOG }, snapshotDirectory, database.lastAppendedZxid);
}

function formatResult({ tree, stats, atStartup, divergence }: Database, json: boolean): string {
  const [nodes, lastZxid, transactions] = [tree.nodeCount, formatHex(tree.lastProcessedZxid), stats.replayedTxns.sum];
  const digestMismatches = divergence.mismatches;
  return json
    ? JSON.stringify({ nodes, lastZxid, transactions, isWhole: atStartup.isComplete, digestMismatches })
    : `Startup would recover ${nodes} nodes at zxid ${lastZxid}; ${transactions} transactions replayed from the log.`;
}

/** @throws {FilesError | RecoveryError} if a server would not serve this data by itself, or some of it may be lost */
function rejectUnusableData(disk: Disk, database: Database): void {
  const { isComplete, hasDiscardedTxns } = database.atStartup;
  rejectIncompleteData(disk, database.settings, database.atStartup);
  const ttlError = disabledTtlError(database);
  if (ttlError) throw ttlError;
  if (!isComplete) {
    throw new FilesError(
      'A server would start, but the snapshot is newer than its name and lacks its log. It is consistent only if it is a renamed point-in-time backup.',
    );
  }
  if (database.divergence.mismatches > 0)
    throw new FilesError('Digest mismatch: the recovered tree differs from the original. See the warnings above.');
  if (hasDiscardedTxns)
    throw new FilesError('A server would start, but without some transactions. See the warnings above.');
}

// ------------------------------------------------------------------------------------------------------ zoo.cfg

/** Reads only the settings that decide whether data is accepted. The rest may be meant for another implementation. */
function readDataSettings(configFile: string): Partial<ServerConfig> {
  const file = { name: configFile, text: decodeConfigFile(readFileSync(configFile)) };
  const entries = readConfigEntries({ file, jvmProperties: jvmPropertiesOf(configFile) });
  const { trustEmptySnapshot, extendedTypesEnabled } = SERVER_SETTINGS;
  return readSettings({ trustEmptySnapshot, extendedTypesEnabled }, entries).values;
}

function jvmPropertiesOf(configFile: string): JvmProperties {
  try {
    return loadJvmProperties({ environment: process.env, configFile, overridden: [], program: 'files' }, { warn() {} });
  } catch (error) {
    // A security setting that a script fails to compute has no bearing on the data files.
    if (error instanceof ConfigError) return readJvmProperties(process.env, SERVER_FLAG_VARIABLES);
    throw error;
  }
}

/** @throws {ConfigError | DiskError} if a server would refuse the server list or `myid` */
function isStandalone(configFile: string): boolean {
  const file = { name: configFile, text: decodeConfigFile(readFileSync(configFile)) };
  // The server may get this setting on its command line.
  const properties = { 'multiAddress.enabled': 'true' };
  return readMemberId({ file, properties }, { disk: new RealDisk(), absolutePath }) === null;
}
