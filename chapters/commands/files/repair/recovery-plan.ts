/**
 * Plans the recovery of data directories with torn, corrupt or missing files. Planning is read-only.
 *
 * The newest valid snapshot plus all transactions up to the first gap yield the last state that the server is known to
 * have had. Transactions after a gap can optionally be applied too, which yields a state that never existed.
 */

import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { DiskError } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { NO_ZXID, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { ACCEPTED_EPOCH, CURRENT_EPOCH, TMP_EXTENSION } from '#20-data-files/epoch-file.js';
import {
  logsFrom,
  parseLogName,
  parseSnapshotName,
  type SnapshotFileName,
  sortLogNames,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { decompress } from '#20-data-files/io/snapshot-compression.js';
import { readSnapshot, SnapshotError } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import type { DataDirectories } from '#32-storage/discarded/discarded-history.js';
import { REPLACEMENT_PREFIX } from '#32-storage/history/truncate-log.js';
import { DATA_MISSING_FILE, isDataMissing } from '#32-storage/startup/data-missing.js';
import { signsInFiles } from '#32-storage/startup/signs-of-loss.js';
import { findReadableNodes } from '#commands/files/repair/corrupt-snapshot.js';
import { type EpochChange, verifyEpochChanges } from '#commands/files/repair/epoch-changes.js';
import { type EpochPlan, planEpochFiles } from '#commands/files/repair/epoch-files.js';
import { hasHeader } from '#commands/files/repair/log-scanner.js';
import { type PartialTree, readPartialTree } from '#commands/files/repair/partial-tree.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { isEpochStart, RecoverableLog } from '#commands/files/repair/recoverable-log.js';
import { zeroFillReadErrors } from '#commands/files/repair/zero-fill-source.js';
import { printable } from '#runtime/printable.js';
import { withFile } from '#runtime/with-file.js';

export interface SkippedFile {
  readonly path: string;
  readonly reason: string;
}

/** The state that the transactions are replayed onto. */
export type BaseState =
  | { readonly kind: 'empty' }
  | { readonly kind: 'snapshot'; readonly file: SnapshotFileName; readonly path: string }
  /** The nodes in the first `endBytes` of a corrupt snapshot. */
  | {
      readonly kind: 'corrupt';
      readonly file: SnapshotFileName;
      readonly path: string;
      readonly nodes: number;
      readonly endBytes: number;
    };

export interface RecoveryPlan extends EpochPlan {
  readonly base: BaseState;
  readonly log: RecoverableLog;
  /** Epoch changes at which transactions may be missing, and which no digest can verify. */
  readonly unverified: readonly EpochChange[];
  /**
   * Whether normal startup recovery can reproduce the result. It cannot if the included transactions have a gap, or if
   * the fuzzy base snapshot reflects transactions that are missing.
   */
  readonly isComplete: boolean;
  /** Whether the directory is that of a member that has not synchronized. */
  readonly isDataMissing: boolean;
  readonly skipped: readonly SkippedFile[];
}

export interface PlanOptions {
  /**
   * Whether to include transactions after a gap and, if no other source has its data, the readable part of a corrupt
   * snapshot.
   */
  readonly pastDamage: boolean;
}

/** @throws {DiskError} */
export function planRecovery(disk: Disk, directories: DataDirectories, { pastDamage }: PlanOptions): RecoveryPlan {
  const { snapshotDirectory, logDirectory } = directories;
  const skipped = findUnknownFiles(disk, new Set([snapshotDirectory, logDirectory]));
  const corruptSnapshots: SnapshotFileName[] = [];
  const candidates = validSnapshots(disk, snapshotDirectory, (file, path, reason) => {
    skipped.push({ path, reason });
    corruptSnapshots.push(file);
  });
  const scan = (base: BaseState): LogScan => scanLogs(disk, directories, base, pastDamage);
  let found = candidates.next().value ?? null;
  let history = scan(found?.base ?? EMPTY);
  if (pastDamage && found === null) {
    const needed = corruptSnapshots.filter((file) => !coversSnapshot(history, file));
    found = findReadableSnapshot(disk, snapshotDirectory, needed);
    if (found) history = scan(found.base);
  }
  const newest = found;
  const { completeZxid } = history.log;
  if (!pastDamage && newest && newest.latestZxid > completeZxid && !isReplacement(newest.base)) {
    // Replay cannot undo the later writes in a fuzzy snapshot. An older one may reach the same zxid without them.
    for (const older of candidates) {
      if (older.latestZxid > completeZxid || older.base.file.zxid === newest.base.file.zxid) continue;
      const fromOlder = scan(older.base);
      if (fromOlder.log.completeZxid === completeZxid && fromOlder.unverified.length === 0) {
        skipped.push({
          path: newest.base.path,
          reason: 'it is fuzzy, and the log that completes it is damaged or missing',
        });
        [found, history] = [older, fromOlder];
      }
      break;
    }
  }
  const { log, unverified } = history;
  const { base, latestZxid } = found ?? { base: EMPTY, latestZxid: NO_ZXID };
  if (newest)
    log.expectThrough(newest.latestZxid, `${newest.base.path} partly reflects this range, but no log contains it`);
  const [corrupt] = corruptSnapshots;
  if (corrupt)
    log.expectThrough(corrupt.zxid, `${snapshotDirectory}/${corrupt.name} covered this range, but is corrupt`);
  if (log.hasCorruptTail) log.expectThrough(zxid(log.lastZxid + 1n), `${log.tornTail}`, null);
  const isEmpty = (name: string): boolean =>
    !withFile(disk, `${logDirectory}/${name}`, (file) => hasHeader(zeroFillReadErrors(file)));
  const signs = isReplacement(base) ? [] : signsInFiles(disk, directories, log.lastZxid, isEmpty);
  for (const [id, reason] of signs) log.expectThrough(id, printable(reason), null);
  const isComplete = latestZxid <= log.lastIncludedZxid && !(pastDamage && log.afterGap);
  const epochPlan = planEpochFiles(disk, snapshotDirectory, log.lastIncludedZxid);
  for (const { path, from } of epochPlan.correctedEpochs)
    if (from === null) skipped.push({ path, reason: 'unreadable' });
  return {
    base,
    log,
    unverified,
    isComplete,
    isDataMissing: isDataMissing(disk, snapshotDirectory),
    ...epochPlan,
    skipped,
  };
}

/** Yields a replacement snapshot first, and then the others from newest to oldest. */
function* validSnapshots(
  disk: Disk,
  directory: string,
  onCorrupt: (file: SnapshotFileName, path: string, reason: string) => void,
): Generator<FoundSnapshot, undefined> {
  const names = disk.list(directory);
  for (const file of [...names.flatMap((name) => parseReplacementName(name) ?? []), ...sortSnapshotNames(names)]) {
    const path = `${directory}/${file.name}`;
    try {
      const latestZxid = withFile(disk, path, (compressed) => readLatestZxid(decompress(compressed)));
      yield { base: { kind: 'snapshot', file, path }, latestZxid };
    } catch (error) {
      if (!(error instanceof SnapshotError || (error instanceof DiskError && error.code === 'EIO'))) throw error;
      onCorrupt(file, path, error instanceof SnapshotError ? error.detail : error.message);
    }
  }
}

/** A replacement snapshot was about to supersede all other files, so the logs belong to a different history. */
function parseReplacementName(name: string): SnapshotFileName | null {
  const file = name.startsWith(REPLACEMENT_PREFIX) ? parseSnapshotName(name.slice(REPLACEMENT_PREFIX.length)) : null;
  return file && { ...file, name };
}

const isReplacement = (base: BaseState): boolean =>
  base.kind !== 'empty' && base.file.name.startsWith(REPLACEMENT_PREFIX);

interface FoundSnapshot {
  readonly base: Exclude<BaseState, { kind: 'empty' }>;
  /** The last transaction whose effects the file may hold. */
  readonly latestZxid: Zxid;
}

const EMPTY: BaseState = { kind: 'empty' };
/** The first zxid in the history of an ensemble. */
const FIRST_ENSEMBLE_ZXID = 0x1_0000_0001n;

type LogScan = Pick<RecoveryPlan, 'log' | 'unverified'>;

function scanLogs(disk: Disk, directories: DataDirectories, base: BaseState, pastDamage: boolean): LogScan {
  const firstZxid = base.kind === 'empty' ? NO_ZXID : base.file.zxid;
  const logs = isReplacement(base) ? [] : sortLogNames(disk.list(directories.logDirectory));
  const read = (knownGap: EpochChange | null): RecoverableLog => {
    const log = new RecoverableLog(firstZxid, pastDamage, knownGap);
    for (const { name } of logsFrom(logs, firstZxid)) {
      withFile(disk, `${directories.logDirectory}/${name}`, (file) => log.add(zeroFillReadErrors(file)));
    }
    return log;
  };
  const log = read(null);
  const { gap, unverified } =
    base.kind === 'corrupt'
      ? { gap: null, unverified: log.epochChanges }
      : verifyEpochChanges(log.epochChanges, () => loadPartialTree(disk, base, log), contiguousTransactions(disk, log));
  return {
    log: gap ? read(gap) : log,
    unverified: unverified.filter(({ last, next }) => last !== NO_ZXID || next !== FIRST_ENSEMBLE_ZXID),
  };
}

function loadPartialTree(disk: Disk, base: BaseState, log: RecoverableLog): PartialTree {
  if (base.kind === 'empty') return { tree: DataTree.fresh({ extendedTypes: true }), omittedDigest: 0n, digest: null };
  const { path, file } = base;
  return readPartialTree(
    (use) => withFile(disk, path, (compressed) => use(decompress(compressed))),
    file.zxid,
    contiguousTransactions(disk, log),
  );
}

/** Yields the transactions before the first gap. */
function* contiguousTransactions(disk: Disk, { segments, completeZxid }: RecoverableLog): Generator<Transaction, void> {
  for (const { path, startBytes, endBytes } of segments) {
    const file = disk.open(path, 'read');
    try {
      for (const entry of readRawEntries(zeroFillReadErrors(file), startBytes)) {
        if (entry.endBytes > endBytes) break;
        if (entry.zxid > completeZxid) return;
        yield decodeTransaction(Buffer.from(entry.body));
      }
    } finally {
      file.close();
    }
  }
}

/** Whether the logs, replayed onto an empty tree, contain everything that the snapshot did. */
function coversSnapshot({ log, unverified }: LogScan, { zxid }: SnapshotFileName): boolean {
  if (log.transactions === 0 || unverified[0]?.last === NO_ZXID) return false;
  return log.completeZxid >= zxid || (log.missing.length === 0 && isEpochStart(zxid));
}

/** @throws {SnapshotError | DiskError} if the snapshot is corrupt or unreadable */
function readLatestZxid(source: ByteSource): Zxid {
  let latest = NO_ZXID;
  const { digest, lastProcessedZxid } = readSnapshot(
    source,
    {
      session() {},
      acl() {},
      node(_path, _data, _aclId, { mzxid, pzxid }) {
        for (const id of [mzxid, pzxid]) if (id > latest) latest = id;
      },
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
  // The znodes are the last resort, because restored ones keep the zxids of another history.
  return lastProcessedZxid || digest?.zxid || latest;
}

function findReadableSnapshot(
  disk: Disk,
  directory: string,
  corruptSnapshots: readonly SnapshotFileName[],
): FoundSnapshot | null {
  for (const file of corruptSnapshots) {
    const path = `${directory}/${file.name}`;
    const found = withFile(disk, path, (source) => findReadableNodes(decompress(zeroFillReadErrors(source))));
    if (found === null) continue;
    const { count: nodes, endBytes, latestZxid } = found;
    return { base: { kind: 'corrupt', file, path, nodes, endBytes }, latestZxid };
  }
  return null;
}

const KNOWN_FILE_NAMES = new Set([
  CURRENT_EPOCH,
  ACCEPTED_EPOCH,
  `${CURRENT_EPOCH}${TMP_EXTENSION}`,
  DATA_MISSING_FILE,
]);

/** Finds files that a server ignores. They are reported because an operator may have stored data in them. */
function findUnknownFiles(disk: Disk, directories: ReadonlySet<string>): SkippedFile[] {
  return [...directories].flatMap((directory) =>
    disk
      .list(directory)
      .filter(
        (name) =>
          !KNOWN_FILE_NAMES.has(name) && !(parseLogName(name) ?? parseSnapshotName(name) ?? parseReplacementName(name)),
      )
      .map((name) => ({ path: `${directory}/${name}`, reason: 'not the name of a log or a snapshot' })),
  );
}
