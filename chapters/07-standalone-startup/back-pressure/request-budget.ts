/**
 * Back-pressure by bytes on a server's own clients. `globalOutstandingLimit` counts requests, and a thousand requests can
 * be a gigabyte.
 *
 * A large request needs room before it is read, because hundreds of clients can each be halfway through one. A small
 * request from a connection with nothing outstanding is always read, so pings and reads continue while writes are stalled.
 * A request of any size is admitted while the budget is not used up.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { RequestsInProcess } from '#12-request-processors/stats/requests-in-process.js';
import { threshold } from '#runtime/threshold.js';

export const REQUEST_BUDGET_BYTES = 0x100_0000;
/** While this server's log is catching up. The quorum then commits in small batches, and no longer outruns it. */
export const CATCH_UP_BUDGET_BYTES = 0x8_0000;
const MAX_SMALL_REQUEST_BYTES = 0x1000;
/** A client that takes longer to send its request gives up its room, so that a few slow ones cannot block the rest. */
const RESERVATION_MS = 1000;

export interface RequestSender {
  /** Its requests that have not been answered. */
  readonly outstanding: number;
}

export class RequestBudget {
  /** Set by an ensemble member, whose clients' writes can commit without its own disk. */
  isLogBehind = false;
  private readonly clock: Clock;
  private readonly inProcess: Pick<RequestsInProcess, 'sizeBytes'>;
  private readonly onRoom: () => void;
  /** The large requests that have been admitted and are still arriving. */
  private readonly reservations = new Map<RequestSender, { sizeBytes: number; readonly timer: Timer }>();
  private reservedBytes = 0;
  private unloggedBytes = 0;
  private hasRefused = false;

  /** @param onRoom called when a reservation has ended, which no completed batch would announce */
  constructor(clock: Clock, inProcess: Pick<RequestsInProcess, 'sizeBytes'>, onRoom: () => void) {
    this.clock = clock;
    this.inProcess = inProcess;
    this.onRoom = onRoom;
  }

  admits(sender: RequestSender, frameBytes: number): boolean {
    const budgetBytes = threshold(this.isLogBehind ? CATCH_UP_BUDGET_BYTES : REQUEST_BUDGET_BYTES);
    const roomBytes = budgetBytes - this.inProcess.sizeBytes;
    if (frameBytes <= threshold(MAX_SMALL_REQUEST_BYTES)) return roomBytes > 0 || sender.outstanding === 0;
    if (roomBytes - this.unloggedBytes > (this.reservations.has(sender) ? 0 : this.reservedBytes)) return true;
    this.hasRefused = true;
    return false;
  }

  /** Keeps room for an admitted request that has arrived only in part. */
  reserve(sender: RequestSender, frameBytes: number): void {
    if (frameBytes <= threshold(MAX_SMALL_REQUEST_BYTES) || this.reservations.has(sender)) return;
    const timer = this.clock.schedule(RESERVATION_MS, () => this.free(sender));
    this.reservations.set(sender, { sizeBytes: frameBytes, timer });
    this.reservedBytes += frameBytes;
  }

  /** The sender's request has arrived in full, or its connection has closed. */
  release(sender: RequestSender): void {
    if (this.reservations.size === 0) return;
    this.free(sender);
    this.reservations.delete(sender);
  }

  /** Audit records that wait for the log's reader take the room of large requests, which can cause many more. */
  addUnlogged(bytes: number): void {
    this.unloggedBytes += bytes;
    if (bytes < 0) this.announceRoom();
  }

  private free(sender: RequestSender): void {
    const reservation = this.reservations.get(sender);
    if (reservation === undefined) return;
    reservation.timer.cancel();
    this.reservedBytes -= reservation.sizeBytes;
    reservation.sizeBytes = 0;
    this.announceRoom();
  }

  private announceRoom(): void {
    if (this.hasRefused) this.clock.atEndOfTurn(this.onRoom);
    this.hasRefused = false;
  }
}
