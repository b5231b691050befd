/**
 * `zoowalk files`: shows, checks, compares and mends the data files of a server, Apache's or ours. No file that is there is
 * ever changed. The options of Apache's tools mean here what they mean there.
 *
 *     zoowalk files log /data/version-2/log.1
 *     zoowalk files snapshot --json /data/version-2/snapshot.1b.gz
 *     zoowalk files check /data
 */

import { readFileSync, statSync } from 'node:fs';
import { Command } from 'commander';
import { DiskError } from '#00-introduction/world.js';
import { readEntries, readSettings, textOfFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { SERVER_SETTINGS } from '#07-standalone-startup/config/server-settings.js';
import { SnapshotError } from '#20-data-files/snapshot-reader.js';
import { TxnLogError } from '#20-data-files/txn-log-error.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { directoriesOf } from '#commands/data-directories.node.js';
import { ExitCode } from '#commands/exit-code.js';
import { checkCommand } from '#commands/files/check-command.node.js';
import { FilesError, TERMINAL, type Terminal, type Toolbox } from '#commands/files/command-context.node.js';
import { logCommand } from '#commands/files/log-command.node.js';
import { mendCommand } from '#commands/files/mend-command.node.js';
import { compareCommand, snapshotCommand, summaryCommand } from '#commands/files/snapshot-commands.node.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';

const TOOLS = [logCommand, snapshotCommand, summaryCommand, compareCommand, checkCommand, mendCommand];

/** @param exit is told the exit code */
export function filesCommand(exit: (code: number) => void, terminal: Terminal = TERMINAL): Command {
  const toolbox: Toolbox = {
    terminal,
    directoriesOf: (data, logs) => directoriesOf(new RealDisk(), data, logs),
    trustsEmptySnapshot,
    action:
      (run) =>
      async (...args) =>
        exit(await statusOf(() => run(...args), terminal)),
  };
  const files = new Command('files')
    .summary('show, check, compare and mend data files')
    .description(
      "Shows, checks, compares and mends the data files of a server, also of Apache's. No file that is there is changed.",
    );
  for (const tool of TOOLS) files.addCommand(tool(toolbox));
  return files;
}

function trustsEmptySnapshot(data: string): boolean {
  if (!statSync(data).isFile()) return false;
  const entries = readEntries({ file: { name: data, text: textOfFile(readFileSync(data)) } });
  const { trustEmptySnapshot } = SERVER_SETTINGS;
  return readSettings({ trustEmptySnapshot }, entries).given.trustEmptySnapshot ?? false;
}

async function statusOf(run: () => ReturnType<Parameters<Toolbox['action']>[0]>, terminal: Terminal): Promise<number> {
  try {
    return (await run()) === false ? ExitCode.unexpected : ExitCode.finished;
  } catch (error) {
    if (!EXPECTED.some((type) => error instanceof type)) throw error;
    terminal.error((error as Error).message);
    return ExitCode.unexpected;
  }
}

const EXPECTED = [FilesError, ConfigError, DiskError, SnapshotError, TxnLogError, RecoveryError];
