/** For tests: the end of a session as its client would meet it after a long silence. */
import type { Buffer } from 'node:buffer';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { connect } from '#10-client-cnxn/connect.node.js';
import { checkSession } from '#10-client-cnxn/requests/request-arguments.js';

/** What is needed of a client to end its session. One of `connect` has it; of another library, put it together. */
export interface SessionOwner {
  readonly sessionId: SessionId;
  readonly sessionPassword: Buffer;
}

/** Another client takes the session up, and ends it. That works with any server, and leaves its clock alone. */
export async function expireSession(connectString: string, owner: SessionOwner): Promise<void> {
  const session = { id: owner.sessionId, password: owner.sessionPassword };
  checkSession(session);
  try {
    await (await connect(connectString, { session, retryDelayMs: 0 })).close();
  } catch (error) {
    // It was over already.
    if (!(error instanceof KeeperException) || error.code !== ErrorCode.SessionExpired) throw error;
  }
}
