/**
 * Transactions and their encoding. A transaction is the result of validating a write request and resolving its effect.
 * Where a request means "increment the version", its transaction says "set the version to 7", so it has the same effect
 * whenever it is replicated or replayed. The same encoding is used between servers and in the transaction log:
 *
 *     TxnHeader · the record of its type (none for a bare closeSession) · TxnDigest (since 3.6, optional)
 *
 * @apache server.util.SerializeUtils
 */
import { Buffer } from 'node:buffer';
import { ArchiveError, BinaryInputArchive, BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { RecordType } from '#04-serialization/record-type.js';
import {
  CheckVersionTxn,
  CloseSessionTxn,
  CreateContainerTxn,
  CreateSessionTxn,
  CreateTTLTxn,
  CreateTxn,
  CreateTxnV0,
  DeleteTxn,
  ErrorTxn,
  MultiTxn,
  SetACLTxn,
  SetDataTxn,
  TxnDigest,
  TxnHeader,
} from '#05-jute/records/txn.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { readLongAt } from '#runtime/long-halves.js';

/** The body of a transaction. `type` is the opcode in its header. */
export type TxnBody =
  | { readonly type: typeof OpCode.createSession; readonly record: CreateSessionTxn }
  | { readonly type: typeof OpCode.closeSession; readonly record: CloseSessionTxn | null }
  | { readonly type: typeof OpCode.create | typeof OpCode.create2; readonly record: CreateTxn }
  | { readonly type: typeof OpCode.createContainer; readonly record: CreateContainerTxn }
  | { readonly type: typeof OpCode.createTTL; readonly record: CreateTTLTxn }
  | { readonly type: typeof OpCode.delete | typeof OpCode.deleteContainer; readonly record: DeleteTxn }
  | { readonly type: typeof OpCode.setData | typeof OpCode.reconfig; readonly record: SetDataTxn }
  | { readonly type: typeof OpCode.setACL; readonly record: SetACLTxn }
  | { readonly type: typeof OpCode.check; readonly record: CheckVersionTxn }
  | { readonly type: typeof OpCode.error; readonly record: ErrorTxn }
  | { readonly type: typeof OpCode.multi; readonly record: MultiSteps };

/**
 * The body of a multi. It is encoded as a MultiTxn, in which each step is a type and a buffer that holds its record.
 */
export interface MultiSteps {
  /** Never contains a nested multi. */
  readonly steps: readonly TxnBody[];
}

export interface Transaction {
  readonly header: TxnHeader;
  readonly body: TxnBody;
  readonly digest: TxnDigest | null;
}

/** The bytes are not a transaction that this version understands. */
export class TxnError extends Error {
  override readonly name = 'TxnError';
}

/** Writes a transaction in the format used for replication and in the log. */
export function writeTransaction(archive: BinaryOutputArchive, transaction: Transaction): void {
  TxnHeader.write(archive, transaction.header);
  writeTxnBody(archive, transaction.body);
  if (transaction.digest) TxnDigest.write(archive, transaction.digest);
}

/**
 * Serializes a transaction into its own buffer, which an ensemble can send, log and cache without encoding it again.
 */
export function encodeTransaction(transaction: Transaction): Buffer {
  scratch.reset();
  writeTransaction(scratch, transaction);
  const bytes = Buffer.from(scratch.bytes());
  if (scratch.capacityBytes > MAX_RETAINED_SCRATCH_BYTES) scratch.replaceMemory(INITIAL_SCRATCH_BYTES);
  return bytes;
}

const INITIAL_SCRATCH_BYTES = 0x1000;
const MAX_RETAINED_SCRATCH_BYTES = 0x10_0000;
const scratch = new BinaryOutputArchive(INITIAL_SCRATCH_BYTES);

/** @throws {TxnError | ArchiveError} */
export const decodeTransaction = (bytes: Buffer): Transaction =>
  readTransaction(new BinaryInputArchive(bytes, 0, bytes.length, bytes.length));

/**
 * Reads a transaction that extends to the end of the archive.
 * @throws {TxnError} if the type is unknown
 * @throws {ArchiveError} if the input is truncated
 */
export function readTransaction(archive: BinaryInputArchive): Transaction {
  const header = TxnHeader.read(archive);
  const body = readTxnBody(archive, header.type);
  const digest = archive.remainingBytes > 0 ? TxnDigest.read(archive) : null;
  return { header, body, digest };
}

/** Writes a body without its type, which is stored in the transaction header or the multi step. */
function writeTxnBody(archive: BinaryOutputArchive, body: TxnBody): void {
  if (body.type === OpCode.multi) writeSteps(archive, body.record);
  else if (body.record !== null) recordTypeOf(body.type).write(archive, body.record);
}

function writeSteps(archive: BinaryOutputArchive, { steps }: MultiSteps): void {
  archive.writeInt(steps.length);
  for (const step of steps) {
    archive.writeInt(step.type);
    const start = archive.position;
    // A placeholder for the buffer's length, patched below.
    archive.writeInt(0);
    writeTxnBody(archive, step);
    archive.patchInt(start, archive.position - start - 4);
  }
}

function readSteps(archive: BinaryInputArchive): MultiSteps {
  const { txns } = MultiTxn.read(archive);
  return { steps: (txns ?? []).map(({ type, data }) => readStep(type, data ?? Buffer.alloc(0))) };
}

function readStep(type: number, data: Buffer): TxnBody {
  if (type === OpCode.multi) throw new TxnError('a multi transaction contains a nested multi');
  // The size of the whole transaction is limited when it is read, so its elements need no separate limit.
  return readTxnBody(new BinaryInputArchive(data, 0, data.length, data.length), type);
}

function readTxnBody(archive: BinaryInputArchive, type: number): TxnBody {
  if (type === OpCode.closeSession && hasNoCloseSessionBody(archive)) return { type, record: null };
  if (type === OpCode.create) return { type, record: readCreateTxn(archive) };
  if (type === OpCode.multi) return { type, record: readSteps(archive) };
  return { type, record: recordTypeOf(type).read(archive) } as TxnBody;
}

/**
 * Before 3.6, and with `closeSessionTxn.enabled=false`, a closeSession has no record, so its header is followed by
 * nothing or by the digest. A digest starts with its version, 2, and is too short to be a list of two paths.
 */
function hasNoCloseSessionBody(archive: BinaryInputArchive): boolean {
  if (archive.remainingBytes !== TXN_DIGEST_BYTES) return archive.remainingBytes === 0;
  const start = archive.position;
  const first = archive.readInt();
  archive.position = start;
  return first >= 2;
}

const TXN_DIGEST_BYTES = 12;

/**
 * Creates in logs from before 3.4 lack parentCVersion. They are recognized by being too short for the current format.
 */
function readCreateTxn(archive: BinaryInputArchive): CreateTxn {
  const start = archive.position;
  try {
    return CreateTxn.read(archive);
  } catch (error) {
    if (!(error instanceof ArchiveError) || error.reason !== 'end-of-data') throw error;
    archive.position = start;
    return { ...CreateTxnV0.read(archive), parentCVersion: -1 };
  }
}

function recordTypeOf(type: number): RecordType<unknown> {
  const recordType = recordTypes.get(type);
  if (!recordType) throw new TxnError(`unknown transaction type ${type} (${opCodeName(type)})`);
  return recordType;
}

const recordTypes: ReadonlyMap<number, RecordType<unknown>> = new Map<number, RecordType<unknown>>([
  [OpCode.createSession, CreateSessionTxn],
  [OpCode.closeSession, CloseSessionTxn],
  [OpCode.create, CreateTxn],
  [OpCode.create2, CreateTxn],
  [OpCode.createContainer, CreateContainerTxn],
  [OpCode.createTTL, CreateTTLTxn],
  [OpCode.delete, DeleteTxn],
  [OpCode.deleteContainer, DeleteTxn],
  [OpCode.setData, SetDataTxn],
  [OpCode.reconfig, SetDataTxn],
  [OpCode.setACL, SetACLTxn],
  [OpCode.check, CheckVersionTxn],
  [OpCode.error, ErrorTxn],
]);

/** The header starts with the session id and the cxid. The zxid, the time and the type follow. */
const ZXID_OFFSET = 12;
const TIME_OFFSET = 20;
const TYPE_OFFSET = 28;

/** The zxid of an encoded transaction, read without decoding the rest; null if the header is cut short. */
export const peekTxnZxid = (bytes: Buffer): bigint | null =>
  bytes.length >= TIME_OFFSET ? readLongAt(bytes, ZXID_OFFSET) : null;

/** The wall-clock time of an encoded transaction, read without decoding the rest. */
export const peekTxnTimeMs = (bytes: Buffer): number =>
  bytes.readInt32BE(TIME_OFFSET) * 2 ** 32 + bytes.readUInt32BE(TIME_OFFSET + 4);

/** Whether an encoded transaction has a type, read without decoding the rest. */
export const hasTxnType = (bytes: Buffer, type: TxnBody['type']): boolean =>
  bytes.length >= TYPE_OFFSET + 4 && bytes.readInt32BE(TYPE_OFFSET) === type;

export const isReconfigTxn = (bytes: Buffer): boolean => hasTxnType(bytes, OpCode.reconfig);
