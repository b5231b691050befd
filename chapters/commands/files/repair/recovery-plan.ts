/**
 * What can be recovered from the folders of a server in which files are torn, damaged or missing, and what can't. Only reads.
 *
 * The newest snapshot that is whole, and all transactions after it up to the first that is missing, make the last state that
 * the server is known to have had. What comes behind a gap can be added to it: a state that never was.
 */

import { Buffer } from 'node:buffer';
import type { Disk } from '#00-introduction/world.js';
import { DiskError } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/txn.js';
import {
  ACCEPTED_EPOCH,
  CURRENT_EPOCH,
  EpochFileError,
  readEpochFile,
  TMP_EXTENSION,
} from '#20-data-files/epoch-file.js';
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
import { type DataDirectories, REPLACEMENT_PREFIX } from '#32-storage/truncate-log.js';
import { findReadableNodes } from '#commands/files/repair/corrupt-snapshot.js';
import { type EpochChange, verifyEpochChanges } from '#commands/files/repair/epoch-changes.js';
import { type PartialTree, readPartialTree } from '#commands/files/repair/partial-tree.js';
import { readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { isEpochStart, RecoverableLog } from '#commands/files/repair/recoverable-log.js';
import { zeroFillReadErrors } from '#commands/files/repair/zero-fill-source.js';

export interface SkippedFile {
  readonly path: string;
  readonly reason: string;
}

/** What the history begins with. */
export type BaseState =
  | { readonly kind: 'empty' }
  | { readonly kind: 'snapshot'; readonly file: SnapshotFileName; readonly path: string }
  /** The nodes that lie before `endBytes` in a damaged snapshot. */
  | {
      readonly kind: 'damaged';
      readonly file: SnapshotFileName;
      readonly path: string;
      readonly nodes: number;
      readonly endBytes: number;
    };

export interface RecoveryPlan {
  readonly base: BaseState;
  readonly log: RecoverableLog;
  /** Where transactions may be missing, and nothing tells. */
  readonly unverified: readonly EpochChange[];
  /**
   * Whether a start can repeat all this by itself. It can't where transactions are missing between those that are there, or the
   * first state has parts of missing ones.
   */
  readonly isComplete: boolean;
  /** By the names of their files. */
  readonly epochs: ReadonlyMap<string, bigint>;
  readonly skipped: readonly SkippedFile[];
}

export interface PlanOptions {
  /** Takes what lies behind missing transactions, too, and the readable part of a damaged snapshot if nothing else has it. */
  readonly pastDamage: boolean;
}

/** @throws {DiskError} */
export function planRecovery(disk: Disk, directories: DataDirectories, { pastDamage }: PlanOptions): RecoveryPlan {
  const { snapshotDirectory, logDirectory } = directories;
  const skipped = findUnknownFiles(disk, new Set([snapshotDirectory, logDirectory]));
  const names = disk.list(snapshotDirectory);
  const snapshots = [...names.flatMap((name) => parseReplacementName(name) ?? []), ...sortSnapshotNames(names)];
  const corruptSnapshots: SnapshotFileName[] = [];
  let found: { readonly base: BaseState; readonly latestZxid: Zxid } | null = null;
  for (const file of snapshots) {
    const path = `${snapshotDirectory}/${file.name}`;
    try {
      const latestZxid = withFile(disk, path, (compressed) => readLatestZxid(decompress(compressed, file.compression)));
      found = { base: { kind: 'snapshot', file, path }, latestZxid };
      break;
    } catch (error) {
      if (!(error instanceof SnapshotError || (error instanceof DiskError && error.code === 'EIO'))) throw error;
      skipped.push({ path, reason: error instanceof SnapshotError ? error.detail : error.message });
      corruptSnapshots.push(file);
    }
  }
  const scan = (base: BaseState): LogScan => scanLogs(disk, directories, base, pastDamage);
  let history = scan(found?.base ?? EMPTY);
  if (pastDamage && found === null) {
    const needed = corruptSnapshots.filter((file) => !coversSnapshot(history, file));
    found = findReadableSnapshot(disk, snapshotDirectory, needed);
    if (found) history = scan(found.base);
  }
  const { log, unverified } = history;
  const { base, latestZxid } = found ?? { base: EMPTY, latestZxid: NO_ZXID };
  if (base.kind !== 'empty') log.expectThrough(latestZxid, `${base.path} has parts of them, and no log has them whole`);
  const [newest] = corruptSnapshots;
  if (newest)
    log.expectThrough(newest.zxid, `${snapshotDirectory}/${newest.name} was made after them, and can't be used`);
  const isComplete = latestZxid <= log.lastIncludedZxid && !(pastDamage && log.afterGap);
  return { base, log, unverified, isComplete, epochs: readEpochs(disk, snapshotDirectory, skipped), skipped };
}

/** A snapshot that was about to take the place of all other files: the logs are of another history. */
function parseReplacementName(name: string): SnapshotFileName | null {
  const file = name.startsWith(REPLACEMENT_PREFIX) ? parseSnapshotName(name.slice(REPLACEMENT_PREFIX.length)) : null;
  return file && { ...file, name };
}

const EMPTY: BaseState = { kind: 'empty' };
/** With this one the history of an ensemble begins. */
const FIRST_ENSEMBLE_ZXID = 0x1_0000_0001n;

type LogScan = Pick<RecoveryPlan, 'log' | 'unverified'>;

function scanLogs(disk: Disk, directories: DataDirectories, base: BaseState, pastDamage: boolean): LogScan {
  const firstZxid = base.kind === 'empty' ? NO_ZXID : base.file.zxid;
  const isReplacement = base.kind !== 'empty' && base.file.name.startsWith(REPLACEMENT_PREFIX);
  const logs = isReplacement ? [] : sortLogNames(disk.list(directories.logDirectory));
  const read = (knownGap: EpochChange | null): RecoverableLog => {
    const log = new RecoverableLog(firstZxid, pastDamage, knownGap);
    for (const { name } of logsFrom(logs, firstZxid)) {
      withFile(disk, `${directories.logDirectory}/${name}`, (file) => log.add(zeroFillReadErrors(file)));
    }
    return log;
  };
  const log = read(null);
  const { gap, unverified } =
    base.kind === 'damaged'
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
    (use) => withFile(disk, path, (compressed) => use(decompress(compressed, file.compression))),
    file.zxid,
    contiguousTransactions(disk, log),
  );
}

