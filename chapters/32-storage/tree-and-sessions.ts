/** What transactions change: the nodes, and the sessions that are open. */
import { applyTxn, type TxnResult } from '#01-data-model/apply-txn.js';
import type { DataTree } from '#01-data-model/data-tree.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { Transaction } from '#06-network-protocol/txn.js';

/** A tree, and the sessions that were open when it was like this, with their time-outs. */
export interface TreeAndSessions {
  readonly tree: DataTree;
  readonly sessionTimeoutsMs: Map<SessionId, number>;
}

/** Does what a transaction says. */
export function applyTransaction(
  { tree, sessionTimeoutsMs }: TreeAndSessions,
  { header, body }: Transaction,
): TxnResult {
  if (body.type === OpCode.createSession) sessionTimeoutsMs.set(header.clientId, body.record.timeOut);
  else if (body.type === OpCode.closeSession) sessionTimeoutsMs.delete(header.clientId);
  return applyTxn(tree, header, body);
}

/** @param lastSessions the largest number that each server has given, by its top byte */
export function recordSessionId(lastSessions: Map<number, SessionId>, id: SessionId): void {
  const serverId = Number(BigInt.asUintN(8, id >> 56n));
  if (id > (lastSessions.get(serverId) ?? id - 1n)) lastSessions.set(serverId, id);
}
