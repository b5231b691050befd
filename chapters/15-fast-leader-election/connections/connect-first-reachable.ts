/**
 * Opens a connection to a server that has several addresses, one for each network that it is in. The first address is
 * tried first; if it does not answer soon, the next one is tried besides. The first connection that opens is used.
 *
 * Apache's server asks first which address is alive, by a ping of the operating system, and then connects to one that
 * was. What counts is whether a connection opens, and here nothing else is asked.
 *
 * @apache quorum.MultipleAddresses#getReachableOrOne
 */

import { type Address, NetworkError, type Timer, type World } from '#00-introduction/world.js';
import {
  ElectionConnection,
  type ElectionConnectionOwner,
} from '#15-fast-leader-election/connections/election-connection.js';
import { formatAddress } from '#runtime/network-error.js';

export interface ConnectTimeouts {
  /** How long the last address that was tried may take, milliseconds. */
  readonly connectTimeoutMs: number;
  /** How long an address has before the next one is tried besides, milliseconds. */
  readonly nextAddressAfterMs: number;
}

export interface ConnectCallbacks {
  /** @param connection open, and in need of another owner */
  onConnected(connection: ElectionConnection, address: Address): void;
  /** No address has answered. */
  onFailed(error: Error): void;
}

export class FirstReachableConnector implements ElectionConnectionOwner {
  private readonly world: Pick<World, 'clock' | 'network'>;
  private readonly addresses: readonly Address[];
  private readonly timeouts: ConnectTimeouts;
  private readonly callbacks: ConnectCallbacks;
  private readonly attempts = new Map<ElectionConnection, Address>();
  private triedCount = 0;
  private timer: Timer | null = null;

  /** @param addresses at least one */
  constructor(
    world: Pick<World, 'clock' | 'network'>,
    addresses: readonly Address[],
    timeouts: ConnectTimeouts,
    callbacks: ConnectCallbacks,
  ) {
    this.world = world;
    this.addresses = addresses;
    this.timeouts = timeouts;
    this.callbacks = callbacks;
    this.tryNext();
  }

  /** Gives up; nobody is told. */
  stop(): void {
    this.timer?.cancel();
    for (const connection of this.attempts.keys()) connection.destroy();
    this.attempts.clear();
  }

  opened(connection: ElectionConnection): void {
    const address = this.attempts.get(connection) as Address;
    this.attempts.delete(connection);
    this.stop();
    this.callbacks.onConnected(connection, address);
  }

  closed(connection: ElectionConnection, error: Error | null): void {
    this.attempts.delete(connection);
    if (this.hasMore) this.tryNext();
    else if (this.attempts.size === 0) this.fail(error ?? new NetworkError('ECONNRESET', 'closed before it was open'));
  }

  private tryNext(): void {
    this.timer?.cancel();
    const { connectTimeoutMs, nextAddressAfterMs } = this.timeouts;
    const address = this.addresses[this.triedCount++] as Address;
    const connection = ElectionConnection.open(this, (handler) => this.world.network.connect(address, handler));
    this.attempts.set(connection, address);
    this.timer = this.hasMore
      ? this.world.clock.schedule(nextAddressAfterMs, () => this.tryNext())
      : this.world.clock.schedule(connectTimeoutMs, () => this.fail(timeoutError(address)));
  }

  private get hasMore(): boolean {
    return this.triedCount < this.addresses.length;
  }

  private fail(error: Error): void {
    this.stop();
    this.callbacks.onFailed(error);
  }
}

function timeoutError(address: Address): NetworkError {
  return new NetworkError('ETIMEDOUT', `cannot connect to ${formatAddress(address)}: no answer in time (ETIMEDOUT)`);
}
