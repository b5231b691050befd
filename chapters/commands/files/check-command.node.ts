/** `zoowalk files check`: does what a start does, on a disk that only pretends to be written to. */
import { Command } from 'commander';
import type { Log } from '#00-introduction/world.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import type { RecoverySettings } from '#32-storage/data-files.js';
import { prepareDirectories } from '#32-storage/database.js';
import { recover } from '#32-storage/recovery.js';
import { incompleteFuzzySnapshotError } from '#32-storage/startup/recovery-error.js';
import { type CommandContext, FilesError, type Terminal, warnIfNoLog } from '#commands/files/command-context.node.js';
import { DryRunDisk } from '#runtime/dry-run-disk.js';
import { RealDisk } from '#runtime/node/real-disk.node.js';

/** So that the files of any server are read. */
const TOOL_SETTINGS = { extendedTypes: true, digest: true, maxElementBytes: 0 };

export const checkCommand = ({ action, directoriesOf, trustsEmptySnapshot, terminal }: CommandContext): Command =>
  new Command('check')
    .description('what a start would find, and what it would do about damage')
    .argument('<data>', 'a zoo.cfg, or the folder that dataDir names there')
    .argument('[logs]', 'the folder that dataLogDir names, if it is another one')
    .option('--json', 'an object in JSON for each warning, and one for what a start finds')
    .action(
      action((data: string, logs: string | undefined, { json = false }: { readonly json?: boolean }) => {
        const settings = {
          ...TOOL_SETTINGS,
          ...directoriesOf(data, logs),
          trustEmptySnapshot: trustsEmptySnapshot(data),
        };
        check(settings, json, terminal);
      }),
    );

function check(settings: RecoverySettings, json: boolean, terminal: Terminal): void {
  const realDisk = new RealDisk();
  const disk = new DryRunDisk(realDisk);
  const warn = (warning: string): void => terminal.out(json ? JSON.stringify({ warning }) : warning);
  const log: Log = { info: warn, warn, error: warn };
  prepareDirectories(disk, settings);
  const { tree, replayed, isNew, isComplete, digestMismatches } = recover(disk, log, settings);
  if (isNew) throw new FilesError(`${settings.snapshotDirectory} has neither a snapshot nor a log`);
  warnIfNoLog(realDisk, settings, terminal);
  const [nodes, lastZxid] = [tree.nodeCount, formatHex(tree.lastProcessedZxid)];
  terminal.out(
    json
      ? JSON.stringify({ nodes, lastZxid, transactions: replayed, isWhole: isComplete, digestMismatches })
      : `A start finds ${nodes} nodes, as they were at transaction ${lastZxid}; ${replayed} transactions come from the log.`,
  );
  if (!isComplete) {
    throw new FilesError(
      `Only a member of an ensemble starts, and needs its leader for the rest. ${incompleteFuzzySnapshotError(settings).message}`,
    );
  }
  if (digestMismatches > 0)
    throw new FilesError('The digests say that this is not the tree that was there; see above.');
}
