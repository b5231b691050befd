/**
 * Applies a transaction to the data tree. The same function handles a request that has just been made durable, log
 * replay at startup, and transactions received from the leader.
 *
 * @apache server.DataTree#processTxn
 */
import type { Buffer } from 'node:buffer';
import { newStat } from '#01-data-model/data-node.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import { CONTAINER_OWNER, ttlOwner } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { ACL, Stat } from '#05-jute/records/data.js';
import type { TxnHeader } from '#05-jute/records/txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { TxnBody } from '#06-network-protocol/transactions/txn.js';

/** The outcome of a transaction, from which the reply is built. */
export interface TxnResult {
  /** The opcode of the operation, or `error`. */
  readonly type: TxnBody['type'];
  readonly error: ErrorCode;
  readonly path: string;
  /** The stat of the created or modified node, immediately after the change. */
  readonly stat: Stat | null;
  /** For a multi: one result per step. */
  readonly steps: readonly TxnResult[];
  /** For a reconfig: the new data of the config node. */
  readonly data?: Buffer | null;
}

/** The transaction types that modify no node. A multi does so only through its steps. */
type ChangesNoNode = (typeof OpCode)['createSession' | 'check' | 'error' | 'multi'];

const NO_STEPS: readonly TxnResult[] = [];

export function applyTxn(tree: DataTree, header: TxnHeader, body: TxnBody): TxnResult {
  const result =
    body.type === OpCode.multi ? applyMulti(tree, header, body.record.steps) : applyOne(tree, header, body);
  // Advance the zxid last: a snapshot is named after it, and must fully contain every transaction up to that zxid.
  if (header.zxid > tree.lastProcessedZxid) tree.lastProcessedZxid = header.zxid;
  tree.digest?.onTxnApplied(header.zxid);
  return result;
}

function applyOne(tree: DataTree, header: TxnHeader, body: TxnBody): TxnResult {
  if (tree.observers.size > 0) notifyBeforeChanges(tree, header, body);
  try {
    return applyStep(tree, header, body);
  } catch (error) {
    // Expected only when the log is replayed over a fuzzy snapshot that already contains some of its transactions.
    if (!(error instanceof KeeperException)) throw error;
    return { type: body.type, error: error.code, path: '', stat: null, steps: NO_STEPS };
  } finally {
    if (tree.digest !== null) markChanged(tree, body);
  }
}

/** Notifies the tree's observers of every existing node that a step will modify or delete. */
function notifyBeforeChanges(tree: DataTree, header: TxnHeader, body: TxnBody): void {
  const notifyWithParent = (path: string): void => {
    tree.notifyBeforeChange(path);
    tree.notifyBeforeChange(parentPath(path));
  };
  switch (body.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
    case OpCode.delete:
    case OpCode.deleteContainer:
      notifyWithParent(body.record.path ?? '');
      return;
    case OpCode.setData:
    case OpCode.reconfig:
    case OpCode.setACL:
      tree.notifyBeforeChange(body.record.path ?? '');
      return;
    case OpCode.closeSession:
      for (const path of body.record?.paths2Delete ?? []) notifyWithParent(path ?? '');
      for (const path of tree.ephemerals(header.clientId)) {
        notifyWithParent(path);
        if (!body.record?.paths2Delete) tree.notifyBeforeUnlistedDelete(path);
      }
      return;
    default:
      body.type satisfies ChangesNoNode;
  }
}

/**
 * Marks the nodes whose stat or data changed as dirty in the digest. Even a failed step may have updated the parent.
 */
function markChanged(tree: DataTree, body: TxnBody): void {
  switch (body.type) {
    case OpCode.create:
    case OpCode.create2:
    case OpCode.createContainer:
    case OpCode.createTTL:
    case OpCode.delete:
    case OpCode.deleteContainer:
      tree.markChanged(parentPath(body.record.path ?? ''));
      return;
    case OpCode.setData:
    case OpCode.reconfig:
    case OpCode.setACL:
      tree.markChanged(body.record.path ?? '');
      return;
    case OpCode.closeSession:
      // Only `applyStep` knows which nodes it deleted, so it marks their parents.
      return;
    default:
      body.type satisfies ChangesNoNode;
  }
}

