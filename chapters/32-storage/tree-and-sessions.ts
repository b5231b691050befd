/** The state that transactions modify: the tree and the open sessions. */

import { applyTxn, type TxnResult } from '#01-data-model/apply-txn.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/transactions/txn.js';
import { recordEpochBoundary } from '#32-storage/txn-log/epoch-boundaries.js';

/** A tree, and the timeouts of the sessions that were open at the same zxid. */
export interface TreeAndSessions {
  readonly tree: DataTree;
  readonly sessionTimeoutsMs: Map<SessionId, number>;
}

/** Applies a transaction to the tree and the session table. */
export function applyTransaction(
  { tree, sessionTimeoutsMs }: TreeAndSessions,
  { header, body }: Transaction,
): TxnResult {
  if (body.type === OpCode.createSession) sessionTimeoutsMs.set(header.clientId, body.record.timeOut);
  else if (body.type === OpCode.closeSession) sessionTimeoutsMs.delete(header.clientId);
  recordEpochBoundary(tree, header.zxid);
  return applyTxn(tree, header, body);
}

/** Records `id` if it is the highest session ID so far from its server, whose ID is the top byte. */
export function recordSessionId(lastSessions: Map<number, SessionId>, id: SessionId): void {
  const serverId = Number(BigInt.asUintN(8, id >> 56n));
  if (id > (lastSessions.get(serverId) ?? id - 1n)) lastSessions.set(serverId, id);
}
