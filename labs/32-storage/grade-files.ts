/** In-memory fakes of snapshots and logs for the unit checks, which record the calls made on them. */
import { Buffer } from 'node:buffer';
import { DiskError, type Log } from '#00-introduction/world.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { type SessionId, sessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction, TxnBody } from '#06-network-protocol/transactions/txn.js';
import {
  type LogFileName,
  parseLogName,
  parseSnapshotName,
  type SnapshotFileName,
  sortLogNames,
  sortSnapshotNames,
} from '#20-data-files/file-names.js';
import { TxnLogError } from '#20-data-files/io/txn-log-error.js';
import type { LoadedSnapshot, RecoverySettings } from '#32-storage/database/data-files.js';
import { RecoveryError } from '#32-storage/startup/recovery-error.js';
import { applyTransaction, type TreeAndSessions } from '#32-storage/tree-and-sessions.js';
import type { Attempt } from '../runner/checks/attempt.js';

export const SETTINGS: RecoverySettings = {
  snapshotDirectory: '/data/version-2',
  logDirectory: '/data/version-2',
  extendedTypes: true,
  digest: false,
  maxElementBytes: 1_000_000,
  trustEmptySnapshot: false,
};

export const snapshot = (name: string): SnapshotFileName => parseSnapshotName(name) as SnapshotFileName;
export const log = (name: string): LogFileName => parseLogName(name) as LogFileName;
export const zxidOf = (epoch: number, counter: number): Zxid => zxid((BigInt(epoch) << 32n) + BigInt(counter));
export const at = (id: number | bigint): Zxid => zxid(BigInt(id));

/** The counter of a request that failed. It still has a zxid and is logged. */
const FAILED_TXN = 9;
/** Issued by a server that creates none of the sessions in the logs. */
const WRITER_SESSION = sessionId((3n << 56n) + 1n);

/** Returns the test transaction with this zxid. They all use the same three nodes, so that their effects overlap. */
export function txn(id: number | bigint): Transaction {
  const n = Number(BigInt(id) & 0xffff_ffffn);
  const path = `/w${n % 3}`;
  const session = sessionId((BigInt(1 + (n % 2)) << 56n) + BigInt(n));
  const bodies: readonly TxnBody[] = [
    { type: OpCode.create, record: { path, data: Buffer.from(`${n}`), acl: [], ephemeral: false, parentCVersion: n } },
    { type: OpCode.setData, record: { path, data: Buffer.from(`${n}`), version: n } },
    n % 2 === 0
      ? { type: OpCode.createSession, record: { timeOut: 1000 * n } }
      : { type: OpCode.closeSession, record: { paths2Delete: [] } },
    { type: OpCode.delete, record: { path } },
    { type: OpCode.create, record: { path, data: Buffer.from(`${n}`), acl: [], ephemeral: false, parentCVersion: n } },
  ];
  const body: TxnBody =
    n === FAILED_TXN ? { type: OpCode.error, record: { err: -101 } } : (bodies[n % bodies.length] as TxnBody);
  const isSessionTxn = body.type === OpCode.createSession || body.type === OpCode.closeSession;
  const clientId = isSessionTxn ? session : WRITER_SESSION;
  return {
    header: { clientId, cxid: n, zxid: at(id), time: 1000 + ((7 * n) % 20), type: body.type },
    body,
    digest: null,
  };
}

/**
 * Returns the data of a fuzzy snapshot.
 * @param last the zxid in its name
 * @param ahead the number of later transactions that it also contains
 */
export function fuzzyData(last: number, ahead: number): TreeAndSessions {
  const data = { tree: DataTree.fresh(SETTINGS), sessionTimeoutsMs: new Map<SessionId, number>() };
  for (let id = 1; id <= last + ahead; id++) applyTransaction(data, txn(id));
  data.tree.lastProcessedZxid = at(last);
  return data;
}

/** Formats the data for a failure message: `/w0=3 /w1=7, 2 sessions`. */
export function formatData({ tree, sessionTimeoutsMs }: TreeAndSessions): string {
  const names = ['w0', 'w1', 'w2'].filter((name) => tree.get(`/${name}`));
  const nodes = names.map((name) => `/${name}=${tree.get(`/${name}`)?.data}`);
  return `${nodes.join(' ') || 'no nodes'}, ${sessionTimeoutsMs.size} sessions`;
}

/** How reading a file fails. */
export type LoadFailure = 'corrupt' | 'cannot be opened';

export class FakeDataFiles {
  /** One entry per log read: `log.5`, or `log.5 (as the last log)`. */
  readonly read: string[] = [];
  readonly warnings: string[] = [];
  /** The snapshots that `load` has found corrupt. */
  readonly unusable = new Set<string>();
  private readonly attempt: Pick<Attempt, 'record'>;
  private readonly names: Set<string>;
  private readonly failures: ReadonlyMap<string, LoadFailure>;
  private readonly unwritten: readonly string[];

  /** @param unwritten empty logs left by a power loss */
  constructor(
    attempt: Pick<Attempt, 'record'>,
    names: readonly string[],
    failures: Readonly<Record<string, LoadFailure>> = {},
    unwritten: readonly string[] = [],
  ) {
    this.attempt = attempt;
    this.names = new Set([...names, ...unwritten]);
    this.failures = new Map(Object.entries(failures));
    this.unwritten = unwritten;
    const notes = [
      ...Object.entries(failures).map(([name, failure]) => `${name}: ${failure}`),
      ...unwritten.map((name) => `${name}: never written`),
    ];
    attempt.record(`files: ${[...this.names].join(', ')}${notes.length > 0 ? ` (${notes.join('; ')})` : ''}`);
  }

  get snapshots(): SnapshotFileName[] {
    return sortSnapshotNames(this.names);
  }

  get logs(): LogFileName[] {
    return sortLogNames(this.names);
  }

  get log(): Log {
    return { info() {}, warn: (message) => void this.warnings.push(message), error() {} };
  }

  load({ name, zxid: last }: SnapshotFileName): LoadedSnapshot {
    this.attempt.record(`files.load(${name})`);
    const failure = this.failures.get(name);
    if (failure === 'corrupt') {
      this.unusable.add(name);
      throw new RecoveryError(`${name} is corrupt`);
    }
    if (failure === 'cannot be opened') throw new DiskError('EMFILE', name, 'too many open files');
    return { ...fuzzyData(0, 0), digest: null, lastTimeMs: Number(last) };
  }

  removeUnwrittenLogs(): void {
    this.attempt.record('files.removeUnwrittenLogs()');
    for (const name of this.unwritten) this.names.delete(name);
  }

  /** Each log contains only the transaction that it is named after. */
  replay(
    { name, zxid: first }: LogFileName,
    isLastLog: boolean,
    onTransaction: (txn: Transaction, path: string) => void,
  ): void {
    this.attempt.record(`files.replay(${name}, ${isLastLog}, …)`);
    if (this.failures.has(name)) throw new TxnLogError('checksum', name, 16, `${name} is corrupt`);
    this.read.push(isLastLog ? `${name} (as the last log)` : name);
    onTransaction(txn(first), name);
  }
}
