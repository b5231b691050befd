/**
 * Formats a transaction log as text, one line per transaction.
 *
 * @apache server.persistence.TxnLogToolkit
 */
import { OpCode, opCodeName } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { formatHex, formatRecord } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { toUnreadableTxnError } from '#20-data-files/io/txn-log-error.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog, type TxnLogEnd, type TxnLogEntry } from '#20-data-files/txn-log-reader.js';

/**
 * @param formatTime formats a time in milliseconds since the Unix epoch
 * @throws {TxnLogError} if the log is corrupt, after yielding the lines that precede the corruption
 */
export function* dumpLog(source: ByteSource, formatTime: (ms: number) => string): Generator<string, void, undefined> {
  const log = readTxnLog(source, { maxEntryBytes: MAX_STORED_BYTES });
  let count = 0;
  for (const entry of log) {
    count++;
    yield formatEntry(source.path, entry, formatTime);
  }
  yield formatEnd(count, log.end);
}

function formatEntry(
  path: string,
  { transaction, startBytes }: TxnLogEntry,
  formatTime: (ms: number) => string,
): string {
  const { header, body, digest } = transaction;
  const columns = [
    `@${startBytes}`,
    formatHex(header.zxid),
    formatTime(header.time),
    `session ${formatHex(header.clientId)}`,
    `cxid ${header.cxid}`,
    formatBodyOrThrow(body, path, startBytes),
  ];
  if (digest) columns.push(`digest ${digest.version}:${formatHex(digest.treeDigest)}`);
  return columns.join('  ');
}

function formatBodyOrThrow(body: TxnBody, path: string, startBytes: number): string {
  try {
    return formatBody(body);
  } catch (error) {
    throw toUnreadableTxnError(error, path, startBytes);
  }
}

function formatBody(body: TxnBody): string {
  const name = opCodeName(body.type);
  if (body.record === null) return name;
  if (body.type !== OpCode.multi) return `${name} ${formatRecord(body.record)}`;
  const steps = body.record.steps.map(formatBody);
  return `${name} { ${steps.join(' | ')} }`;
}

function formatEnd(count: number, end: TxnLogEnd): string {
  const transactions = count === 1 ? '1 transaction' : `${count} transactions`;
  const leftover = end.needsTruncation ? ', followed by the remains of a torn write' : '';
  return `${transactions}; the log ends at offset ${end.endBytes} (${end.reason})${leftover}`;
}
