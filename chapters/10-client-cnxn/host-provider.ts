/**
 * Which server to try next. The list has each server once, and is shuffled once, so that many clients with the same list
 * spread over all servers; then it goes round. Who has tried them all in vain, or lost a connection and gone round since,
 * waits before the next round.
 *
 * @apache client.StaticHostProvider
 */
import { invariant } from '#00-introduction/invariant.js';
import type { Address, Random } from '#00-introduction/world.js';
import { addressText } from '#runtime/network-error.js';

export interface Attempt {
  readonly address: Address;
  /** Whether a whole round has gone by without success: time for a pause. */
  readonly startsNewRound: boolean;
}

/** A client that leaves its server for the sake of balance: where it may go, before the rounds begin again. */
interface Move {
  readonly kept: Address[];
  readonly added: Address[];
  /** How often it takes one of those that were in the list before, while there are both. */
  readonly keptChance: number;
}

export class HostProvider {
  private readonly random: Random;
  private addresses: readonly Address[];
  private current = -1;
  /** Where the round began: the last server that answered. */
  private roundStart = -1;
  private move: Move | null = null;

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

  next(): Attempt {
    const wasMoving = this.move !== null;
    const target = this.nextOfMove();
    if (target) {
      this.current = this.indexOf(target);
      return { address: target, startsNewRound: false };
    }
    this.current = (this.current + 1) % this.addresses.length;
    const startsNewRound = wasMoving || this.current === this.roundStart;
    if (this.roundStart === -1) this.roundStart = 0;
    return { address: this.addresses[this.current] as Address, startsNewRound };
  }

  /** The next attempt goes there. */
  prefer(address: Address): void {
    this.move = { kept: [address], added: [], keptChance: 1 };
  }

  /** The last attempt was a success. */
  onConnected(): void {
    this.roundStart = this.current;
    this.move = null;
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
    const before = this.addresses;
    const after = this.shuffled(addresses);
    const mine = server ?? (before[Math.max(0, this.current)] as Address);
    const kept = after.filter((address) => has(before, address));
    const added = after.filter((address) => !has(before, address));
    const isStillThere = has(after, mine);
    const grows = after.length > before.length;
    const stays = isStillThere && (!grows || this.happens(before.length / after.length));
    // Who has to move, and how many of them the kept servers lack to the level of the new list.
    const moving = after.length * (before.length - kept.length);
    const lacking = kept.length * (before.length - after.length);
    const keptChance = grows || moving === 0 ? 0 : lacking / moving;
    this.addresses = after;
    this.current = stays ? this.indexOf(mine) : -1;
    this.roundStart = this.current;
    this.move = stays ? null : { kept, added, keptChance };
    return !stays;
  }

  private nextOfMove(): Address | undefined {
    if (!this.move) return undefined;
    const { kept, added, keptChance } = this.move;
    const takesKept = added.length === 0 || (kept.length > 0 && this.happens(keptChance));
    const target = (takesKept ? kept : added).shift();
    if (!target) this.move = null;
    return target;
  }

  private indexOf(address: Address): number {
    return this.addresses.findIndex((other) => isSame(other, address));
  }

  private happens(chance: number): boolean {
    return this.random.integer(2 ** 32) < chance * 2 ** 32;
  }

  /** Each once. */
  private shuffled(addresses: readonly Address[]): Address[] {
    invariant('client-knows-a-server', addresses.length > 0);
    const result = [...new Map(addresses.map((address) => [addressText(address), address])).values()];
    for (let i = result.length - 1; i > 0; i--) {
      const j = this.random.integer(i + 1);
      [result[i], result[j]] = [result[j] as Address, result[i] as Address];
    }
    return result;
  }
}

const isSame = (one: Address, other: Address): boolean => one.host === other.host && one.port === other.port;
const has = (addresses: readonly Address[], address: Address): boolean =>
  addresses.some((other) => isSame(other, address));
