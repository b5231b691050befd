/**
 * Which server to try next. The list has each server once, and is shuffled once, so that many clients with the same list
 * spread over all servers; then it goes round. Who has tried them all in vain, or lost a connection and gone round since,
 * waits before the next round.
 *
 * @apache client.StaticHostProvider
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Random } from '#00-introduction/world.js';
import { formatAddress } from '#runtime/network-error.js';

export interface ConnectAttempt {
  readonly address: Address;
  /** Whether a whole round has gone by without success: time for a pause. */
  readonly startsNewRound: boolean;
}

/** A client that leaves its server for the sake of balance: where it may go, before the rounds begin again. */
interface Rebalance {
  readonly oldServers: Address[];
  readonly newServers: Address[];
  /** How often it takes one of those that were in the list before, while there are both. */
  readonly oldServerProbability: number;
}

export class HostProvider {
  private readonly random: Random;
  private addresses: readonly Address[];
  private currentIndex = -1;
  /** Where the round began: the last server that answered. */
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

  /** The next attempt goes there. */
  prefer(address: Address): void {
    this.rebalance = { oldServers: [address], newServers: [], oldServerProbability: 1 };
  }

  /** The last attempt was a success. */
  onConnected(): void {
    this.roundStartIndex = this.currentIndex;
    this.rebalance = null;
  }

  /**
   * Takes another list, for all clients at about the same time. They were spread evenly over the old list, and are to be so
   * over the new one, with as few of them moving as possible:
   *
   * - More servers than before: of n clients on n servers, m - n of m have to go, and only to servers that are new.
   * - As many or fewer: who has its server still stays there. The others fill up each server to the same level, and so the
   *   new ones, which have nobody, take more of them.
   * @param server to which the client is connected, or was last; null when it never was
   * @returns whether the client has to leave that server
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
    // Who has to move, and how many of them the kept servers lack to the level of the new list.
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

  /** Each once. */
  private shuffled(addresses: readonly Address[]): Address[] {
    invariant('client-knows-a-server', addresses.length > 0);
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
