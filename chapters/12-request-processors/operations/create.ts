/** The four create operations: create, create2 (which also returns the stat), createContainer and createTTL. */
import type { TxnResult } from '#01-data-model/apply-txn.js';
import { CONTAINER_OWNER, MAX_TTL_MS, ttlOwner } from '#01-data-model/znode/ephemeral-owner.js';
import { parentPath } from '#01-data-model/znode/node-path.js';
import type { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { Create2Response, type CreateRequest, CreateResponse, CreateTTLRequest } from '#05-jute/records/proto.js';
import type { CreateTxn } from '#05-jute/records/txn.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { NO_SESSION, type SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import {
  type CreateMode,
  isCreateMode,
  isEphemeral,
  isSequential,
  isTtl,
} from '#06-network-protocol/znode/create-mode.js';
import { readCreateRequest } from '#06-network-protocol/znode/create-request.js';
import { newRecord } from '#12-request-processors/change-record.js';
import type { TxnContext, WriteOperation } from '#12-request-processors/operations/operation.js';
import { requirePath, requireValidPath } from '#12-request-processors/operations/request-path.js';

export const create: WriteOperation<CreateRequest> = {
  kind: 'write',
  opcode: OpCode.create,
  decode: readCreateRequest,
  prepare: (context, request) => ({ type: OpCode.create, record: prepareRegularCreate(context, request) }),
  writeReply: (result, reply) => CreateResponse.write(reply, result),
};

export const create2: WriteOperation<CreateRequest> = {
  kind: 'write',
  opcode: OpCode.create2,
  decode: readCreateRequest,
  prepare: (context, request) => ({ type: OpCode.create2, record: prepareRegularCreate(context, request) }),
  writeReply: writeCreate2Response,
};

/**
 * Creates a node that the server deletes after its last child is deleted. The opcode alone makes it a container; the
 * flags determine only whether it is sequential.
 */
export const createContainer: WriteOperation<CreateRequest> = {
  kind: 'write',
  opcode: OpCode.createContainer,
  decode: readCreateRequest,
  prepare(context, request) {
    rejectTtlMode(context, modeOf(request.flags));
    return { type: OpCode.createContainer, record: prepareCreate(context, request, CONTAINER_OWNER) };
  },
  writeReply: writeCreate2Response,
};

/** Creates a node that the server deletes once it has no children and has not been modified within its TTL. */
export const createTtl: WriteOperation<CreateTTLRequest> = {
  kind: 'write',
  opcode: OpCode.createTTL,
  decode: CreateTTLRequest.read,
  prepare(context, request) {
    const ttlMs = Number(request.ttl);
    const mode = modeOf(request.flags);
    if (isTtl(mode) && !context.state.tree.hasExtendedTypes) throw KeeperException.of(ErrorCode.Unimplemented);
    if (!isTtl(mode) || ttlMs < 1 || ttlMs > MAX_TTL_MS) throw KeeperException.of(ErrorCode.BadArguments);
    return {
      type: OpCode.createTTL,
      record: { ...prepareCreate(context, request, ttlOwner(ttlMs)), ttl: request.ttl },
    };
  },
  writeReply: writeCreate2Response,
};

function writeCreate2Response(result: TxnResult, reply: BinaryOutputArchive): void {
  if (result.stat) Create2Response.write(reply, { path: result.path, stat: result.stat });
}

/** The container flag is ignored here: only the createContainer opcode creates a container. */
function prepareRegularCreate(context: TxnContext, request: CreateRequest): CreateTxn {
  const mode = modeOf(request.flags);
  rejectTtlMode(context, mode);
  if (!isEphemeral(mode)) return prepareCreate(context, request, NO_SESSION);
  // A local session cannot own an ephemeral node, because the other servers would never learn that it ended.
  context.state.sessions.check(context.session.id);
  return prepareCreate(context, request, context.session.id);
}

/** The logic shared by all create operations. `ephemeral` is serialized only for create and create2. */
function prepareCreate(
  { state, session, identities, zxid, timeMs }: TxnContext,
  request: CreateRequest,
  owner: SessionId,
): CreateTxn {
  const requestedPath = requirePathWithParent(request.path);
  const acl = state.access.normalize(request.acl, identities);
  const parent = state.changes.require(parentPath(requestedPath));
  state.access.check(parent.acl, Perms.create, identities);
  const needsSuffix = isSequential(modeOf(request.flags));
  const path = requireValidPath(needsSuffix ? requestedPath + sequenceSuffix(parent.cversion) : requestedPath);
  if (state.changes.find(path)) throw KeeperException.of(ErrorCode.NodeExists);
  if (state.tree.kind(parent.ephemeralOwner) === 'ephemeral')
    throw KeeperException.of(ErrorCode.NoChildrenForEphemerals);

  state.checkQuota(path, 1, request.data === null ? 0 : request.data.length);

  const parentCVersion = (parent.cversion + 1) | 0;
  state.changes.addToChildCount(parent, zxid, 1);
  state.changes.add(newRecord(zxid, timeMs, path, request.data, acl, owner));
  const ephemeral = owner === session.id;
  return { path, data: request.data, acl, ephemeral, parentCVersion };
}

/**
 * Zero-pads to ten characters. After 2^31 creates the counter is negative, and the sign takes one of the ten or adds an
 * eleventh.
 */
export function sequenceSuffix(cversion: number): string {
  return cversion < 0 ? `-${String(-cversion).padStart(9, '0')}` : String(cversion).padStart(10, '0');
}

/** Rejects a TTL mode in a request that has no TTL field. */
function rejectTtlMode({ state }: TxnContext, mode: CreateMode): void {
  if (isTtl(mode))
    throw KeeperException.of(state.tree.hasExtendedTypes ? ErrorCode.BadArguments : ErrorCode.Unimplemented);
}

/** @throws {KeeperException} BadArguments */
function modeOf(flags: number): CreateMode {
  if (!isCreateMode(flags)) throw KeeperException.of(ErrorCode.BadArguments);
  return flags;
}

/** A path can be fully validated only with its sequence suffix: "/queue/" may become "/queue/0000000007". */
function requirePathWithParent(requestedPath: string | null): string {
  const path = requirePath(requestedPath);
  if (!path.includes('/') || path.includes('\0')) throw KeeperException.of(ErrorCode.BadArguments);
  return path;
}
