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
import { unpacked } from '#20-data-files/io/snapshot-compression.js';
import { readSnapshot, SnapshotError } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { type DataDirectories, REPLACEMENT } from '#32-storage/truncate-log.js';
import { findReadableNodes } from '#commands/files/repair/corrupt-snapshot.js';
import { type EpochChange, judgeEpochChanges } from '#commands/files/repair/epoch-changes.js';
import { readTouchedTree, type TouchedTree } from '#commands/files/repair/partial-tree.js';
import { entriesOf } from '#commands/files/repair/raw-log-entries.js';
import { isBeginOfEpoch, RecoverableLog } from '#commands/files/repair/recoverable-log.js';
import { withZerosForErrors } from '#commands/files/repair/zero-fill-source.js';

export interface LeftOut {
  readonly path: string;
  readonly because: string;
}

/** What the history begins with. */
export type FirstState =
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
  readonly first: FirstState;
  readonly log: RecoverableLog;
  /** Where transactions may be missing, and nothing tells. */
  readonly doubts: readonly EpochChange[];
  /**
   * Whether a start can repeat all this by itself. It can't where transactions are missing between those that are there, or the
   * first state has parts of missing ones.
   */
  readonly isWhole: boolean;
  /** By the names of their files. */
  readonly epochs: ReadonlyMap<string, bigint>;
  readonly leftOut: readonly LeftOut[];
}

export interface PlanOptions {
  /** Takes what lies behind missing transactions, too, and the readable part of a damaged snapshot if nothing else has it. */
  readonly pastDamage: boolean;
}

/** @throws {DiskError} */
export function planRecovery(disk: Disk, folders: DataDirectories, { pastDamage }: PlanOptions): RecoveryPlan {
  const { snapshotDirectory, logDirectory } = folders;
  const leftOut = strangersIn(disk, new Set([snapshotDirectory, logDirectory]));
  const names = disk.list(snapshotDirectory);
  const snapshots = [...names.flatMap((name) => parseReplacementName(name) ?? []), ...sortSnapshotNames(names)];
  const damaged: SnapshotFileName[] = [];
  let found: { readonly first: FirstState; readonly latestZxid: Zxid } | null = null;
  for (const file of snapshots) {
    const path = `${snapshotDirectory}/${file.name}`;
    try {
      const latestZxid = withFile(disk, path, (packed) => latestZxidIn(unpacked(packed, file.compression)));
      found = { first: { kind: 'snapshot', file, path }, latestZxid };
      break;
    } catch (error) {
      if (!(error instanceof SnapshotError || (error instanceof DiskError && error.code === 'EIO'))) throw error;
      leftOut.push({ path, because: error instanceof SnapshotError ? error.what : error.message });
      damaged.push(file);
    }
  }
  const follow = (first: FirstState): History => followLogs(disk, folders, first, pastDamage);
  let history = follow(found?.first ?? EMPTY);
  if (pastDamage && found === null) {
    const needed = damaged.filter((file) => !makesGood(history, file));
    found = firstReadable(disk, snapshotDirectory, needed);
    if (found) history = follow(found.first);
  }
  const { log, doubts } = history;
  const { first, latestZxid } = found ?? { first: EMPTY, latestZxid: NO_ZXID };
  if (first.kind !== 'empty')
    log.noteExistence(latestZxid, `${first.path} has parts of them, and no log has them whole`);
  const [newest] = damaged;
  if (newest)
    log.noteExistence(newest.zxid, `${snapshotDirectory}/${newest.name} was made after them, and can't be used`);
  const isWhole = latestZxid <= log.takenZxid && !(pastDamage && log.beyond);
  return { first, log, doubts, isWhole, epochs: epochsIn(disk, snapshotDirectory, leftOut), leftOut };
}

/** A snapshot that was about to take the place of all other files: the logs are of another history. */
function parseReplacementName(name: string): SnapshotFileName | null {
  const file = name.startsWith(REPLACEMENT) ? parseSnapshotName(name.slice(REPLACEMENT.length)) : null;
  return file && { ...file, name };
}

const EMPTY: FirstState = { kind: 'empty' };
/** With this one the history of an ensemble begins. */
const FIRST_OF_ENSEMBLE = 0x1_0000_0001n;

type History = Pick<RecoveryPlan, 'log' | 'doubts'>;

