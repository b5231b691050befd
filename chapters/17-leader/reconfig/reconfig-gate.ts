/**
 * Makes a reconfig request wait while the leader tests whether it can write its configuration files.
 *
 * The files are written in the background, after the proposal has been sent, and a server whose write fails then has to stop.
 * With full or read-only disks, one request would stop the whole ensemble. The test lets the leader refuse it.
 * Later writes and syncs wait behind the request, so that their order is preserved.
 */
import type { DiskError, Timer } from '#00-introduction/world.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { RequestProcessor } from '#12-request-processors/prep-request-processor.js';
import type { Request } from '#12-request-processors/request.js';
import { leaderTimeouts } from '#17-leader/leader-timeouts.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export class ReconfigGate implements RequestProcessor {
  /** The result of the last test. */
  diskError: DiskError | null = null;
  private readonly member: EnsembleMember;
  private readonly next: RequestProcessor;
  private readonly onFailure: (error: unknown) => void;
  private held: { readonly tasks: (() => void)[]; readonly timer: Timer } | null = null;

  constructor(member: EnsembleMember, next: RequestProcessor, onFailure: (error: unknown) => void) {
    this.member = member;
    this.next = next;
    this.onFailure = onFailure;
  }

  process(request: Request): void {
    if (this.held) this.held.tasks.push(() => this.next.process(request));
    else if (request.operation.opcode === OpCode.reconfig) this.hold(request);
    else this.next.process(request);
  }

  /** Runs a task after the requests that are waiting; immediately if there are none. */
  runInOrder(task: () => void): void {
    if (this.held) this.held.tasks.push(task);
    else task();
  }

  /** Drops the requests that are waiting. */
  stop(): void {
    this.held?.timer.cancel();
    this.held = null;
  }

  private hold(request: Request): void {
    const { world, configurationStore } = this.member;
    const tasks = [(): void => this.next.process(request)];
    const release = (diskError: DiskError | null): void => {
      if (this.held?.tasks !== tasks) return;
      this.held.timer.cancel();
      this.diskError = diskError;
      try {
        // Includes the requests that are submitted during the loop.
        for (const task of tasks) task();
      } catch (error) {
        this.onFailure(error);
      }
      this.held = null;
    };
    this.held = { tasks, timer: world.clock.schedule(leaderTimeouts(this.member).diskProbeMs, () => release(null)) };
    configurationStore.probe().then(release, this.onFailure);
  }
}