/** Those before the first that is missing. */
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

/** Whether logs that were followed from an empty tree have all that was in a snapshot. */
function coversSnapshot({ log, unverified }: LogScan, { zxid }: SnapshotFileName): boolean {
  if (log.transactions === 0 || unverified[0]?.last === NO_ZXID) return false;
  return log.completeZxid >= zxid || (log.missing.length === 0 && isEpochStart(zxid));
}

/** Both or none: a start makes what is missing from the last transaction, and that must not be less than the other. */
function readEpochs(disk: Disk, directory: string, skipped: SkippedFile[]): ReadonlyMap<string, bigint> {
  const epochs = new Map<string, bigint>();
  for (const name of [ACCEPTED_EPOCH, CURRENT_EPOCH]) {
    const path = `${directory}/${name}`;
    try {
      const epoch = readEpochFile(disk, path);
      if (epoch !== null) epochs.set(name, epoch);
    } catch (error) {
      if (!(error instanceof EpochFileError || (error instanceof DiskError && error.code === 'EIO'))) throw error;
      skipped.push({ path, reason: "it can't be read; a start makes the epochs from the last transaction" });
      return new Map();
    }
  }
  return epochs;
}

/** @throws {SnapshotError | DiskError} the snapshot is not whole */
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
  for (const id of [digest?.zxid, lastProcessedZxid]) if (id && id > latest) latest = id;
  return latest;
}

function findReadableSnapshot(
  disk: Disk,
  directory: string,
  corruptSnapshots: readonly SnapshotFileName[],
): { readonly base: BaseState; readonly latestZxid: Zxid } | null {
  for (const file of corruptSnapshots) {
    const path = `${directory}/${file.name}`;
    const found = withFile(disk, path, (source) =>
      findReadableNodes(decompress(zeroFillReadErrors(source), file.compression)),
    );
    if (found === null) continue;
    const { count: nodes, endBytes, latestZxid } = found;
    return { base: { kind: 'damaged', file, path, nodes, endBytes }, latestZxid };
  }
  return null;
}

const KNOWN_FILE_NAMES = new Set([CURRENT_EPOCH, ACCEPTED_EPOCH, `${CURRENT_EPOCH}${TMP_EXTENSION}`]);

/** What no server reads. Somebody may have put data there. */
function findUnknownFiles(disk: Disk, directories: ReadonlySet<string>): SkippedFile[] {
  return [...directories].flatMap((directory) =>
    disk
      .list(directory)
      .filter(
        (name) =>
          !KNOWN_FILE_NAMES.has(name) && !(parseLogName(name) ?? parseSnapshotName(name) ?? parseReplacementName(name)),
      )
      .map((name) => ({ path: `${directory}/${name}`, reason: 'by its name it is neither a log nor a snapshot' })),
  );
}

export function withFile<T>(disk: Disk, path: string, use: (file: ByteSource) => T): T {
  const file = disk.open(path, 'read');
  try {
    return use(file);
  } finally {
    file.close();
  }
}
