/**
 * `zoowalk files`: inspects, checks, compares and repairs the data files of a Zoowalk or Apache ZooKeeper server. It
 * never modifies an existing file. Options shared with Apache's tools have the same meaning.
 *
 *     zoowalk files log /data/version-2/log.1
 *     zoowalk files snapshot --json /data/version-2/snapshot.1b.gz
 *     zoowalk files check /data
 */

import { readFileSync, statSync } from 'node:fs';
import { Command } from 'commander';
import { DiskError } from '#00-introduction/world.js';
import { decodeConfigFile, readConfigEntries, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  type JvmProperties,
  readJvmProperties,
  SERVER_FLAG_VARIABLES,
} from '#07-standalone-startup/config/jvm-flags.js';
import { SERVER_SETTINGS } from '#07-standalone-startup/config/server-settings.js';
import { readMemberId } from '#08-cluster-startup/config/configuration.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import { SnapshotError } from '#20-data-files/snapshot-reader.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { resolveDataDirectories } from '#commands/data-directories.node.js';
import { ExitCode } from '#commands/exit-code.js';
import { checkCommand } from '#commands/files/check-command.node.js';
import {
  type CommandContext,
  FilesError,
  PROCESS_TERMINAL,
  type Terminal,
} from '#commands/files/command-context.node.js';
import { logCommand } from '#commands/files/log-command.node.js';
import { repairCommand } from '#commands/files/repair-command.node.js';
import { compareCommand, snapshotCommand, summaryCommand } from '#commands/files/snapshot-commands.node.js';
import { loadJvmProperties } from '#commands/jvm-environment.node.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';

const SUBCOMMANDS = [logCommand, snapshotCommand, summaryCommand, compareCommand, checkCommand, repairCommand];

/** @param exit called with the exit code */
export function filesCommand(exit: (code: number) => void, terminal: Terminal = PROCESS_TERMINAL): Command {
  const context: CommandContext = {
    terminal,
    directoriesOf: (data, logs) => resolveDataDirectories(new RealDisk(), data, logs),
    trustsEmptySnapshot,
    isStandalone,
    action:
      (run) =>
      async (...args) =>
        exit(await runForExitCode(() => run(...args), terminal)),
  };
  const files = new Command('files')
    .summary('inspect, check, compare and repair data files')
    .description(
      'Inspects, checks, compares and repairs the data files of a Zoowalk or Apache ZooKeeper server. Existing files are never modified.',
    );
  for (const subcommand of SUBCOMMANDS) files.addCommand(subcommand(context));
  return files;
}

function trustsEmptySnapshot(data: string): boolean {
  if (!statSync(data).isFile()) return false;
  const file = { name: data, text: decodeConfigFile(readFileSync(data)) };
  const entries = readConfigEntries({ file, jvmProperties: jvmPropertiesOf(data) });
  const { trustEmptySnapshot } = SERVER_SETTINGS;
  return readSettings({ trustEmptySnapshot }, entries).values.trustEmptySnapshot ?? false;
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

function isStandalone(data: string): boolean {
  if (!statSync(data).isFile()) return false;
  const file = { name: data, text: decodeConfigFile(readFileSync(data)) };
  // The server may get this setting on its command line.
  const properties = { 'multiAddress.enabled': 'true' };
  return readMemberId({ file, properties }, { disk: new RealDisk(), absolutePath }) === null;
}

async function runForExitCode(
  run: () => ReturnType<Parameters<CommandContext['action']>[0]>,
  terminal: Terminal,
): Promise<number> {
  try {
    return (await run()) === false ? ExitCode.unexpectedError : ExitCode.success;
  } catch (error) {
    if (!EXPECTED_ERRORS.some((type) => error instanceof type)) throw error;
    terminal.error((error as Error).message);
    return ExitCode.unexpectedError;
  }
}

const EXPECTED_ERRORS = [FilesError, ConfigError, DiskError, SnapshotError, TxnLogError, RecoveryError];
