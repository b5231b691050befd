/** Formats logs and snapshots as JSON Lines. 64-bit integers become hexadecimal strings, and data becomes base64. */
import { Buffer } from 'node:buffer';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { formatHex, formatIsoTime } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { toUnreadableTxnError } from '#20-data-files/io/txn-log-error.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';

/** @throws {TxnLogError} if the log is corrupt, after yielding the lines that precede the corruption */
export function* logJsonLines(source: ByteSource): Generator<string, void, undefined> {
  for (const { transaction, startBytes } of readTxnLog(source, { maxEntryBytes: MAX_STORED_BYTES })) {
    const { header, body, digest } = transaction;
    const { zxid, time, clientId: session, cxid } = header;
    const metadata = { offset: startBytes, zxid, time: formatIsoTime(time), session, cxid };
    yield toJson({
      ...metadata,
      ...bodyToObjectOrThrow(body, source.path, startBytes),
      digest: digest?.treeDigest ?? null,
    });
  }
}

function bodyToObjectOrThrow(body: TxnBody, path: string, startBytes: number): object {
  try {
    return bodyToObject(body);
  } catch (error) {
    throw toUnreadableTxnError(error, path, startBytes);
  }
}

function bodyToObject({ type, record }: TxnBody): object {
  const steps = record !== null && 'steps' in record ? { steps: record.steps.map(bodyToObject) } : record;
  return { type: opCodeName(type), ...steps };
}

/**
 * @param print called once per line
 * @throws {SnapshotError} if the snapshot is corrupt, after printing the lines that precede the corruption
 */
export function printSnapshotJson(source: ByteSource, print: (line: string) => void): void {
  const sections = readSnapshot(
    source,
    {
      session: (session, timeoutMs) => print(toJson({ session, timeoutMs })),
      acl: (aclId, acl) => print(toJson({ aclId, acl })),
      node: (path, data, aclId, stat) => print(toJson({ path, data, aclId, ...stat })),
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
  print(toJson(sections));
}

const toJson = (value: object): string => JSON.stringify(toJsonValue(value));

/** JSON has no 64-bit integers, and `JSON.stringify` would turn a buffer into an object. */
function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return formatHex(value);
  if (Buffer.isBuffer(value)) return value.toString('base64');
  if (Array.isArray(value)) return value.map(toJsonValue);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, toJsonValue(field)]));
}
