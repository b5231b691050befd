/**
 * Connects to a server that has one address on each of several networks. If an address does not respond quickly, the
 * next one is tried in parallel, and the first connection that opens wins.
 *
 * Apache first pings the addresses and then connects to one that responded. Zoowalk skips the ping, because only a
 * successful connection matters.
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
  /** The timeout after the last address has been tried. */
  readonly connectTimeoutMs: number;
  /** The additional time for a TLS handshake, which takes several round trips and CPU time. Default: none. */
  readonly handshakeTimeoutMs?: number;
  /** How long to wait for an address before trying the next in parallel. */
  readonly nextAddressAfterMs: number;
}

export interface ConnectCallbacks {
  /** @param connection an open connection; the callback must set its `owner` */
  onConnected(connection: ElectionConnection, address: Address): void;
  /** Called if no address is reachable. */
  onFailed(error: Error): void;
}

export class FirstReachableConnector implements ElectionConnectionOwner {
  private readonly world: Pick<World, 'clock' | 'network'>;
  private readonly addresses: readonly Address[];
  private readonly timeouts: ConnectTimeouts;
  private readonly callbacks: ConnectCallbacks;
  private readonly attempts = new Map<ElectionConnection, Address>();
  /** The attempts that have connected over TCP and are in their TLS handshake. */
  private readonly handshakes = new Set<ElectionConnection>();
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

  /** Aborts all attempts without calling the callbacks. */
  stop(): void {
    this.timer?.cancel();
    for (const connection of this.attempts.keys()) connection.destroy();
    this.attempts.clear();
  }

  handshakeStarted(connection: ElectionConnection): void {
    this.handshakes.add(connection);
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
    else if (this.attempts.size === 0)
      this.fail(error ?? new NetworkError('ECONNRESET', 'the connection closed before it was established'));
  }

  private tryNext(): void {
    this.timer?.cancel();
    const { connectTimeoutMs, nextAddressAfterMs } = this.timeouts;
    const address = this.addresses[this.triedCount++] as Address;
    const connection = ElectionConnection.open(this, (handler) => this.world.network.connect(address, handler));
    this.attempts.set(connection, address);
    this.timer = this.hasMore
      ? this.world.clock.schedule(nextAddressAfterMs, () => this.tryNext())
      : this.world.clock.schedule(connectTimeoutMs, () => this.onConnectTimeout(address));
  }

  private onConnectTimeout(lastAddress: Address): void {
    const [, address] = [...this.attempts].find(([connection]) => this.handshakes.has(connection)) ?? [];
    if (address === undefined) {
      this.fail(timeoutError(lastAddress));
      return;
    }
    const error = new NetworkError(
      'ETIMEDOUT',
      `cannot connect to ${formatAddress(address)}: the TLS handshake timed out`,
    );
    this.timer = this.world.clock.schedule(this.timeouts.handshakeTimeoutMs ?? 0, () => this.fail(error));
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
  return new NetworkError('ETIMEDOUT', `cannot connect to ${formatAddress(address)}: connection timed out (ETIMEDOUT)`);
}