function applyStep(tree: DataTree, header: TxnHeader, body: TxnBody): TxnResult {
  const { zxid, time } = header;
  switch (body.type) {
    case OpCode.create:
    case OpCode.create2: {
      const { path, data, acl, ephemeral, parentCVersion } = body.record;
      return create(tree, header, body.type, path, data, acl, ephemeral ? header.clientId : NO_SESSION, parentCVersion);
    }
    case OpCode.createContainer: {
      const { path, data, acl, parentCVersion } = body.record;
      return create(tree, header, body.type, path, data, acl, CONTAINER_OWNER, parentCVersion);
    }
    case OpCode.createTTL: {
      const { path, data, acl, ttl, parentCVersion } = body.record;
      return create(tree, header, body.type, path, data, acl, ttlOwner(ttl), parentCVersion);
    }
    case OpCode.delete:
    case OpCode.deleteContainer: {
      const path = body.record.path ?? '';
      tree.deleteNode(path, zxid);
      return okResult(body.type, path);
    }
    case OpCode.setData:
    case OpCode.reconfig: {
      const path = body.record.path ?? '';
      const node = tree.setData(path, body.record.data, body.record.version, zxid, time);
      const result = okResult(body.type, path, tree.stat(node));
      return body.type === OpCode.reconfig ? { ...result, data: node.data } : result;
    }
    case OpCode.setACL: {
      const path = body.record.path ?? '';
      const node = tree.setAcl(path, body.record.acl, body.record.version);
      return okResult(body.type, path, tree.stat(node));
    }
    case OpCode.closeSession: {
      const paths = (body.record?.paths2Delete as string[] | null | undefined) ?? null;
      const deletedPaths = [...(paths ?? []), ...tree.ephemerals(header.clientId)];
      tree.killSession(header.clientId, paths, zxid);
      for (const path of deletedPaths) tree.markChanged(parentPath(path));
      return okResult(body.type, '');
    }
    case OpCode.error:
      return { type: body.type, error: body.record.err as ErrorCode, path: '', stat: null, steps: NO_STEPS };
    case OpCode.check:
      return okResult(body.type, body.record.path ?? '');
    case OpCode.createSession:
      return okResult(body.type, '');
    case OpCode.multi:
      throw new Error('a multi cannot contain another multi');
    default:
      return body satisfies never;
  }
}

/** Applies a multi atomically: if any step is an error, no step takes effect and each one reports an error code. */
function applyMulti(tree: DataTree, header: TxnHeader, bodies: readonly TxnBody[]): TxnResult {
  const failedIndex = bodies.findIndex(({ type }) => type === OpCode.error);
  const steps = bodies.map((body, i) => {
    if (failedIndex === -1 || body.type === OpCode.error) return applyOne(tree, header, body);
    const error = i < failedIndex ? ErrorCode.OK : ErrorCode.RuntimeInconsistency;
    return { type: OpCode.error, error, path: '', stat: null, steps: NO_STEPS };
  });
  const firstError = steps.find((step) => step.error !== ErrorCode.OK)?.error ?? ErrorCode.OK;
  return { type: OpCode.multi, error: firstError, path: '', stat: null, steps };
}

function create(
  tree: DataTree,
  header: TxnHeader,
  type: TxnBody['type'],
  pathOrNull: string | null,
  data: Buffer | null,
  acl: ACL[] | null,
  owner: SessionId,
  parentCVersion: number,
): TxnResult {
  const path = pathOrNull ?? '';
  const node = tree.createNode(path, data, acl, newStat(header.zxid, header.time, owner), parentCVersion);
  // The reply to a plain create contains only the path.
  return okResult(type, path, type === OpCode.create ? null : tree.stat(node));
}

const okResult = (type: TxnBody['type'], path: string, stat: Stat | null = null): TxnResult => ({
  type,
  error: ErrorCode.OK,
  path,
  stat,
  steps: NO_STEPS,
});
