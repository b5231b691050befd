/**
 * Generates a data directory like that of a killed server: a snapshot of a large tree, and a log of later transactions.
 * It is written with our server's storage code, and Apache's server can read it too.
 */
import { Buffer } from 'node:buffer';
import { join } from 'node:path';
import { applyTxn } from '#01-data-model/apply-txn.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { DIGEST_VERSION } from '#01-data-model/digest/tree-digest.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';
import { OPEN_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { VERSION_DIR } from '#20-data-files/file-names.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { TxnLog } from '#32-storage/txn-log.js';
import { absolutePath, RealDisk } from '#runtime/node/real-disk.node.js';

export interface SampleDataOptions {
  /** The number of nodes in the snapshot, not counting their parents. */
  readonly nodes: number;
  /** The number of transactions in the log: a rotation of setData, create and delete. */
  readonly loggedTxns: number;
}

const PARENT = '/payout';
const NODES_PER_PARENT = 1000;
const DATA_BYTES = 100;
const START_MS = 1_700_000_000_000;
const SESSION = sessionId(0x1_0000_0000_0001n);
/** Transactions per fsync. */
const BATCH_SIZE = 1000;

/** Returns the parent path of a node. Each parent has `NODES_PER_PARENT` children. */
const groupOf = (number: number): string =>
  `${PARENT}/day-${String(Math.floor(number / NODES_PER_PARENT)).padStart(4, '0')}`;
export const nodePath = (number: number): string => `${groupOf(number)}/payment-${String(number).padStart(7, '0')}`;

/** @param dataDir the target directory; existing data files with the same names are overwritten */
export async function writeSampleDataDir(dataDir: string, { nodes, loggedTxns }: SampleDataOptions): Promise<void> {
  const disk = new RealDisk();
  const dir = absolutePath(join(dataDir, VERSION_DIR));
  disk.makeDirectories(dir);
  const tree = DataTree.fresh({ extendedTypes: false });
  apply(tree, create(PARENT));
  for (let i = 0; i < nodes; i++) {
    if (i % NODES_PER_PARENT === 0) apply(tree, create(groupOf(i)));
    apply(tree, create(nodePath(i)));
  }
  await takeSnapshot(disk, dir, tree, new Map([[SESSION, 30_000]]), { lastZxid: true });
  const log = new TxnLog(disk, dir, { forceSync: true, preAllocSizeBytes: 0x400_0000 });
  for (let i = 0; i < loggedTxns; i++) {
    log.append(apply(tree, mutationAt(i, nodes)));
    if (i % BATCH_SIZE === BATCH_SIZE - 1) await log.commit();
  }
  await log.commit();
  log.close();
}

function apply(tree: DataTree, body: TxnBody): Parameters<TxnLog['append']>[0] {
  const id = zxid(tree.lastProcessedZxid + 1n);
  const header = { clientId: SESSION, cxid: Number(id), zxid: id, time: START_MS + Number(id), type: body.type };
  applyTxn(tree, header, body);
  return { header, body, digest: { version: DIGEST_VERSION, treeDigest: tree.digest?.value ?? 0n } };
}

const dataOf = (text: string): Buffer => Buffer.alloc(DATA_BYTES, text);

const create = (path: string): TxnBody => ({
  type: OpCode.create,
  record: { path, data: dataOf(path), acl: [...OPEN_ACL_UNSAFE], ephemeral: false, parentCVersion: -1 },
});

/** The prime stride spreads the mutations over the whole tree. */
function mutationAt(i: number, nodes: number): TxnBody {
  const path = nodePath((i * 7919) % nodes);
  if (i % 4 === 1) return create(`${path}-retry`);
  if (i % 4 === 3) return { type: OpCode.delete, record: { path } };
  return { type: OpCode.setData, record: { path, data: dataOf(`${i}`), version: 1 } };
}
