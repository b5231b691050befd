/** Logs and snapshots as JSON, an object a line, for other programs. Numbers of 64 bits are texts in hexadecimal, data are base64. */
import { Buffer } from 'node:buffer';
import { opCodeName } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/txn.js';
import { hexText, isoTime } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { unreadableTransaction } from '#20-data-files/txn-log-error.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';

/** @throws {TxnLogError} after the lines before the damage */
export function* logAsJson(source: ByteSource): Generator<string, void, undefined> {
  for (const { transaction, startBytes } of readTxnLog(source, { maxEntryBytes: MAX_STORED_BYTES })) {
    const { header, body, digest } = transaction;
    const { zxid, time, clientId: session, cxid } = header;
    const about = { offset: startBytes, zxid, time: isoTime(time), session, cxid };
    yield asJson({ ...about, ...stepsOf(body, source.path, startBytes), digest: digest?.treeDigest ?? null });
  }
}

function stepsOf(body: TxnBody, path: string, startBytes: number): object {
  try {
    return asObject(body);
  } catch (error) {
    throw unreadableTransaction(error, path, startBytes);
  }
}

function asObject({ type, record }: TxnBody): object {
  const steps = record !== null && 'steps' in record ? { steps: record.steps.map(asObject) } : record;
  return { type: opCodeName(type), ...steps };
}

/**
 * @param print gets one line after the other
 * @throws {SnapshotError} after the lines before the damage
 */
export function snapshotAsJson(source: ByteSource, print: (line: string) => void): void {
  const sections = readSnapshot(
    source,
    {
      session: (session, timeoutMs) => print(asJson({ session, timeoutMs })),
      acl: (aclId, acl) => print(asJson({ aclId, acl })),
      node: (path, data, aclId, stat) => print(asJson({ path, data, aclId, ...stat })),
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
  print(asJson(sections));
}

const asJson = (value: object): string => JSON.stringify(plain(value));

/** JSON knows no numbers of 64 bits, and would make an object of a buffer. */
function plain(value: unknown): unknown {
  if (typeof value === 'bigint') return hexText(value);
  if (Buffer.isBuffer(value)) return value.toString('base64');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, plain(field)]));
}
