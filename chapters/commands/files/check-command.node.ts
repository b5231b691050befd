/** `zoowalk files check`: runs the server's startup recovery as a dry run, without writing to disk. */

import { Command } from 'commander';
import type { Log } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import { EpochFileError } from '#20-data-files/epoch-file.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import { DataFiles, type RecoverySettings } from '#32-storage/database/data-files.js';
import { recover } from '#32-storage/recovery.js';
import { isCopiedBackup } from '#32-storage/restore/copied-backup.js';
import { prepareDirectories } from '#32-storage/startup/data-directories.js';
import { incompleteFuzzySnapshotError } from '#32-storage/startup/recovery-error.js';
import { type CommandContext, FilesError, type Terminal, warnIfNoLog } from '#commands/files/command-context.node.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';

/** Permissive settings that can read the files of any server. */
const TOOL_SETTINGS = { extendedTypes: true, digest: true, maxElementBytes: 0 };

export const checkCommand = ({
  action,
  directoriesOf,
  trustsEmptySnapshot,
  isStandalone,
  terminal,
}: CommandContext): Command =>
  new Command('check')
    .description('dry-run startup recovery: report what it would load and how it would handle corruption')
    .argument('<data>', 'a zoo.cfg file, or the dataDir directory')
    .argument('[logs]', 'the dataLogDir directory, if it differs from dataDir')
    .option('--json', 'print one JSON object per warning, and one for the result')
    .action(
      action((data: string, logs: string | undefined, { json = false }: { readonly json?: boolean }) => {
        const settings = {
          ...TOOL_SETTINGS,
          ...directoriesOf(data, logs),
          trustEmptySnapshot: trustsEmptySnapshot(data),
        };
        const lastZxid = check(settings, json, terminal);
        if (!isStandalone(data)) checkEpochs(settings.snapshotDirectory, lastZxid);
      }),
    );

/** @returns the last zxid that startup would recover */
function check(settings: RecoverySettings, json: boolean, terminal: Terminal): Zxid {
  const realDisk = new RealDisk();
  const disk = new DryRunDisk(realDisk);
  const warn = (warning: string): void => terminal.out(json ? JSON.stringify({ warning }) : warning);
  const log: Log = { info: warn, warn, error: warn };
  prepareDirectories(disk, settings);
  const { tree, replayed, isNew, isComplete, digestMismatches } = recover(disk, log, settings);
  if (isNew) throw new FilesError(`${settings.snapshotDirectory} contains neither a snapshot nor a transaction log`);
  warnIfNoLog(realDisk, settings, terminal);
  const [nodes, lastZxid] = [tree.nodeCount, formatHex(tree.lastProcessedZxid)];
  terminal.out(
    json
      ? JSON.stringify({ nodes, lastZxid, transactions: replayed, isWhole: isComplete, digestMismatches })
      : `Startup would recover ${nodes} nodes at zxid ${lastZxid}; ${replayed} transactions replayed from the log.`,
  );
  if (!isComplete && isCopiedBackup(new DataFiles(disk, log, settings))) {
    throw new FilesError(
      'A server would start, but the snapshot is newer than its name and lacks its log. It is consistent only if it is a renamed point-in-time backup.',
    );
  }
  if (!isComplete) {
    throw new FilesError(
      `Only an ensemble member can start from these files, and it must sync the rest from its leader. ${incompleteFuzzySnapshotError(settings).message}`,
    );
  }
  if (digestMismatches > 0)
    throw new FilesError('Digest mismatch: the recovered tree differs from the original. See the warnings above.');
  return tree.lastProcessedZxid;
}

function checkEpochs(directory: string, lastZxid: Zxid): void {
  try {
    loadEpochs({ disk: new DryRunDisk(new RealDisk()), log: SILENT_LOG }, directory, lastZxid);
  } catch (error) {
    if (!(error instanceof EpochFileError)) throw error;
    throw new FilesError(
      `An ensemble member would refuse to start: ${error.message}\n` +
        'To keep this data instead, `zoowalk files repair` writes a copy with consistent epoch files.',
    );
  }
}
