/**
 * Chooses the next server to connect to. The list is deduplicated and shuffled once, so that clients with the same
 * connect string spread over all servers, and is then used round-robin. After a full round without a successful
 * connection, the client backs off.
 *
 * @apache client.StaticHostProvider
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Random } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

export interface ConnectAttempt {
  readonly address: Address;
  /** Whether a full round has failed, so that the client should back off before this attempt. */
  readonly startsNewRound: boolean;
}

/** The candidates for a client that is moving to another server. They are tried before round-robin resumes. */
interface Rebalance {
  readonly oldServers: Address[];
  readonly newServers: Address[];
  /** The probability of choosing from `oldServers` while both lists are non-empty. */
  readonly oldServerProbability: number;
}

export class HostProvider {
  private readonly random: Random;
  private addresses: readonly Address[];
  private currentIndex = -1;
  /** The index at which the round started: that of the last successful connection. */
  private roundStartIndex = -1;
  private rebalance: Rebalance | null = null;

  constructor(addresses: readonly Address[], random: Random) {
    this.random = random;
    this.addresses = this.shuffled(addresses);
  }

  get size(): number {
    return this.addresses.length;
  }

  get all(): readonly Address[] {
    return this.addresses;
  }

  next(): ConnectAttempt {
    const wasRebalancing = this.rebalance !== null;
    const target = this.nextRebalanceTarget();
    if (target) {
      this.currentIndex = this.indexOf(target);
      return { address: target, startsNewRound: false };
    }
    this.currentIndex = (this.currentIndex + 1) % this.addresses.length;
    const startsNewRound = wasRebalancing || this.currentIndex === this.roundStartIndex;
    if (this.roundStartIndex === -1) this.roundStartIndex = 0;
    return { address: this.addresses[this.currentIndex] as Address, startsNewRound };
  }

  /** Makes `address` the target of the next attempt. */
  prefer(address: Address): void {
    this.rebalance = { oldServers: [address], newServers: [], oldServerProbability: 1 };
  }

  /** Records that the last attempt succeeded. */
  onConnected(): void {
    this.roundStartIndex = this.currentIndex;
    this.rebalance = null;
  }

  /**
   * Replaces the server list and rebalances. All clients are assumed to receive the new list at about the same time and
   * to be spread evenly over the old one. The goal is an even spread over the new list with as few moves as possible:
   *
   * - If the list grows from n to m servers, a client moves with probability (m - n) / m, and only to a new server.
   * - Otherwise, a client stays if its server is still listed. The displaced clients bring every server to the same
   *   load, so the new servers, which start empty, receive more of them.
   * @param server the current or most recent server; null if there is none
   * @returns whether the client must leave that server
   */
  update(addresses: readonly Address[], server: Address | null): boolean {
    const oldList = this.addresses;
    const newList = this.shuffled(addresses);
    const currentServer = server ?? (oldList[Math.max(0, this.currentIndex)] as Address);
    const oldServers = newList.filter((address) => includesAddress(oldList, address));
    const newServers = newList.filter((address) => !includesAddress(oldList, address));
    const isStillListed = includesAddress(newList, currentServer);
    const grows = newList.length > oldList.length;
    const stays = isStillListed && (!grows || this.randomBoolean(oldList.length / newList.length));
    // The load from removed servers, and how much of it the remaining old servers need to reach the new average.
    const displacedLoad = newList.length * (oldList.length - oldServers.length);
    const oldServerDeficit = oldServers.length * (oldList.length - newList.length);
    const oldServerProbability = grows || displacedLoad === 0 ? 0 : oldServerDeficit / displacedLoad;
    this.addresses = newList;
    this.currentIndex = stays ? this.indexOf(currentServer) : -1;
    this.roundStartIndex = this.currentIndex;
    this.rebalance = stays ? null : { oldServers, newServers, oldServerProbability };
    return !stays;
  }

  private nextRebalanceTarget(): Address | undefined {
    if (!this.rebalance) return undefined;
    const { oldServers, newServers, oldServerProbability } = this.rebalance;
    const useOldServer = newServers.length === 0 || (oldServers.length > 0 && this.randomBoolean(oldServerProbability));
    const target = (useOldServer ? oldServers : newServers).shift();
    if (!target) this.rebalance = null;
    return target;
  }

  private indexOf(address: Address): number {
    return this.addresses.findIndex((other) => isSameAddress(other, address));
  }

  private randomBoolean(probability: number): boolean {
    return this.random.integer(2 ** 32) < probability * 2 ** 32;
  }

  /** Removes duplicates and applies a Fisher-Yates shuffle. */
  private shuffled(addresses: readonly Address[]): Address[] {
    invariant('server-list-not-empty', addresses.length > 0);
    const result = [...new Map(addresses.map((address) => [formatAddress(address), address])).values()];
    for (let i = result.length - 1; i > 0; i--) {
      const j = this.random.integer(i + 1);
      [result[i], result[j]] = [result[j] as Address, result[i] as Address];
    }
    return result;
  }
}

const isSameAddress = (address: Address, other: Address): boolean =>
  address.host === other.host && address.port === other.port;
const includesAddress = (addresses: readonly Address[], address: Address): boolean =>
  addresses.some((other) => isSameAddress(other, address));
