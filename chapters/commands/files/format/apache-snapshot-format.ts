/**
 * Formats a snapshot like Apache's SnapshotFormatter, for scripts that parse that output. Control characters in paths
 * are escaped.
 *
 * @apache server.SnapshotFormatter
 */
import type { Buffer } from 'node:buffer';
import type { StatPersisted } from '#05-jute/records/data.js';
import { NO_ZXID, type SessionId, type Zxid } from '#06-network-protocol/ids.js';
import { formatHex } from '#20-data-files/dump/format-record.js';
import { parseSnapshotName } from '#20-data-files/file-names.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';
import { printable } from '#runtime/printable.js';

export interface ApacheSnapshotOptions {
  /** Whether to print node data in base64 instead of its length. */
  readonly withData: boolean;
  /** Formats a time in milliseconds since the Unix epoch. */
  readonly formatTime: (ms: number) => string;
}

/**
 * @param open called twice, because the first line of output contains the node count
 * @param print called with each piece of output, in order
 * @throws {SnapshotError}
 */
export function printApacheSnapshot(
  open: <T>(use: (source: ByteSource) => T) => T,
  options: ApacheSnapshotOptions,
  print: (line: string) => void,
): void {
  // Apache counts the root twice, as "" and as "/".
  print(`ZNode Details (count=${open(countNodes) + 1}):`);
  open((source) => printNodesAndSessions(source, options, print));
}

function countNodes(source: ByteSource): number {
  let count = 0;
  const node = (): void => void count++;
  readSnapshot(source, { session() {}, acl() {}, node }, { maxElementBytes: MAX_STORED_BYTES });
  return count;
}

function printNodesAndSessions(
  source: ByteSource,
  { withData, formatTime }: ApacheSnapshotOptions,
  print: (line: string) => void,
): void {
  const sessions = new Map<SessionId, { readonly timeoutMs: number; ephemerals: number }>();
  let last: Zxid = parseSnapshotName(source.path.slice(source.path.lastIndexOf('/') + 1))?.zxid ?? NO_ZXID;
  readSnapshot(
    source,
    {
      session: (id, timeoutMs) => sessions.set(id, { timeoutMs, ephemerals: 0 }),
      acl() {},
      node(path, data, _aclId, stat) {
        print(`----\n${printable(path)}\n${formatStat(stat, formatTime)}\n  ${formatData(data, withData)}`);
        const session = sessions.get(stat.ephemeralOwner);
        if (session !== undefined) session.ephemerals++;
        for (const id of [stat.mzxid, stat.pzxid]) if (id > last) last = id;
      },
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
  print('----\nSession Details (sid, timeout, ephemeralCount):');
  for (const [id, { timeoutMs, ephemerals }] of sessions) print(`${paddedHex(id)}, ${timeoutMs}, ${ephemerals}`);
  print(`----\nLast zxid: ${formatHex(last)}`);
}

function formatStat(stat: StatPersisted, formatTime: (ms: number) => string): string {
  const fields = {
    cZxid: paddedHex(stat.czxid),
    ctime: formatTime(stat.ctime),
    mZxid: paddedHex(stat.mzxid),
    mtime: formatTime(stat.mtime),
    pZxid: paddedHex(stat.pzxid),
    cversion: stat.cversion,
    dataVersion: stat.version,
    aclVersion: stat.aversion,
    ephemeralOwner: paddedHex(stat.ephemeralOwner),
  };
  return Object.entries(fields)
    .map(([name, value]) => `  ${name} = ${value}`)
    .join('\n');
}

const formatData = (data: Buffer | null, withData: boolean): string =>
  withData ? `data = ${data?.toString('base64') ?? ''}` : `dataLength = ${data?.length ?? 0}`;

/** Pads to 16 characters, including the `0x`. */
const paddedHex = (value: bigint): string => `0x${formatHex(value).slice(2).padStart(14, '0')}`;
