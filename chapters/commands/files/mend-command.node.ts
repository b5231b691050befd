/** `zoowalk files mend`: makes a new folder of what can be recovered from a damaged one, and says what can't. */
import { join } from 'node:path';
import { Command } from 'commander';
import type { Disk } from '#00-introduction/world.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { rejectMisplacedFiles } from '#32-storage/database.js';
import type { DataDirectories } from '#32-storage/truncate-log.js';
import { type CommandContext, FilesError, type Terminal, warnIfNoLog } from '#commands/files/command-context.node.js';
import { planRecovery } from '#commands/files/repair/recovery-plan.js';
import { isVerified, reportLines, toJsonReport } from '#commands/files/repair/recovery-report.js';
import { writeRecoveredData } from '#commands/files/repair/recovery-writer.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';

interface MendOptions {
  readonly into?: string;
  readonly intoLogs?: string;
  readonly pastDamage?: true;
  readonly dryRun?: true;
  readonly json?: true;
}

export const mendCommand = ({ action, directoriesOf, terminal }: CommandContext): Command =>
  new Command('mend')
    .description(
      'makes a new folder of what can be recovered from a damaged one, and says what is or may be missing: then the exit code is 1. ' +
        'Stop the server first.',
    )
    .argument('<data>', 'a zoo.cfg, or the folder that dataDir names there')
    .argument('[logs]', 'the folder that dataLogDir names, if it is another one')
    .option('--into <folder>', 'the new folder, for dataDir')
    .option('--into-logs <folder>', 'another new folder for the logs, for dataLogDir')
    .option('--past-damage', 'take what lies behind missing transactions, too: the state that comes out never was')
    .option('--dry-run', 'write nothing, and say what could be recovered')
    .option('--json', 'say it as an object in JSON')
    .action(
      action((data: string, logs: string | undefined, options: MendOptions) =>
        runMendCommand(directoriesOf(data, logs), options, terminal),
      ),
    );

/** @returns whether it is known that nothing is missing */
async function runMendCommand(from: DataDirectories, options: MendOptions, terminal: Terminal): Promise<boolean> {
  const { into, intoLogs, pastDamage = false, dryRun = false, json } = options;
  const disk = new RealDisk();
  rejectMisplacedFiles(disk, from);
  const target = dryRun ? null : resolveTargetDirectories(disk, into, intoLogs);
  warnIfNoLog(disk, from, terminal);
  const plan = planRecovery(disk, from, { pastDamage });
  const isEmpty = plan.base.kind === 'empty' && plan.log.transactions === 0;
  if (target !== null && !isEmpty) {
    await writeRecoveredData(disk, plan, target);
    copyMyId(disk, from.snapshotDirectory, target.snapshotDirectory);
  }
  if (json) terminal.out(JSON.stringify(toJsonReport(plan)));
  else for (const line of reportLines(plan, target === null || isEmpty)) terminal.out(line);
  if (isEmpty) {
    throw new FilesError(
      'Nothing was written: no snapshot is whole, and the logs do not go back to the first transaction.' +
        (pastDamage ? '' : ' --past-damage makes a tree of what is left.'),
    );
  }
  return isVerified(plan) && plan.log.missing.length === 0;
}

/** @throws {FilesError} something is there already */
function resolveTargetDirectories(disk: Disk, into: string | undefined, intoLogs = into): DataDirectories {
  if (into === undefined) throw new FilesError('Say where to: --into <folder>. With --dry-run nothing is written.');
  const [snapshotDirectory, logDirectory] = [into, intoLogs].map((dir) =>
    absolutePath(join(dir as string, VERSION_DIR)),
  ) as [string, string];
  for (const directory of [snapshotDirectory, logDirectory]) {
    if (disk.exists(directory) && disk.list(directory).length > 0) {
      throw new FilesError(`${directory} has files already. Name a new folder: nothing is written over.`);
    }
  }
  return { snapshotDirectory, logDirectory };
}

/** It says which member of its ensemble a server is, and lies beside the folder. */
function copyMyId(disk: Disk, ...directories: readonly [from: string, to: string]): void {
  const [from, to] = directories.map((directory) => absolutePath(join(directory, '..', 'myid'))) as [string, string];
  if (!disk.exists(from) || disk.exists(to)) return;
  const file = disk.open(to, 'create');
  try {
    file.writeNow(disk.readFile(from), 0);
    file.syncNow();
  } finally {
    file.close();
  }
}
