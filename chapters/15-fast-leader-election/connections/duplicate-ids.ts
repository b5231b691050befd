/**
 * Decides who keeps a server's election link when a second connection claims its ID. Usually the server has restarted,
 * and its old connection is half-open. But the newcomer may be a clone with the same `myid`.
 *
 * The real server is the one at the configured address. Proxies and NAT can hide which one that is, so the newcomer
 * wins unless there is evidence against it.
 */
import type { Buffer } from 'node:buffer';
import type { Address, World } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { FirstReachableConnector } from '#15-fast-leader-election/connections/connect-first-reachable.js';
import type { ElectionConnection } from '#15-fast-leader-election/connections/election-connection.js';
import { formatAddress } from '#runtime/network-error.js';

/** Behind a proxy, a server that reconnects looks like a clone. But only a clone keeps retrying while the link works. */
const RETRIES = { count: 3, minIntervalMs: 1000, maxIntervalMs: 10_000 };

export interface Contest {
  readonly id: ServerId;
  /** At least one. */
  readonly configured: readonly Address[];
  readonly incumbent: ElectionConnection;
  readonly newcomer: ElectionConnection;
  /** Not called if the newcomer loses, in which case it is closed. @param message the last one that it sent meanwhile */
  onNewcomerWins(message: Buffer | null): void;
}

export class DuplicateIds {
  private readonly world: Pick<World, 'clock' | 'network' | 'log'>;
  private readonly probeTimeoutMs: number;
  /** Cancels the undecided contest for an ID. Both maps hold only members. */
  private readonly cancellations = new Map<ServerId, () => void>();
  private readonly rivalClaims = new Map<ServerId, { readonly count: number; readonly lastMs: number }>();

  constructor(world: Pick<World, 'clock' | 'network' | 'log'>, probeTimeoutMs: number) {
    this.world = world;
    this.probeTimeoutMs = probeTimeoutMs;
  }

  /** Connects to the configured address, to learn whether a server is running there and what its name resolves to. */
  decide({ id, configured, incumbent, newcomer, onNewcomerWins }: Contest): void {
    this.cancellations.get(id)?.();
    let lastMessage: Buffer | null = null;
    const cancel = (): void => {
      this.cancellations.delete(id);
      probe.stop();
      newcomer.destroy();
    };
    const finish = (host: string | null): void => {
      this.cancellations.delete(id);
      const evidenceFor = ({ advertised, remote }: ElectionConnection): number =>
        advertisedMatch(advertised, configured) + Number(remote.host === host);
      const margin = host === null ? 0 : evidenceFor(newcomer) - evidenceFor(incumbent);
      if (margin < 0 && incumbent.isOpen) {
        incumbent.isAtConfiguredAddress = true;
        this.onRivalClaim(id, newcomer, incumbent);
        newcomer.destroy();
      } else {
        newcomer.isAtConfiguredAddress = margin > 0;
        onNewcomerWins(lastMessage);
      }
    };
    newcomer.owner = {
      received: (_, message) => {
        lastMessage = message;
      },
      closed: cancel,
    };
    const timeouts = { connectTimeoutMs: this.probeTimeoutMs, nextAddressAfterMs: this.probeTimeoutMs };
    const probe = new FirstReachableConnector(this.world, configured, timeouts, {
      onConnected: (connection) => {
        connection.end();
        finish(connection.remote.host);
      },
      onFailed: () => finish(null),
    });
    this.cancellations.set(id, cancel);
  }

  onClosedByPeer(id: ServerId): void {
    this.rivalClaims.delete(id);
  }

  onRivalClaim(id: ServerId, newcomer: ElectionConnection, incumbent: ElectionConnection): void {
    const nowMs = this.world.clock.monotonicMs();
    const previous = this.rivalClaims.get(id) ?? { count: 0, lastMs: Number.NEGATIVE_INFINITY };
    if (nowMs - previous.lastMs < RETRIES.minIntervalMs) return;
    const count = nowMs - previous.lastMs > RETRIES.maxIntervalMs ? 1 : previous.count + 1;
    this.rivalClaims.set(id, { count, lastMs: nowMs });
    if (count !== RETRIES.count) return;
    const listens = newcomer.advertised.slice(0, 1).map((address) => ` (listening on ${formatAddress(address)})`);
    this.world.log.warn(
      `${formatAddress(newcomer.remote)}${listens.join('')} claims to be server ${id}, which is already connected at ` +
        `${formatAddress(incumbent.remote)}; two servers may have the same myid`,
    );
  }

  stop(): void {
    for (const cancel of [...this.cancellations.values()]) cancel();
  }
}

/** 1 if a peer advertises a configured address, −1 if it advertises only others, and 0 if it advertises none. */
export function advertisedMatch(advertised: readonly Address[], configured: readonly Address[]): number {
  if (advertised.length === 0) return 0;
  return advertised.some((one) => configured.some((other) => keyOf(one) === keyOf(other))) ? 1 : -1;
}

/** Whether two incoming connections look like those of one server. */
export const hasSameOrigin = (one: ElectionConnection, other: ElectionConnection): boolean =>
  one.remote.host === other.remote.host && one.advertised.map(keyOf).join() === other.advertised.map(keyOf).join();

const keyOf = (address: Address): string => formatAddress(address).toLowerCase();
