/**
 * The chain of a server that has lost the others: it answers what it knows, which may be out of date, and refuses the rest.
 * Its sessions are known to itself only (`LocalSessions`).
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

  /** @param sessionCount how many sessions of the ensemble are open, as far as this server knows */
  constructor(owner: ChainOwner, report: RoleReport, sessionCount: number) {
    this.report = report;
    this.sessions = { buckets: () => [], count: sessionCount };
    this.final = new FinalRequestProcessor(owner.state, () => {
      throw new Error('a server that can only be read from applies nothing');
    });
  }

  submit(request: Request): void {
    this.final.processRead(request.awaitsCommit ? toRejectedRequest(request, ErrorCode.NotReadOnly) : request);
  }

  /** Of the ensemble, none is begun or given back here. */
  newSession(): never {
    throw new Error('a server that is cut off begins no session of the ensemble');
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
