/**
 * Applies the retain count to discarded history. A set expires like any old snapshot, once enough newer ones exist.
 * Until then it keeps only its last state. An `unrelated` set never expires, because it may be the only copy of a tree.
 */
import type { World } from '#00-introduction/world.js';
import { type LogFileName, logsFrom, parseLogName, type SnapshotFileName } from '#20-data-files/file-names.js';
import { DataDirs } from '#27-log-purging/data-dirs.js';
import { findNewestValidSnapshots, planPurge } from '#27-log-purging/purge.js';
import {
  type DataDirectories,
  type DiscardKind,
  distinctDirectories,
  INCOMPLETE_MARKER,
  parseDiscardedNames,
  prefixOf,
} from '#32-storage/discarded/discarded-history.js';

type Dependencies = Pick<World, 'clock' | 'disk'>;

/**
 * @returns the names of the files that were deleted, or that would be
 * @throws {DiskError} (as a rejection)
 */
export async function purgeDiscarded(
  world: Dependencies,
  directories: DataDirectories,
  retainCount: number,
  { isDryRun = false }: { readonly isDryRun?: boolean } = {},
): Promise<string[]> {
  // The sets are listed first, so that none is judged by the live snapshots that it has just taken over.
  const sets = await listCompleteSets(world, directories);
  const tails = await listCutOffTails(world, directories);
  if (sets.size + tails.length === 0) return [];
  const live = new DataDirs(world, directories);
  await live.refresh();
  const oldestRetained = (await findNewestValidSnapshots(live, retainCount))[retainCount - 1];
  const names: string[] = [];
  for (const [prefix, kind] of sets) {
    const set = new DataDirs(world, directories, prefix);
    await set.refresh();
    for (const file of await findOutdated(set, kind, oldestRetained)) {
      if (!isDryRun) await set.remove(file);
      names.push(prefix + file.name);
    }
  }
  const [firstNeededLog] = oldestRetained ? logsFrom(live.logs, oldestRetained.zxid) : [];
  for (const tail of tails.filter(({ zxid }) => firstNeededLog && zxid < firstNeededLog.zxid)) {
    if (!isDryRun) await live.remove(tail);
    names.push(tail.name);
  }
  return names;
}

/** The copies that recovery makes of a torn write, each with the zxid of its log. They expire with that log. */
async function listCutOffTails({ disk }: Dependencies, { logDirectory }: DataDirectories): Promise<LogFileName[]> {
  return (await disk.listAsync(logDirectory)).flatMap((name) => {
    const log = parseLogName(/^cut-off\.(.+)\.from-\d+$/.exec(name)?.[1] ?? '');
    return log ? [{ name, zxid: log.zxid }] : [];
  });
}

/** @returns the kind of each set, by prefix */
async function listCompleteSets(
  { disk }: Dependencies,
  directories: DataDirectories,
): Promise<Map<string, DiscardKind>> {
  const listings = distinctDirectories(directories).map(async (directory) =>
    parseDiscardedNames(directory, await disk.listAsync(directory)),
  );
  const files = (await Promise.all(listings)).flat();
  const sets = new Map(files.map((file) => [prefixOf(file), file.kind]));
  for (const file of files) if (file.originalName === INCOMPLETE_MARKER) sets.delete(prefixOf(file));
  return sets;
}

async function findOutdated(
  set: DataDirs,
  kind: DiscardKind,
  oldestRetained: SnapshotFileName | undefined,
): Promise<LogFileName[]> {
  const files = [...set.snapshots.toReversed(), ...set.logs];
  if (oldestRetained !== undefined && kind !== 'unrelated') {
    // A TRUNC leaves the older snapshots live. After a SNAP or a restore, all live snapshots are newer than the set.
    if (kind !== 'truncated' || files.every(({ zxid }) => zxid <= oldestRetained.zxid)) return files;
  }
  const plan = planPurge(set, await findNewestValidSnapshots(set, 1), 1);
  return plan.filter(({ reason }) => reason === 'outdated').map(({ file }) => file);
}
