/**
 * Zoowalk only: delays a follower's ACKs while its watch events are behind. If the quorum needs them, that slows down the
 * writers on other servers, and the events catch up. ACKs are only ever sent later, and in the same order.
 */
import type { Clock, Timer } from '#00-introduction/world.js';
import type { EventQueue } from '#07-standalone-startup/back-pressure/event-queue.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { MemberLogCallbacks } from '#29-zab/member/member-log.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** If the quorum commits without this follower, transactions keep coming. */
const MAX_HELD_BYTES = 0x100_0000;
const TXN_OVERHEAD_BYTES = 256;

export class AckDelay {
  private readonly clock: Clock;
  /** Half of the time after which the leader would disconnect this follower. */
  private readonly maxDelayMs: number;
  private readonly events: EventQueue;
  private readonly next: MemberLogCallbacks;
  private readonly held: LoggedTxn[] = [];
  private heldBytes = 0;
  private timer: Timer | null = null;

  constructor({ world, quorumSettings, serverConfig }: EnsembleMember, events: EventQueue, next: MemberLogCallbacks) {
    this.clock = world.clock;
    this.maxDelayMs = (quorumSettings.syncLimitTicks * serverConfig.tickTimeMs) / 2;
    this.events = events;
    this.next = next;
  }

  onLogged(txn: LoggedTxn): void {
    if (this.timer === null) {
      if (!this.events.isBehind) {
        this.next.onLogged(txn);
        return;
      }
      this.timer = this.clock.schedule(this.maxDelayMs, () => this.release());
      this.events.onCaughtUp = () => this.release();
    }
    this.held.push(txn);
    this.heldBytes += TXN_OVERHEAD_BYTES + txn.bytes.length;
    if (this.heldBytes > MAX_HELD_BYTES) this.release();
  }

  /** @returns the transactions that have not been acknowledged */
  clear(): LoggedTxn[] {
    this.timer?.cancel();
    this.timer = null;
    this.heldBytes = 0;
    return this.held.splice(0);
  }

  private release(): void {
    try {
      for (const txn of this.clear()) this.next.onLogged(txn);
    } catch (error) {
      this.next.onFailure(error);
    }
  }
}
