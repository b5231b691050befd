/**
 * `zoowalk purge`: runs one `autopurge` pass, from cron or when a disk is full. It is safe while a server is running,
 * whether Zoowalk or Apache ZooKeeper.
 *
 * @apache zkCleanup.sh
 */

import { Command, InvalidArgumentError } from 'commander';
import { DiskError } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import {
  findNewestValidSnapshots,
  MIN_RETAIN_COUNT,
  type PurgeReason,
  planPurge,
  purge,
} from '#27-log-purging/purge.js';
import { purgeDiscarded } from '#32-storage/discarded/purge-discarded.js';
import { rejectMisplacedFiles } from '#32-storage/startup/data-directories.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { resolveDataDirectories } from '#commands/data-directories.node.js';
import { ExitCode } from '#commands/exit-code.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { withFile } from '#runtime/with-file.js';

const DEFAULT_DATA_DIR = 'zoowalk-data';

const REASONS: Readonly<Record<PurgeReason, string>> = {
  outdated: 'remove: not needed for recovery',
  retained: 'keep: one of the newest valid snapshots',
  'not-whole': 'keep: incomplete, but may still be being written',
  replayed: 'keep: may contain transactions after a retained snapshot',
};

interface Options {
  readonly retain: number;
  readonly dryRun?: true;
}

/** @param exit called with the exit code */
export function purgeCommand(exit: (code: number) => void): Command {
  return new Command('purge')
    .summary('remove old snapshots and logs')
    .description(
      'Removes the snapshots and transaction logs that recovery no longer needs. Safe to run while a Zoowalk or Apache ZooKeeper server is using the directory.',
    )
    .argument('[data]', `a zoo.cfg, or the dataDir itself (default: ./${DEFAULT_DATA_DIR})`)
    .argument('[logs]', 'the dataLogDir, if it differs from dataDir')
    .option(
      '-n, --retain <count>',
      `number of snapshots to keep, at least ${MIN_RETAIN_COUNT}`,
      parseRetainCount,
      MIN_RETAIN_COUNT,
    )
    .option('--dry-run', 'show what would be removed and why, without removing anything')
    .action(async (data: string = DEFAULT_DATA_DIR, logs: string | undefined, options: Options) => {
      exit(await runPurge(data, logs, options));
    });
}

/** @throws {InvalidArgumentError} */
function parseRetainCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count < MIN_RETAIN_COUNT) throw new InvalidArgumentError(`Expected an integer of at least ${MIN_RETAIN_COUNT}.`);
  return count;
}

/** @returns the exit code */
async function runPurge(data: string, logs: string | undefined, { retain, dryRun }: Options): Promise<number> {
  const world = realWorld();
  try {
    const directories = resolveDataDirectories(world.disk, data, logs);
    rejectMisplacedFiles(world.disk, directories);
    const dirs = new DataDirs(world, directories);
    const discarded = await purgeDiscarded(world, directories, retain, { isDryRun: dryRun === true });
    if (dryRun) {
      for (const name of discarded) process.stdout.write(`${name}  ${REASONS.outdated}\n`);
      const decisions = planPurge(dirs, await findNewestValidSnapshots(dirs, retain), retain);
      for (const { file, reason } of decisions) process.stdout.write(`${file.name}  ${REASONS[reason]}\n`);
      if (decisions.length + discarded.length === 0) process.stdout.write(formatTooFewSnapshots(retain));
    } else {
      const removed = discarded.concat((await purge(dirs, retain)).map(({ name }) => name));
      for (const name of removed) process.stdout.write(`removed ${name}\n`);
      if (removed.length === 0) {
        // An unreadable snapshot counts as invalid, so a job that runs as the wrong user would never remove anything.
        for (const { name } of dirs.snapshots.slice(0, retain))
          withFile(world.disk, `${directories.snapshotDirectory}/${name}`, (file) => file.read(new Uint8Array(1), 0));
        process.stdout.write('Nothing to remove. Run with --dry-run to see why.\n');
      }
    }
    return ExitCode.success;
  } catch (error) {
    if (!(error instanceof ConfigError || error instanceof DiskError || error instanceof RecoveryError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return error instanceof ConfigError ? ExitCode.invalidInvocation : ExitCode.unableToAccessDataDir;
  }
}

const formatTooFewSnapshots = (retain: number): string =>
  `Nothing to remove: there are fewer than ${retain} valid snapshots, which is the number to keep.\n`;
