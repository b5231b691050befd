/**
 * Backoff for election connections that open but never carry a message from the peer. A proxy accepts a connection even
 * when the server behind it is down, so an open connection proves nothing. Until a message arrives, each attempt starts
 * at the peer's next address, and the delay between attempts grows exponentially.
 */

import type { Address, Clock, Timer } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { formatAddress } from '#runtime/network-error.js';

/** A healthy server with the lower ID may open several connections before its peer has connected back. */
const ATTEMPTS_BEFORE_BACKOFF = 3;
const INITIAL_BACKOFF_MS = 100;
const MAX_BACKOFF_MS = 2000;

interface BackoffState {
  readonly count: number;
  readonly address: Address;
  readonly notBeforeMs: number;
  retry: Timer | null;
}

export class ConnectBackoff {
  private readonly clock: Clock;
  private readonly peers = new Map<ServerId, BackoffState>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** This server has opened a connection to the peer. */
  recordAttempt(id: ServerId, address: Address): void {
    const count = (this.peers.get(id)?.count ?? 0) + 1;
    const doublings = count - ATTEMPTS_BEFORE_BACKOFF;
    const backoffMs = doublings < 0 ? 0 : Math.min(INITIAL_BACKOFF_MS * 2 ** doublings, MAX_BACKOFF_MS);
    this.reset(id);
    this.peers.set(id, { count, address, notBeforeMs: this.clock.monotonicMs() + backoffMs, retry: null });
  }

  /** Called when a message from the peer arrives. */
  reset(id: ServerId): void {
    this.peers.get(id)?.retry?.cancel();
    this.peers.delete(id);
  }

  /** Calls `connect` now, or when the backoff has elapsed. All calls during one backoff result in one attempt. */
  schedule(id: ServerId, connect: () => void): void {
    const peer = this.peers.get(id);
    const remainingMs = (peer?.notBeforeMs ?? 0) - this.clock.monotonicMs();
    if (peer === undefined || remainingMs <= 0) connect();
    else peer.retry ??= this.clock.schedule(remainingMs, connect);
  }

  /**
   * The addresses in the order to try them, starting after the last one that accepted a connection but sent nothing.
   */
  rotate(id: ServerId, addresses: readonly Address[]): readonly Address[] {
    const last = this.peers.get(id)?.address;
    if (last === undefined) return addresses;
    const next = addresses.findIndex((address) => formatAddress(address) === formatAddress(last)) + 1;
    return [...addresses.slice(next), ...addresses.slice(0, next)];
  }

  stop(): void {
    for (const id of this.peers.keys()) this.reset(id);
  }
}
