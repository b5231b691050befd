/** The names, order and encoding of a queue's nodes, as kazoo's LockingQueue and Curator's DistributedQueue have them. */
import { Buffer } from 'node:buffer';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { type Data, toRequiredDataBuffer } from '#10-client-cnxn/requests/request-arguments.js';
import { makePath, sequenceNumberOf } from '#21-distributed-lock/lock-internals.js';
import { deserializeCuratorItems, serializeCuratorItem } from '#21-distributed-lock/support/item-serializer.js';

const DEFAULT_PRIORITY = 100;
const CURATOR_PREFIX = 'queue-';
const kazooPrefix = (priority: number): string => `entry-${String(priority).padStart(3, '0')}-`;

export const entriesPath = (queuePath: string): string => makePath(queuePath, 'entries');
export const claimsPath = (queuePath: string): string => makePath(queuePath, 'taken');

/** The node to create for an item. The server appends a sequence number to the path. */
export interface NewEntry {
  readonly path: string;
  readonly data: Buffer | null;
}

export interface ListedEntry {
  readonly name: string;
  readonly priority: number;
}

/** @throws {InvalidArgumentError} if the data is invalid, or the format has no priorities */
export function buildEntry(
  queuePath: string,
  format: 'kazoo' | 'curator',
  data: Data,
  priority: number | undefined,
): NewEntry {
  const directory = entriesPath(queuePath);
  const bytes = toRequiredDataBuffer(data);
  if (format === 'kazoo') return { path: makePath(directory, kazooPrefix(priority ?? DEFAULT_PRIORITY)), data: bytes };
  if (priority !== undefined)
    throw new InvalidArgumentError('the priority option is not supported by the curator format');
  return { path: makePath(directory, CURATOR_PREFIX), data: serializeCuratorItem(bytes ?? Buffer.alloc(0)) };
}

export function deserializeParts(name: string, data: Buffer | null): readonly (Buffer | null)[] {
  return (name.startsWith(CURATOR_PREFIX) && data && deserializeCuratorItems(data)) || [data];
}

/** @returns the names that are queue items, sorted by priority and then by sequence number */
export function sortByPriority(names: readonly string[]): ListedEntry[] {
  const items = names.flatMap((name) => {
    const priority = /^entry-(\d{3})-/.exec(name)?.[1];
    const number = sequenceNumberOf(name, priority ? kazooPrefix(Number(priority)) : CURATOR_PREFIX);
    return number === null ? [] : [{ name, number, priority: Number(priority ?? DEFAULT_PRIORITY) }];
  });
  return items.sort((a, b) => a.priority - b.priority || a.number - b.number);
}
