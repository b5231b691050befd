/**
 * `zoowalk files repair`: copies the recoverable data of a corrupt data directory into a new one, and reports what is
 * lost.
 */
import { join } from 'node:path';
import { Command } from 'commander';
import type { Disk } from '#00-introduction/world.js';
import { SESSION_SECRET_FILE } from '#07-standalone-startup/connection/session-secret.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { MEMBERSHIP_FILE } from '#25-production-ensemble/reconfig/membership-file.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { rejectMisplacedFiles } from '#32-storage/startup/data-directories.js';
import { type CommandContext, FilesError, type Terminal, warnIfNoLog } from '#commands/files/command-context.node.js';
import { FrozenDisk } from '#commands/files/frozen-disk.node.js';
import { planRecovery } from '#commands/files/repair/recovery-plan.js';
import { isVerified, reportLines, toJsonReport } from '#commands/files/repair/recovery-report.js';
import { writeRecoveredData } from '#commands/files/repair/recovery-writer.js';
import { absolutePath } from '#runtime/node/real-disk.node.js';

interface RepairOptions {
  readonly into?: string;
  readonly intoLogs?: string;
  readonly pastDamage?: true;
  readonly dryRun?: true;
  readonly json?: true;
}

export const repairCommand = ({ action, directoriesOf, terminal }: CommandContext): Command =>
  new Command('repair')
    .description(
      'copy the recoverable data of a corrupt data directory into a new one; exits with 1 if anything is or may be missing. ' +
        'Stop the server first.',
    )
    .argument('<data>', 'a zoo.cfg file, or the dataDir directory')
    .argument('[logs]', 'the dataLogDir directory, if it differs from dataDir')
    .option('--into <dir>', 'the new directory to use as dataDir')
    .option('--into-logs <dir>', 'a separate new directory for the logs, to use as dataLogDir')
    .option('--past-damage', 'also apply the transactions after a gap; the result may be a state that never existed')
    .option('--dry-run', 'report what can be recovered without writing anything')
    .option('--json', 'print the report as a JSON object')
    .action(
      action((data: string, logs: string | undefined, options: RepairOptions) =>
        runRepairCommand(directoriesOf(data, logs), options, terminal),
      ),
    );

/** @returns true only if it is certain that nothing is missing */
async function runRepairCommand(from: DataDirectories, options: RepairOptions, terminal: Terminal): Promise<boolean> {
  const { into, intoLogs, pastDamage = false, dryRun = false, json } = options;
  using disk = new FrozenDisk(from);
  rejectMisplacedFiles(disk, from);
  const target = dryRun ? null : resolveTargetDirectories(disk, into, intoLogs);
  warnIfNoLog(disk, from, terminal);
  const plan = planRecovery(disk, from, { pastDamage });
  const isEmpty = plan.base.kind === 'empty' && plan.log.transactions === 0;
  if (target !== null && !isEmpty) {
    await writeRecoveredData(disk, plan, target);
    for (const name of ['myid', MEMBERSHIP_FILE, SESSION_SECRET_FILE])
      copyServerFile(disk, name, from.snapshotDirectory, target.snapshotDirectory);
  }
  if (json) terminal.out(JSON.stringify(toJsonReport(plan)));
  else for (const line of reportLines(plan, target === null || isEmpty)) terminal.out(line);
  if (isEmpty) {
    throw new FilesError(
      'Nothing was written: there is no valid snapshot, and the logs do not reach back to the first transaction.' +
        (pastDamage ? '' : ' Use --past-damage to build a tree from the remaining data.'),
    );
  }
  return isVerified(plan) && plan.log.missing.length === 0;
}

/** @throws {FilesError} if `into` is missing or a target directory is not empty */
function resolveTargetDirectories(disk: Disk, into: string | undefined, intoLogs = into): DataDirectories {
  if (into === undefined)
    throw new FilesError('Specify a target directory with --into <dir>, or use --dry-run to write nothing.');
  const [snapshotDirectory, logDirectory] = [into, intoLogs].map((dir) =>
    absolutePath(join(dir as string, VERSION_DIR)),
  ) as [string, string];
  for (const directory of [snapshotDirectory, logDirectory]) {
    if (disk.exists(directory) && disk.list(directory).length > 0) {
      throw new FilesError(`${directory} is not empty. Specify a new directory; existing files are never overwritten.`);
    }
  }
  return { snapshotDirectory, logDirectory };
}

/** Copies a file that a server keeps next to the `version-2` directory. */
function copyServerFile(disk: Disk, name: string, ...directories: readonly [from: string, to: string]): void {
  const [from, to] = directories.map((directory) => absolutePath(join(directory, '..', name))) as [string, string];
  if (!disk.exists(from) || disk.exists(to)) return;
  const file = disk.open(to, 'create', name === SESSION_SECRET_FILE ? 'owner-only' : { like: from });
  try {
    file.writeNow(disk.readFile(from), 0);
    file.syncNow();
  } finally {
    file.close();
  }
}
