/** Zoowalk only: counts the bytes of the leader's uncommitted writes, on which back-pressure and the stall checks depend. */

import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { Request } from '#12-request-processors/request.js';
import type { MemberLog } from '#29-zab/member/member-log.js';

export class ProposalBacklog {
  /** The size of the proposals that are not committed yet. */
  outstandingBytes = 0;
  /** The size of the uncommitted writes that do not come from this server's clients. */
  forwardedBytes = 0;
  private readonly zkServer: ZooKeeperServer;
  private readonly log: MemberLog;

  constructor(zkServer: ZooKeeperServer, log: MemberLog) {
    this.zkServer = zkServer;
    this.log = log;
  }

  get isLogBehind(): boolean {
    return this.zkServer.limits.requestBudget.isLogBehind;
  }

  /** Why this server's disk cannot keep up with the ensemble; null while it does. */
  get logStallReason(): string | null {
    return this.log.stallReason(this.outstandingBytes);
  }

  onForwarded(request: Request): void {
    this.forwardedBytes += request.sizeBytes;
  }

  /** A transaction can be far larger than its request, as when an `auth` ACL expands. The budgets count the larger. */
  onProposal(request: Request, txnBytes: number): void {
    const growthBytes = Math.max(0, txnBytes - request.sizeBytes);
    this.outstandingBytes += txnBytes;
    request.sizeBytes += growthBytes;
    if (request.requester === null) this.forwardedBytes += growthBytes;
    else this.zkServer.state.inProcess.sizeBytes += growthBytes;
  }

  onCommit(request: Request, txnBytes: number): void {
    this.outstandingBytes -= txnBytes;
    if (request.requester === null) this.forwardedBytes -= request.sizeBytes;
    this.zkServer.limits.requestBudget.isLogBehind = this.log.isBehind(this.outstandingBytes);
  }
}
