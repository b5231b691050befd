/** What a server has on its disk and in its tree, in a few words: beside others one sees who is behind. */
import { Buffer } from 'node:buffer';
import type { DataTree } from '#01-data-model/data-tree.js';
import { dataText } from '#06-network-protocol/decoder/packet-summary.js';
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import { parseLogName, parseSnapshotName } from '#20-data-files/file-names.js';
import { bufferSource } from '#20-data-files/io/byte-source.js';
import { readTxnLog } from '#20-data-files/txn-log-reader.js';
import { txnText } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { shownNodes } from '#simulator/cluster/server/data-views.js';
import { withShortNames } from '#simulator/player/short-names.js';
import type { SimulatedDisk } from '#simulator/world/disk/simulated-disk.js';

/** Up to where its logs and snapshots go: `0x100000003 setData /payout`, or `a snapshot up to 0x200000001`. */
export function lastOnDisk(disk: SimulatedDisk, directory: string): string {
  let last: { readonly zxid: Zxid; readonly text: string } = { zxid: 0n as Zxid, text: 'nothing' };
  for (const name of disk.names.list(directory)) {
    const path = `${directory}/${name}`;
    const snapshot = parseSnapshotName(name);
    if (snapshot && snapshot.zxid > last.zxid) {
      last = { zxid: snapshot.zxid, text: `a snapshot up to 0x${hex(snapshot.zxid)}` };
    }
    const bytes = parseLogName(name) && disk.currentBytes(path);
    const txn = bytes && [...readTxnLog(bufferSource(path, bytes))].at(-1)?.transaction;
    if (txn && txn.header.zxid >= last.zxid) {
      last = { zxid: txn.header.zxid, text: `0x${hex(txn.header.zxid)} ${txnText(txn.body)}` };
    }
  }
  return withShortNames(last.text);
}

/** Its nodes, without ZooKeeper's own: `/payout batch=7`. What is no text is shown in hex. */
export function nodesOf(tree: DataTree): string[] {
  return shownNodes(tree)
    .filter(({ path }) => path !== '/' && !path.startsWith('/zookeeper'))
    .map(({ path, data }) => withShortNames(`${path} ${data ? plainText(data) : ''}`.trimEnd()));
}

function plainText(data: Uint8Array): string {
  const text = dataText(Buffer.from(data));
  return text.startsWith('"') ? new TextDecoder().decode(data) : text;
}
