/**
 * The state that a node will have after a transaction that is prepared but not yet applied. It holds everything needed
 * to validate later requests and to compute the node's digest.
 *
 * @apache server.ZooKeeperServer.ChangeRecord
 */
import type { Buffer } from 'node:buffer';
import { type DataNode, newStat } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { ACL, StatPersisted } from '#05-jute/records/data.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';

/** A node's state after the transaction `zxid`. */
export interface ChangeRecord extends StatPersisted {
  readonly zxid: Zxid;
  readonly path: string;
  /** False if the transaction deletes the node. */
  exists: boolean;
  data: Buffer | null;
  childCount: number;
  acl: ACL[] | null;
  /** The node's contribution to the tree digest. 0 until the transaction is fully prepared. */
  digest: number;
  /**
   * The record that this one was derived from, or null for a new node. Cleared once the transaction is fully prepared.
   */
  previous: ChangeRecord | null;
  /**
   * False if a later record of the same transaction supersedes this one. Valid once the transaction is fully prepared.
   */
  isLast: boolean;
}

/** Creates the record for a node that the transaction `zxid` creates. */
export const newRecord = (
  zxid: Zxid,
  timeMs: number,
  path: string,
  data: Buffer | null,
  acl: ACL[] | null,
  ephemeralOwner: SessionId,
): ChangeRecord => createRecord(zxid, path, data, newStat(zxid, timeMs, ephemeralOwner), 0, acl, null);

/** Copies a record for the next transaction that touches the node. The caller then modifies the copy. */
export const nextRecord = (record: Readonly<ChangeRecord>, zxid: Zxid): ChangeRecord =>
  createRecord(zxid, record.path, record.data, record, record.childCount, record.acl, record);

/** Creates a record from the node's current state, for a node without outstanding changes. */
export function recordFromTree(tree: DataTree, node: DataNode): Readonly<ChangeRecord> {
  const record = createRecord(
    tree.lastProcessedZxid,
    node.path,
    node.data,
    node,
    node.childCount,
    tree.acl(node),
    null,
  );
  if (tree.digest !== null) record.digest = tree.digest.of(node);
  return record;
}

/** Lists the fields explicitly because this runs for every write, and an object spread is several times slower. */
function createRecord(
  zxid: Zxid,
  path: string,
  data: Buffer | null,
  stat: Readonly<StatPersisted>,
  childCount: number,
  acl: ACL[] | null,
  previous: ChangeRecord | null,
): ChangeRecord {
  return {
    zxid,
    path,
    exists: true,
    data,
    czxid: stat.czxid,
    mzxid: stat.mzxid,
    ctime: stat.ctime,
    mtime: stat.mtime,
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: stat.ephemeralOwner,
    pzxid: stat.pzxid,
    childCount,
    acl,
    digest: 0,
    previous,
    isLast: true,
  };
}
