/** A test helper that ends a session, so that its client observes an expiry as it would after a long partition. */
import type { Buffer } from 'node:buffer';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { connect } from '#10-client-cnxn/connect.node.js';
import { checkSession } from '#10-client-cnxn/requests/request-arguments.js';

/**
 * The credentials of the session to expire. A client from `connect` qualifies; for another library's client, build this
 * object yourself.
 */
export interface SessionOwner {
  readonly sessionId: SessionId;
  readonly sessionPassword: Buffer;
}

/**
 * Expires a session by resuming it from a second client and closing it. This works with any server and does not depend
 * on its clock. Does nothing if the session has already ended.
 */
export async function expireSession(connectString: string, owner: SessionOwner): Promise<void> {
  const session = { id: owner.sessionId, password: owner.sessionPassword };
  checkSession(session);
  try {
    await (await connect(connectString, { session, retryDelayMs: 0 })).close();
  } catch (error) {
    // The session had already ended.
    if (!(error instanceof KeeperException) || error.code !== ErrorCode.SessionExpired) throw error;
  }
}
