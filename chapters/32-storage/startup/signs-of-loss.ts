/**
 * Zoowalk only: finds signs in a data directory that transactions are missing, although recovery succeeds. They are not
 * proof, so a server only warns about them, and `zoowalk files` fails.
 */
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { hex, NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { parseLogName, parseSnapshotName, sortLogNames } from '#20-data-files/file-names.js';
import type { RecoveredData } from '#32-storage/database/recover-data.js';
import { COPIED_BACKUP_ZXID } from '#32-storage/restore/copied-backup.js';
import { epochBoundariesOf } from '#32-storage/txn-log/epoch-boundaries.js';
import { lowerInt } from '#runtime/long-halves.js';
import { printable } from '#runtime/printable.js';

/** A transaction that seems to have existed, and what suggests that. */
type Sign = readonly [id: Zxid, reason: string];

/**
 * @param names the files of both directories before recovery
 * @param namesAfter the same after recovery, which has removed the empty logs
 * @returns a warning for each sign of a transaction that the recovered data lacks
 */
export function findSignsOfLoss(
  names: readonly string[],
  namesAfter: readonly string[],
  recovered: RecoveredData,
): string[] {
  const last = recovered.tree.lastProcessedZxid;
  const gaps = [...epochBoundariesOf(recovered.tree)];
  // With `snapshot.trust.empty`, recovery accepts a log that starts anywhere.
  if (recovered.snapshot === null) gaps.push([sortLogNames(names)[0]?.zxid ?? NO_ZXID, NO_ZXID]);
  // A counter of 0 marks the start of an epoch, and is not a transaction.
  const isMissing = ([id]: Sign): boolean =>
    lowerInt(id) !== 0 && (id > last || gaps.some(([next, previous]) => id > previous && id < next));
  return [...signsInNames(names, last, (name) => !namesAfter.includes(name)), ...signsInZnodes(recovered)]
    .filter(isMissing)
    .map(([id, reason]) => `transaction 0x${hex(id)} seems to be missing: ${printable(reason)}`);
}

/** @param last the last zxid in the files that recovery reads */
export function* signsInNames(
  names: readonly string[],
  last: Zxid,
  isEmpty: (log: string) => boolean,
): Generator<Sign, void> {
  const logs = sortLogNames(names);
  const newestLogZxid = logs.at(-1)?.zxid ?? NO_ZXID;
  for (const { name, zxid: first } of logs) {
    // A power loss explains only the newest empty log, because startup removes it before it creates another.
    if (first > last && first < newestLogZxid && isEmpty(name))
      yield [first, `${name} is empty, and is not the newest log`];
    else yield [zxid(first - 1n), `${name} is named after the next one`];
  }
  for (const name of names) {
    // Apache's server gives the suffix .tmp to a snapshot that it has not finished.
    const [original = name] = /^\w+\.\w+(?!.*\.tmp$)\b/.exec(name) ?? [];
    const [log, snapshot] = [parseLogName(original), parseSnapshotName(original)];
    if (name === original || parseSnapshotName(name) || names.includes(original)) continue;
    const reason = `${name} is ignored because of its name. Rename it to ${original}, or move it out of the directory`;
    // The name does not say where a log ends, so the newest one may continue the data.
    if (log) yield [log.zxid > newestLogZxid && log.zxid <= last ? zxid(last + 1n) : log.zxid, reason];
    if (snapshot) yield [snapshot.zxid, reason];
  }
}

/**
 * Without a digest, only its znodes show how much log a fuzzy snapshot needs. Those of a copied backup keep the zxids
 * of another history, so only the most recent change counts.
 */
function signsInZnodes({ tree, lastTimeMs }: RecoveredData): Sign[] {
  if (tree.digest?.fuzzyUntilZxid || tree.lastProcessedZxid <= COPIED_BACKUP_ZXID) return [];
  for (const [path, { mzxid, mtime }] of tree.entries()) {
    // Each server writes the configuration for itself, without a transaction.
    if (mtime >= lastTimeMs && mzxid > tree.lastProcessedZxid && path !== CONFIG_PATH)
      return [[mzxid, `the fuzzy snapshot has its change of ${path}, but no log contains it`]];
  }
  return [];
}
