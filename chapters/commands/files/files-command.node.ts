/**
 * `zoowalk files`: inspects, checks, compares and repairs the data files of a Zoowalk or Apache ZooKeeper server. It
 * never modifies an existing file. Options shared with Apache's tools have the same meaning.
 *
 *     zoowalk files log /data/version-2/log.1
 *     zoowalk files snapshot --json /data/version-2/snapshot.1b.gz
 *     zoowalk files check /data
 */

import { Command } from 'commander';
import { DiskError } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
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
import { RealDisk } from '#runtime/node/real-disk.node.js';

const SUBCOMMANDS = [logCommand, snapshotCommand, summaryCommand, compareCommand, checkCommand, repairCommand];

/** @param exit called with the exit code */
export function filesCommand(exit: (code: number) => void, terminal: Terminal = PROCESS_TERMINAL): Command {
  const context: CommandContext = {
    terminal,
    directoriesOf: (data, logs) => resolveDataDirectories(new RealDisk(), data, logs),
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

const EXPECTED_ERRORS = [FilesError, ConfigError, DiskError, SnapshotError, TxnLogError, RecoveryError, EpochFileError];
