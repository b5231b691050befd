/**
 * The request processor chain of a server that has lost its quorum. It serves possibly stale reads and rejects
 * everything else. All its sessions are local (`LocalSessions`).
 *
 * @apache server.quorum.ReadOnlyRequestProcessor
 */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import type { Session } from '#11-session-buckets/session-tracker.js';
import { FinalRequestProcessor } from '#12-request-processors/final-request-processor.js';
import { toRejectedRequest } from '#12-request-processors/operations/rejected-request.js';
import type { Request } from '#12-request-processors/request.js';
import type { ChainOwner, RequestChain, RoleReport } from '#12-request-processors/request-chain.js';

export class ReadOnlyChain implements RequestChain {
  readonly mode = 'read-only';
  readonly forwardsWrites = false;
  readonly isReplicated = true;
  readonly report: RoleReport;
  readonly sessions: RequestChain['sessions'];
  private readonly final: FinalRequestProcessor;

  /** @param sessionCount the number of open global sessions, as last known to this server */
  constructor(owner: ChainOwner, report: RoleReport, sessionCount: number) {
    this.report = report;
    this.sessions = { buckets: () => [], count: sessionCount };
    this.final = new FinalRequestProcessor(owner.state, () => {
      throw new Error('a read-only server cannot apply transactions');
    });
  }

  submit(request: Request): void {
    this.final.processRead(request.awaitsCommit ? toRejectedRequest(request, ErrorCode.NotReadOnly) : request);
  }

  /** Global sessions can be neither created nor resumed without a quorum. */
  newSession(): never {
    throw new Error('a read-only server cannot create a global session');
  }

  findSession(): undefined {}

  resume(_: Session, __: number, callback: (isOpen: boolean) => void): void {
    callback(false);
  }

  start(): void {}
  stop(): void {}
  touch(): void {}
  onBatchDone(): void {}
}
