/** Ends a session on any server, so that its client observes an expiry as it would after a long partition. */
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { SessionOwner } from '#commands/server/expire-session.node.js';

/** Resumes the session from a second client and closes it. Does nothing if the session has already ended. */
export async function expireSession(connectString: string, owner: SessionOwner): Promise<void> {
  const session = { id: owner.sessionId, password: owner.sessionPassword };
  try {
    await (await connect(connectString, { session, retryDelayMs: 0 })).close();
  } catch (error) {
    if (!(error instanceof KeeperException) || error.code !== ErrorCode.SessionExpired) throw error;
  }
}
