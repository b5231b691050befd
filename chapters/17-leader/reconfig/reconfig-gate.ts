/**
 * Makes a reconfig request wait until the writes before it are committed, and while the leader tests whether it can write
 * its configuration files.
 *
 * The next leader completes a pending reconfiguration even if its log lacks the transaction, so it could otherwise take
 * effect without an earlier write of the same client.
 *
 * The files are written in the background, after the proposal has been sent, and a server whose write fails then has to stop.
 * With full or read-only disks, one request would stop the whole ensemble. The test lets the leader refuse it.
 * Later writes and syncs wait behind the request, so that their order is preserved.
 */
import type { DiskError, Timer } from '#00-introduction/world.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { Fifo } from '#runtime/fifo.js';

interface Task {
  readonly isReconfig: boolean;
  readonly run: () => void;
}

export class ReconfigGate implements RequestProcessor {
  /** The result of the last test. */
  diskError: DiskError | null = null;
  /** Set once the leader has named a successor that may need its vote, and would reject it for being ahead. */
  isClosed = false;
  private readonly member: EnsembleMember;
  private readonly next: RequestProcessor;
  private readonly onFailure: (error: unknown) => void;
  /** A reconfig request, and everything that has arrived after it. */
  private held = new Fifo<Task>();
  /** Null unless the disk is being tested. */
  private probeTimer: Timer | null = null;

  constructor(member: EnsembleMember, next: RequestProcessor, onFailure: (error: unknown) => void) {
    this.member = member;
    this.next = next;
    this.onFailure = onFailure;
  }

  get isHolding(): boolean {
    return this.isClosed || this.held.length > 0;
  }

  process(request: Request): void {
    const isReconfig = request.operation.opcode === OpCode.reconfig;
    if (isReconfig && !this.isHolding) this.probeDisk();
    if (isReconfig || this.isHolding) this.held.push({ isReconfig, run: () => this.next.process(request) });
    else this.next.process(request);
  }

  /** Runs a task after the requests that are waiting; immediately if there are none. */
  runInOrder(run: () => void): void {
    if (this.isHolding) this.held.push({ isReconfig: false, run });
    else run();
  }

  /** Call this before a committed transaction is applied. */
  onCommit(): void {
    if (this.isHolding) this.member.world.clock.atEndOfTurn(() => this.release());
  }

  /** Drops the requests that are waiting. */
  stop(): void {
    this.probeTimer?.cancel();
    this.held = new Fifo();
  }

  private probeDisk(): void {
    const { world, configurationStore } = this.member;
    const onResult = (diskError: DiskError | null): void => {
      if (this.probeTimer !== timer) return;
      timer.cancel();
      this.probeTimer = null;
      this.diskError = diskError;
      this.release();
    };
    const timer = world.clock.schedule(leaderTimeouts(this.member).diskProbeMs, () => onResult(null));
    this.probeTimer = timer;
    configurationStore.probe().then(onResult, this.onFailure);
  }

  private release(): void {
    if (this.isClosed) return;
    try {
      // A task stays in the queue while it runs, so that the requests that it leads to keep their order.
      for (let task = this.held.peek(); task && !(task.isReconfig && this.mustWait); task = this.held.peek()) {
        task.run();
        this.held.shift();
      }
    } catch (error) {
      this.stop();
      this.onFailure(error);
    }
  }

  private get mustWait(): boolean {
    const { database, membership } = this.member;
    const hasUncommitted = database.tree.lastProcessedZxid < database.lastAppendedZxid;
    // During another reconfiguration, the request is refused at once.
    return this.probeTimer !== null || (hasUncommitted && membership.proposed === null);
  }
}
