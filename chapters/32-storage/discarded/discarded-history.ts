/**
 * Names and retention for discarded history. The history that a SNAP, a TRUNC or a restore discards may be the only
 * copy of some data, so its files are set aside instead of deleted. They stay in their directory, under a prefix that
 * neither this server nor Apache's recognizes as a log or a snapshot:
 *
 *     discarded.1.unrelated.snapshot.0  discarded.1.unrelated.log.1  discarded.2.truncated.log.200000007
 *
 * The files with one prefix form a set. Each kind of set has its own limit, so routine synchronization never evicts the
 * rare set that matters. A purge also applies the operator's retain count to them: see purge-discarded.ts.
 */
import type { Disk, Log } from '#00-introduction/world.js';
import type { HistoryRelation } from '#32-storage/discarded/history-relation.js';
import { tryRemove } from '#runtime/disk-errors.js';

export interface DataDirectories {
  readonly snapshotDirectory: string;
  readonly logDirectory: string;
}

export type DiscardKind = HistoryRelation | 'truncated';

/**
 * How many of the oldest and newest sets of each kind are kept. The oldest matters because later incidents often follow
 * from the first.
 */
const RETENTION: Readonly<Record<DiscardKind, { readonly oldest: number; readonly newest: number }>> = {
  superseded: { oldest: 0, newest: 1 },
  diverged: { oldest: 1, newest: 2 },
  unrelated: { oldest: 1, newest: 2 },
  truncated: { oldest: 1, newest: 9 },
};

const DISCARDED_NAME = /^discarded\.([1-9]\d{0,14})\.(superseded|diverged|unrelated|truncated)\.(.+)$/;

/** An empty file that exists while files are moved into a set, so that startup after a crash continues that set. */
export const INCOMPLETE_MARKER = 'incomplete';

export interface DiscardedSet {
  /** Counts up from 1. */
  readonly number: number;
  readonly kind: DiscardKind;
}

export interface DiscardedFile extends DiscardedSet {
  readonly directory: string;
  /** The name without the prefix. */
  readonly originalName: string;
}

export const prefixOf = ({ number, kind }: DiscardedSet): string => `discarded.${number}.${kind}.`;

export const distinctDirectories = ({ snapshotDirectory, logDirectory }: DataDirectories): string[] => [
  ...new Set([logDirectory, snapshotDirectory]),
];

/** Returns the discarded files among the entries of a directory. */
export function parseDiscardedNames(directory: string, names: readonly string[]): DiscardedFile[] {
  return names.flatMap((name) => {
    const [, number, kind, originalName] = DISCARDED_NAME.exec(name) ?? [];
    return originalName ? [{ number: Number(number), kind: kind as DiscardKind, directory, originalName }] : [];
  });
}

/** Lists the discarded files, oldest set first. */
export function listDiscardedFiles(disk: Disk, directories: DataDirectories): DiscardedFile[] {
  return distinctDirectories(directories)
    .flatMap((directory) => parseDiscardedNames(directory, disk.list(directory)))
    .sort((a, b) => a.number - b.number);
}

/** Names a new set, and makes room for it by removing the sets of its kind that would exceed the limit. */
export function allocateDiscardedSet(
  disk: Disk,
  log: Log,
  directories: DataDirectories,
  kind: DiscardKind,
): DiscardedSet {
  const files = listDiscardedFiles(disk, directories);
  const { oldest, newest } = RETENTION[kind];
  const numbers = [...new Set(files.filter((file) => file.kind === kind).map(({ number }) => number))];
  for (const number of numbers.slice(oldest, Math.max(0, numbers.length - (newest - 1)))) {
    const prefix = prefixOf({ number, kind });
    for (const file of files) {
      if (prefixOf(file) === prefix) tryRemove(disk, log, `${file.directory}/${prefix}${file.originalName}`);
    }
    log.info(`removed ${prefix}*: the retention limit for ${kind} history is ${oldest + newest}`);
  }
  return { number: (files.at(-1)?.number ?? 0) + 1, kind };
}

/** Formats the location of a set's files for a log message. */
export const formatSetLocation = (set: DiscardedSet, directories: DataDirectories): string =>
  distinctDirectories(directories)
    .map((directory) => `${directory}/${prefixOf(set)}*`)
    .join(' and ');
