/**
 * `zoowalk purge`: removes what `autopurge` would, once, for a cron table or a disk that is full. The server may be running,
 * and may be Apache's.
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
import { resolveDataDirectories } from '#commands/data-directories.node.js';
import { ExitCode } from '#commands/exit-code.js';
import { realWorld } from '#runtime/node/real-world.node.js';

const DEFAULT_DATA_DIR = 'zoowalk-data';

const REASONS: Readonly<Record<PurgeReason, string>> = {
  outdated: 'goes, since no start needs it any more',
  retained: 'stays, for a start to begin with',
  'not-whole': 'stays, though it is not whole: it may be being written',
  replayed: 'stays: it may have what came after those snapshots',
};

interface Options {
  readonly retain: number;
  readonly dryRun?: true;
}

/** @param exit is told the exit code */
export function purgeCommand(exit: (code: number) => void): Command {
  return new Command('purge')
    .summary('remove old snapshots and logs')
    .description(
      'Removes the snapshots and logs that no start can need any more. The server may be running, and may be Apache ZooKeeper.',
    )
    .argument('[data]', `a zoo.cfg, or the folder that dataDir names there (default: ./${DEFAULT_DATA_DIR})`)
    .argument('[logs]', 'the folder that dataLogDir names, if it is another one')
    .option(
      '-n, --retain <count>',
      `so many snapshots stay; at least ${MIN_RETAIN_COUNT}`,
      parseRetainCount,
      MIN_RETAIN_COUNT,
    )
    .option('--dry-run', 'remove nothing, and say what would go and why')
    .action(async (data: string = DEFAULT_DATA_DIR, logs: string | undefined, options: Options) => {
      exit(await runPurge(data, logs, options));
    });
}

/** @throws {InvalidArgumentError} */
function parseRetainCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  if (count < MIN_RETAIN_COUNT) throw new InvalidArgumentError(`It has to be a number from ${MIN_RETAIN_COUNT} on.`);
  return count;
}

/** @returns the exit code */
async function runPurge(data: string, logs: string | undefined, { retain, dryRun }: Options): Promise<number> {
  const world = realWorld();
  try {
    const directories = resolveDataDirectories(world.disk, data, logs);
    const dirs = new DataDirs(world, directories);
    if (dryRun) {
      const decisions = planPurge(dirs, await findNewestValidSnapshots(dirs, retain), retain);
      for (const { file, reason } of decisions) process.stdout.write(`${file.name}  ${REASONS[reason]}\n`);
      if (decisions.length === 0) process.stdout.write(formatTooFewSnapshots(retain));
    } else {
      const removed = await purge(dirs, retain);
      for (const { name } of removed) process.stdout.write(`removed ${name}\n`);
      if (removed.length === 0) process.stdout.write('Nothing can go; --dry-run says why.\n');
    }
    return ExitCode.success;
  } catch (error) {
    if (!(error instanceof ConfigError) && !(error instanceof DiskError)) throw error;
    process.stderr.write(`${error.message}\n`);
    return error instanceof ConfigError ? ExitCode.invalidInvocation : ExitCode.unableToAccessDataDir;
  }
}

const formatTooFewSnapshots = (retain: number): string =>
  `Nothing can go: fewer than ${retain} snapshots are whole, and so many are to stay.\n`;