function followLogs(disk: Disk, folders: DataDirectories, first: FirstState, pastDamage: boolean): History {
  const firstZxid = first.kind === 'empty' ? NO_ZXID : first.file.zxid;
  const isReplacement = first.kind !== 'empty' && first.file.name.startsWith(REPLACEMENT);
  const logs = isReplacement ? [] : sortLogNames(disk.list(folders.logDirectory));
  const read = (knownGap: EpochChange | null): RecoverableLog => {
    const log = new RecoverableLog(firstZxid, pastDamage, knownGap);
    for (const { name } of logsFrom(logs, firstZxid)) {
      withFile(disk, `${folders.logDirectory}/${name}`, (file) => log.add(withZerosForErrors(file)));
    }
    return log;
  };
  const log = read(null);
  const { gap, doubts } =
    first.kind === 'damaged'
      ? { gap: null, doubts: log.epochChanges }
      : judgeEpochChanges(log.epochChanges, () => load(disk, first, log), completeTransactions(disk, log));
  return {
    log: gap ? read(gap) : log,
    doubts: doubts.filter(({ last, next }) => last !== NO_ZXID || next !== FIRST_OF_ENSEMBLE),
  };
}

function load(disk: Disk, first: FirstState, log: RecoverableLog): TouchedTree {
  if (first.kind === 'empty') return { tree: DataTree.fresh({ extendedTypes: true }), restDigest: 0n, digest: null };
  const { path, file } = first;
  return readTouchedTree(
    (use) => withFile(disk, path, (packed) => use(unpacked(packed, file.compression))),
    file.zxid,
    completeTransactions(disk, log),
  );
}

/** Those before the first that is missing. */
function* completeTransactions(disk: Disk, { pieces, completeZxid }: RecoverableLog): Generator<Transaction, void> {
  for (const { path, startBytes, endBytes } of pieces) {
    const file = disk.open(path, 'read');
    try {
      for (const entry of entriesOf(withZerosForErrors(file), startBytes)) {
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
function makesGood({ log, doubts }: History, { zxid }: SnapshotFileName): boolean {
  if (log.transactions === 0 || doubts[0]?.last === NO_ZXID) return false;
  return log.completeZxid >= zxid || (log.missing.length === 0 && isBeginOfEpoch(zxid));
}

/** Both or none: a start makes what is missing from the last transaction, and that must not be less than the other. */
function epochsIn(disk: Disk, directory: string, leftOut: LeftOut[]): ReadonlyMap<string, bigint> {
  const epochs = new Map<string, bigint>();
  for (const name of [ACCEPTED_EPOCH, CURRENT_EPOCH]) {
    const path = `${directory}/${name}`;
    try {
      const epoch = readEpochFile(disk, path);
      if (epoch !== null) epochs.set(name, epoch);
    } catch (error) {
      if (!(error instanceof EpochFileError || (error instanceof DiskError && error.code === 'EIO'))) throw error;
      leftOut.push({ path, because: "it can't be read; a start makes the epochs from the last transaction" });
      return new Map();
    }
  }
  return epochs;
}

/** @throws {SnapshotError | DiskError} the snapshot is not whole */
function latestZxidIn(source: ByteSource): Zxid {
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

function firstReadable(
  disk: Disk,
  directory: string,
  damaged: readonly SnapshotFileName[],
): { readonly first: FirstState; readonly latestZxid: Zxid } | null {
  for (const file of damaged) {
    const path = `${directory}/${file.name}`;
    const found = withFile(disk, path, (source) =>
      findReadableNodes(unpacked(withZerosForErrors(source), file.compression)),
    );
    if (found === null) continue;
    const { count: nodes, endBytes, latestZxid } = found;
    return { first: { kind: 'damaged', file, path, nodes, endBytes }, latestZxid };
  }
  return null;
}

const KNOWN = new Set([CURRENT_EPOCH, ACCEPTED_EPOCH, `${CURRENT_EPOCH}${TMP_EXTENSION}`]);

/** What no server reads. Somebody may have put data there. */
function strangersIn(disk: Disk, directories: ReadonlySet<string>): LeftOut[] {
  return [...directories].flatMap((directory) =>
    disk
      .list(directory)
      .filter(
        (name) => !KNOWN.has(name) && !(parseLogName(name) ?? parseSnapshotName(name) ?? parseReplacementName(name)),
      )
      .map((name) => ({ path: `${directory}/${name}`, because: 'by its name it is neither a log nor a snapshot' })),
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
