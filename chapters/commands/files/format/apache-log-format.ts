/**
 * Formats a transaction log like Apache's TxnLogToolkit, for scripts that parse that output. There are two differences:
 * control characters in paths and data are escaped, and the operations of a multi are printed as text instead of raw
 * bytes.
 *
 * @apache server.persistence.TxnLogToolkit, server.TraceFormatter
 */
import type { Buffer } from 'node:buffer';
import type { ACL } from '#05-jute/records/data.js';
import { FileHeader } from '#05-jute/records/persistence.js';
import { hex } from '#06-network-protocol/ids.js';
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type TxnBody } from '#06-network-protocol/transactions/txn.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { SourceInputArchive } from '#20-data-files/io/source-input-archive.js';
import { toUnreadableTxnError } from '#20-data-files/io/txn-log-error.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { describeUnreadTail, type RawLogEntry, readRawEntries } from '#commands/files/repair/raw-log-entries.js';
import { printable } from '#runtime/printable.js';

/**
 * @param formatTime formats a time in milliseconds since the Unix epoch
 * @returns a generator whose return value describes any problem at the end of the log, or is null
 * @throws {TxnLogError} if the source is not a log, or contains a transaction that this version cannot read
 */
export function* apacheLogLines(
  source: ByteSource,
  formatTime: (ms: number) => string,
): Generator<string, string | null, undefined> {
  // Called only to validate the file header.
  readTxnLog(source);
  const { dbid, version } = FileHeader.read(new SourceInputArchive(source));
  yield `ZooKeeper Transactional Log File with dbid ${dbid} txnlog format version ${version}`;
  let count = 0;
  let last: Pick<RawLogEntry, 'endBytes' | 'zxid'> | null = null;
  for (const entry of readRawEntries(source)) {
    const line = formatEntry(source, entry, formatTime);
    if (!entry.hasValidChecksum) yield `CRC ERROR - ${line}`;
    yield line;
    count++;
    last = { endBytes: entry.endBytes, zxid: entry.zxid };
  }
  yield `EOF reached after ${count} txns.`;
  return describeUnreadTail(source, last);
}

function formatEntry(
  { path }: ByteSource,
  { body, startBytes }: RawLogEntry,
  formatTime: (ms: number) => string,
): string {
  try {
    const { header, body: txn } = decodeTransaction(body);
    const ids = `session 0x${hex(header.clientId)} cxid 0x${hex(BigInt(header.cxid))} zxid 0x${hex(header.zxid)}`;
    return `${formatTime(header.time)} ${ids} ${opCodeName(txn.type)} ${formatTxn(txn)}`;
  } catch (error) {
    throw toUnreadableTxnError(error, path, startBytes);
  }
}

function formatTxn(txn: TxnBody): string {
  const { type, record } = txn;
  if (record === null) return '';
  switch (type) {
    case OpCode.create:
    case OpCode.create2:
      return `${formatNode(record)},${formatAcl(record.acl)},${record.ephemeral},${record.parentCVersion}`;
    case OpCode.createContainer:
      return `${formatNode(record)},${formatAcl(record.acl)},${record.parentCVersion}`;
    case OpCode.createTTL:
      return `${formatNode(record)},${formatAcl(record.acl)},${record.parentCVersion},${record.ttl}`;
    case OpCode.setData:
    case OpCode.reconfig:
      return `${formatNode(record)},${record.version}`;
    case OpCode.setACL:
      return `${csvString(record.path)},${csvVector(record.acl, (acl) => `s{${csvAcl(acl)}}`)},${record.version}`;
    case OpCode.closeSession:
      return csvVector(record.paths2Delete, csvString);
    case OpCode.multi:
      return record.steps.map((step) => `${opCodeName(step.type)}:${formatTxn(step)}`).join(';');
    case OpCode.check:
      return `${csvString(record.path)},${record.version}`;
    case OpCode.delete:
    case OpCode.deleteContainer:
      return csvString(record.path);
    case OpCode.createSession:
      return `${record.timeOut}`;
    case OpCode.error:
      return `${record.err}`;
    default:
      return type satisfies never;
  }
}

const formatNode = ({ path, data }: { readonly path: string | null; readonly data: Buffer | null }): string =>
  printable(`${path},${data ?? ''}`);

/** Java's `toString` ends every record with a newline, even a nested one. */
const formatAcl = (acl: readonly ACL[] | null): string =>
  acl === null ? 'null' : `[${acl.map((entry) => `${csvAcl(entry)}\n`).join(', ')}]`;

// ------------------------------------------------------------------------------ Jute's CSV serialization

const csvAcl = ({ perms, id }: ACL): string => `${perms},s{${csvString(id.scheme)},${csvString(id.id)}}`;

const csvVector = <T>(values: readonly T[] | null, format: (value: T) => string): string =>
  `v{${(values ?? []).map(format).join(',')}}`;

const CSV_ESCAPES: Readonly<Record<string, string>> = {
  '\0': '%00',
  '\n': '%0A',
  '\r': '%0D',
  ',': '%2C',
  '}': '%7D',
  '%': '%25',
};

const csvString = (text: string | null): string =>
  text === null ? '' : printable(`'${text.replace(/[\0\n\r,}%]/g, (character) => CSV_ESCAPES[character] ?? '')}`);
