/** The read operations. Each typically looks up the node, checks its ACL, sets the watch and writes the reply. */

import type { Buffer } from 'node:buffer';
import type { DataNode } from '#01-data-model/data-node.js';
import type { Identities } from '#03-acl/access-control.js';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import {
  ErrorResponse,
  ExistsRequest,
  GetACLRequest,
  GetAllChildrenNumberRequest,
  GetAllChildrenNumberResponse,
  GetChildren2Request,
  GetChildrenRequest,
  GetChildrenResponse,
  GetDataRequest,
  GetDataResponse,
  GetEphemeralsRequest,
  GetEphemeralsResponse,
  SyncRequest,
  SyncResponse,
  WhoAmIResponse,
} from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { writeSteps } from '#06-network-protocol/framing.js';
import { type MultiStep, readMultiRequest } from '#06-network-protocol/multi.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { Xid } from '#06-network-protocol/xids.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ClientContext, ReadOperation } from '#12-request-processors/operations/operation.js';
import type { ReplicaState } from '#12-request-processors/operations/replica-state.js';
import { requirePath } from '#12-request-processors/operations/request-path.js';
import { writeAcl } from '#12-request-processors/replies/acl-reply.js';
import { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';
import { childListBytes } from '#12-request-processors/replies/reply-size.js';

/** Sets the watch even if the node does not exist, so that it fires when the node is created. */
export const exists: ReadOperation<ExistsRequest> = {
  kind: 'read',
  opcode: OpCode.exists,
  decode: ExistsRequest.read,
  writeReply({ tree, statCache, watches, access, stats }, request, reply, { identities, watcher }) {
    const path = requirePath(request.path);
    if (path.includes('\0')) throw KeeperException.of(ErrorCode.BadArguments);
    const node = tree.get(path);
    if (node) access.check(tree.acl(node), Perms.read, identities);
    if (request.watch) watches.data.add(path, watcher);
    if (!node) throw KeeperException.of(ErrorCode.NoNode);
    statCache.write(reply, node);
    stats.namespaces.recordRead(path, 0);
  },
};

export const getData: ReadOperation<GetDataRequest> = {
  kind: 'read',
  opcode: OpCode.getData,
  decode: GetDataRequest.read,
  writeReply(state, request, reply, { identities, watcher }) {
    const path = requirePath(request.path);
    const node = requireReadableNode(state, path, identities);
    if (request.watch) state.watches.data.add(path, watcher);
    reply.writeBuffer(node.data);
    state.statCache.write(reply, node);
    state.stats.namespaces.recordRead(path, node.dataLength);
  },
};

export const getChildren: ReadOperation<GetChildrenRequest> = {
  kind: 'read',
  opcode: OpCode.getChildren,
  decode: GetChildrenRequest.read,
  writeReply(state, request, reply, { identities, watcher }) {
    const path = requirePath(request.path);
    const node = requireReadableNode(state, path, identities);
    if (request.watch) state.watches.children.add(path, watcher);
    writeChildren(reply, node);
    state.stats.namespaces.recordRead(path, node.childNameCharacters);
  },
};

export const getChildren2: ReadOperation<GetChildren2Request> = {
  kind: 'read',
  opcode: OpCode.getChildren2,
  decode: GetChildren2Request.read,
  writeReply(state, request, reply, { identities, watcher }) {
    const path = requirePath(request.path);
    const node = requireReadableNode(state, path, identities);
    if (request.watch) state.watches.children.add(path, watcher);
    writeChildren(reply, node);
    state.statCache.write(reply, node);
    state.stats.namespaces.recordRead(path, node.childNameCharacters);
  },
};

export const getAcl: ReadOperation<GetACLRequest> = {
  kind: 'read',
  opcode: OpCode.getACL,
  decode: GetACLRequest.read,
  writeReply({ tree, statCache, access }, request, reply, { identities }) {
    const node = tree.require(requirePath(request.path));
    access.check(tree.acl(node), Perms.read | Perms.admin, identities);
    writeAcl(reply, tree.effectiveAcl(node), access, identities);
    statCache.write(reply, node);
  },
};

export const getAllChildrenNumber: ReadOperation<GetAllChildrenNumberRequest> = {
  kind: 'read',
  opcode: OpCode.getAllChildrenNumber,
  decode: GetAllChildrenNumberRequest.read,
  writeReply(state, request, reply, { identities }) {
    const path = requirePath(request.path);
    requireReadableNode(state, path, identities);
    GetAllChildrenNumberResponse.write(reply, { totalNumber: state.tree.countDescendants(path) });
  },
};

/** Lists the ephemeral nodes of the client's own session. */
export const getEphemerals: ReadOperation<GetEphemeralsRequest> = {
  kind: 'read',
  opcode: OpCode.getEphemerals,
  decode: GetEphemeralsRequest.read,
  writeReply({ tree }, request, reply, { session }) {
    const prefix = request.prefixPath ?? '';
    const matchesAll = ['', '/'].includes(prefix.trim());
    const matchesPrefix = (path: string): boolean => matchesAll || path.startsWith(prefix);
    GetEphemeralsResponse.write(reply, { ephemerals: [...tree.ephemerals(session.id)].filter(matchesPrefix) });
  },
};

/** The limit on the whole frame of a multiRead's reply. It is needed because a small request can ask for a huge reply. */
const MAX_MULTI_READ_BYTES = 0x400_0000;
/** What precedes the first step, including the length prefix. */
const REPLY_HEADER_BYTES = 20;
/** What follows the last step. */
const MULTI_HEADER_BYTES = 9;

/**
 * Reads several nodes atomically. Each read succeeds or fails independently, but a write among them fails the whole
 * request. Watch flags are ignored.
 */
export const multiRead: ReadOperation<MultiStep[]> = {
  kind: 'read',
  opcode: OpCode.multiRead,
  decode: readMultiRequest,
  writeReply(state, steps, reply, client) {
    if (!steps.every(isReadStep)) throw KeeperException.of(ErrorCode.MarshallingError);
    for (const { record } of steps) requirePath(record.path);
    const maxLengthBytes = lengthBytesOf(reply) - REPLY_HEADER_BYTES + MAX_MULTI_READ_BYTES - MULTI_HEADER_BYTES;
    const results = steps.map((step) => readStep(state, step, client));
    const errorOf = (result: StepResult): number => (result.type === OpCode.error ? result.error : ErrorCode.OK);
    writeSteps(reply, results, errorOf, (result) => {
      writeStepResult(state, reply, result);
      if (lengthBytesOf(reply) > maxLengthBytes) throw KeeperException.of(ErrorCode.MarshallingError);
    });
  },
};

export const whoAmI: ReadOperation<null> = {
  kind: 'read',
  opcode: OpCode.whoAmI,
  decode: () => null,
  writeReply({ access }, _request, reply, { identities }) {
    const clientInfo = identities.map((id) => ({ authScheme: id.scheme, user: access.userName(id) }));
    WhoAmIResponse.write(reply, { clientInfo });
  },
};

/** A standalone server has no leader to catch up with, so FIFO client order is all that a sync needs there. */
export const sync: ReadOperation<SyncRequest> = {
  kind: 'read',
  opcode: OpCode.sync,
  awaitsLeader: true,
  decode: SyncRequest.read,
  writeReply(_state, request, reply) {
    SyncResponse.write(reply, { path: request.path });
  },
};

/** A heartbeat. Receiving it has already touched the session, so there is nothing more to do. */
export const ping: ReadOperation<null> = {
  kind: 'read',
  opcode: OpCode.ping,
  replyXid: Xid.ping,
  isNeverThrottled: true,
  decode: () => null,
  writeReply() {},
};

/** A long list is encoded once, and all replies share it until the node's children change. */
function writeChildren(reply: BinaryOutputArchive, node: DataNode): void {
  if (reply instanceof ReplyArchive && childListBytes(node) > reply.maxCopiedBytes) {
    reply.writeImmutable(node.encodedChildren(encodeChildren));
  } else GetChildrenResponse.write(reply, { children: node.children });
}

function encodeChildren(children: string[]): Buffer {
  const archive = new BinaryOutputArchive();
  GetChildrenResponse.write(archive, { children });
  return archive.bytes();
}

type StepResult =
  | { readonly type: typeof OpCode.getData | typeof OpCode.getChildren; readonly node: DataNode }
  | { readonly type: typeof OpCode.error; readonly error: ErrorCode };

const lengthBytesOf = (reply: BinaryOutputArchive): number =>
  reply instanceof ReplyArchive ? reply.lengthBytes : reply.position;

function writeStepResult({ tree, stats }: ReplicaState, reply: BinaryOutputArchive, result: StepResult): void {
  if (result.type === OpCode.error) {
    ErrorResponse.write(reply, { err: result.error });
    return;
  }
  const { type, node } = result;
  if (type === OpCode.getChildren) writeChildren(reply, node);
  else GetDataResponse.write(reply, { data: node.data, stat: tree.stat(node) });
  stats.namespaces.recordRead(node.path, type === OpCode.getChildren ? node.childNameCharacters : node.dataLength);
}

const isReadStep = ({ type }: MultiStep): boolean => type === OpCode.getData || type === OpCode.getChildren;

function readStep(state: ReplicaState, step: MultiStep, client: ClientContext): StepResult {
  try {
    const node = requireReadableNode(state, requirePath(step.record.path), client.identities);
    return { type: step.type === OpCode.getData ? OpCode.getData : OpCode.getChildren, node };
  } catch (error) {
    if (!(error instanceof KeeperException)) throw error;
    return { type: OpCode.error, error: error.code };
  }
}

function requireReadableNode({ tree, access }: ReplicaState, path: string, identities: Identities): DataNode {
  const node = tree.require(path);
  access.check(tree.acl(node), Perms.read, identities);
  return node;
}
