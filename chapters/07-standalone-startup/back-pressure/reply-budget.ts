/**
 * Tracks the size of the replies that a connection owes but has not produced yet. A read that waits behind a write or a
 * sync must run as soon as that request completes, before the session's next write is applied. It cannot be postponed
 * then, so back-pressure has to act earlier: the read reserves room for its reply when it is read from the socket.
 */
import type { DataTree } from '#01-data-model/data-tree.js';
import type { Identities } from '#03-acl/access-control.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import type { DecodedRequest } from '#12-request-processors/operations/operation-table.js';
import { estimateReplyBytes, listGrowthBytes } from '#12-request-processors/replies/reply-size.js';
import type { Reservation } from '#12-request-processors/request.js';

export class ReplyBudget {
  reservedBytes = 0;
  private listGrowthBytes = 0;

  /** A write reserves nothing for its own reply, but it may lengthen the replies to the reads behind it. */
  reserveForWrite({ operation, record }: DecodedRequest, frameBytes: number): Reservation | null {
    const growthBytes = listGrowthBytes(operation.opcode, record, frameBytes);
    if (growthBytes === 0) return null;
    this.listGrowthBytes += growthBytes;
    return { replyBytes: 0, listGrowthBytes: growthBytes };
  }

  reserveForRead(
    { operation, record }: DecodedRequest,
    frameBytes: number,
    tree: DataTree,
    sessionId: SessionId,
    identities: Identities,
  ): Reservation {
    const context = { tree, sessionId, identities, listGrowthBytes: this.listGrowthBytes };
    const replyBytes = estimateReplyBytes(context, operation.opcode, record, frameBytes);
    this.reservedBytes += replyBytes;
    return { replyBytes, listGrowthBytes: 0 };
  }

  /** Called when the request has been answered. */
  release(reservation: Reservation): void {
    this.reservedBytes -= reservation.replyBytes;
    this.listGrowthBytes -= reservation.listGrowthBytes;
  }
}
