/**
 * Formats a snapshot as text, one line per session, ACL and node.
 *
 * @apache server.SnapshotFormatter
 */

import { formatHex, formatQuoted, formatRecord, formatSize } from '#20-data-files/dump/format-record.js';
import type { ByteSource } from '#20-data-files/io/byte-source.js';
import { readSnapshot, type SnapshotSections } from '#20-data-files/snapshot-reader.js';
import { MAX_STORED_BYTES } from '#20-data-files/txn-log-format.js';

/**
 * @param source the decompressed file
 * @param print called once per line
 * @throws {SnapshotError} if the snapshot is corrupt, after printing the lines that precede the corruption
 */
export function dumpSnapshot(source: ByteSource, print: (line: string) => void): void {
  let nodes = 0;
  let dataBytes = 0;
  const sections = readSnapshot(
    source,
    {
      session: (id, timeoutMs) => print(`session ${formatHex(id)}  timeout ${timeoutMs} ms`),
      acl: (aclId, acl) => print(`acl ${aclId}  ${acl.map(formatRecord).join('; ')}`),
      node(path, data, aclId, stat) {
        nodes++;
        dataBytes += data?.length ?? 0;
        print(`${formatQuoted(path)}  ${formatSize(data)}  acl ${aclId}  ${formatRecord(stat)}`);
      },
    },
    { maxElementBytes: MAX_STORED_BYTES },
  );
  print(`${nodes === 1 ? '1 node' : `${nodes} nodes`} with ${dataBytes} bytes of data${formatSections(sections)}`);
}

function formatSections({ digest, lastProcessedZxid }: SnapshotSections): string {
  const parts: string[] = [];
  if (digest) parts.push(`; digest ${digest.version}:${formatHex(digest.digest)} at ${formatHex(digest.zxid)}`);
  if (lastProcessedZxid !== null) parts.push(`; last zxid ${formatHex(lastProcessedZxid)}`);
  return parts.join('');
}
