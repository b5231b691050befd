/** Short summaries of a server's disk and tree, which show at a glance which replica is behind. */
import { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import { formatData } from '#06-network-protocol/decoder/packet-summary.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { formatTxnSummary } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { toNodeViews } from '#simulator/cluster/server/data-views.js';
import { abbreviateProtectedNames } from '#simulator/player/short-names.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';

/** The last zxid in the logs and snapshots: `0x100000003 setData /payout`, or `a snapshot up to 0x200000001`. */
export function formatLastOnDisk(disk: SimulatedDisk, directory: string): string {
  let last: { readonly zxid: Zxid; readonly text: string } = { zxid: 0n as Zxid, text: 'nothing' };
  for (const name of disk.namespace.list(directory)) {
    const path = `${directory}/${name}`;
    const snapshot = parseSnapshotName(name);
    if (snapshot && snapshot.zxid > last.zxid) {
      last = { zxid: snapshot.zxid, text: `a snapshot up to 0x${hex(snapshot.zxid)}` };
    }
    const bytes = parseLogName(name) && disk.currentBytes(path);
    const txn = bytes && [...readTxnLog(bufferSource(path, bytes))].at(-1)?.transaction;
    if (txn && txn.header.zxid >= last.zxid) {
      last = { zxid: txn.header.zxid, text: `0x${hex(txn.header.zxid)} ${formatTxnSummary(txn.body)}` };
    }
  }
  return abbreviateProtectedNames(last.text);
}

/** The nodes, except the root and `/zookeeper`: `/payout batch=7`. Binary data is shown in hex. */
export function formatNodes(tree: DataTree): string[] {
  return toNodeViews(tree)
    .filter(({ path }) => path !== '/' && !path.startsWith('/zookeeper'))
    .map(({ path, data }) => abbreviateProtectedNames(`${path} ${data ? formatPlainData(data) : ''}`.trimEnd()));
}

function formatPlainData(data: Uint8Array): string {
  const text = formatData(Buffer.from(data));
  return text.startsWith('"') ? new TextDecoder().decode(data) : text;
}
