/**
 * The leader's record of sessions. Only the leader expires them, so the learners tell it which of their clients are active,
 * and ask it before they resume a session.
 *
 * @apache server.quorum.Leader#touch, server.quorum.Leader#revalidateSession
 */
import type { Buffer } from 'node:buffer';
import type { Session } from '#11-session-buckets/session-tracker.js';
import type { PrimaryChain } from '#12-request-processors/primary-chain.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { encodeRevalidateResult, type SessionTimeout } from '#29-zab/channel/packet-codec.js';
import type { RevalidatePacket } from '#29-zab/quorum-packets.js';

interface LeaderHooks {
  /** Runs a task once all earlier writes have been proposed. */
  readonly runInOrder: (task: () => void) => void;
  /** Calls back when the proposals so far are committed, and a quorum still follows this leader. */
  readonly startReadBarrier: (callback: () => void) => void;
  /** Called while the session still has its previous owner. */
  readonly onSessionMoving: (session: Session) => void;
}

export class LeaderSessions {
  private readonly chain: PrimaryChain;
  private readonly leader: LeaderHooks;

  constructor(chain: PrimaryChain, leader: LeaderHooks) {
    this.chain = chain;
    this.leader = leader;
  }

  /** Extends the sessions that a learner reports as active. It may report a timeout that was renegotiated since. */
  touchSessions(activeSessions: Iterable<SessionTimeout>): void {
    const { sessions } = this.chain;
    for (const { id } of activeSessions) {
      const session = sessions.get(id);
      if (session) sessions.touch(session);
    }
  }

  /** Moves a session to the learner to which its client has reconnected, and replies whether it is still open. */
  revalidateSession(
    learnerId: ServerId,
    { sessionId, timeoutMs }: RevalidatePacket,
    reply: (result: Buffer) => void,
  ): void {
    // If the session is closing, this submits its close ahead of the reply.
    const session = this.chain.findSession(sessionId);
    this.moveSession(session, timeoutMs, learnerId, (isOpen) => reply(encodeRevalidateResult({ sessionId, isOpen })));
  }

  /**
   * In Zoowalk the answer waits like a `sync`. An expiry is final only once it is committed, and a deposed leader may not
   * know that the session has begun or ended. And a write from the client's last connection may be uncommitted: a read
   * would overtake it, and a learner could mistake it for a new one, because a client may start its xids over.
   */
  moveSession(session: Session | undefined, timeoutMs: number, to: ServerId, answer: (isOpen: boolean) => void): void {
    this.leader.runInOrder(() => {
      const isOpen = session !== undefined && !session.isClosing;
      if (isOpen) {
        this.leader.onSessionMoving(session);
        this.chain.onSessionMoved(session, timeoutMs, to);
      }
      this.leader.startReadBarrier(() => answer(isOpen));
    });
  }
}
