/**
 * Resolves host names so that a DNS outage does not become an outage of the ensemble.
 *
 * - Every request asks DNS again, so a host that has moved is found at its new address at once.
 * - If the lookup fails, or takes longer than `SLOW_LOOKUP_MS`, the request gets the name's last good addresses. The lookup
 *   continues in the background.
 * - A name has at most one lookup in flight, which all requests for it share.
 *
 * @apache server.quorum.QuorumPeer.QuorumServer#recreateSocketAddresses
 */
import { type Clock, type Log, NetworkError } from '#00-introduction/world.js';

export interface HostAddress {
  readonly address: string;
  readonly family: number;
}

/** @returns at least one address, in the order that the system prefers */
export type Lookup = (host: string) => Promise<readonly HostAddress[]>;

export interface Resolution {
  readonly addresses: readonly HostAddress[];
  /** Set if `addresses` come from an earlier lookup: the result of the current one, or null if that fails. */
  readonly refreshed?: Promise<readonly HostAddress[] | null>;
}

interface Entry {
  lastGood: readonly HostAddress[] | null;
  lookup: { readonly result: Promise<readonly HostAddress[]>; readonly startedMs: number } | null;
  /** Whether the current outage has been logged. */
  hasWarned: boolean;
}

/** How long a request waits for a lookup when an earlier result is available. */
export const SLOW_LOOKUP_MS = 200;
/** A peer can name any host in its initial message on the election port. */
export const MAX_NAMES = 1024;

export class HostResolver {
  private readonly clock: Clock;
  private readonly lookup: Lookup;
  /** The least recently used name comes first. */
  private readonly entries = new Map<string, Entry>();

  constructor(clock: Clock, lookup: Lookup) {
    this.clock = clock;
    this.lookup = lookup;
  }

  /** @throws the lookup's error, as a rejection, if the name has never been resolved */
  async resolve(host: string, log: Log): Promise<Resolution> {
    const entry = this.entryOf(host);
    entry.lookup ??= { result: this.startLookup(host, entry), startedMs: this.clock.monotonicMs() };
    const { result, startedMs } = entry.lookup;
    const { lastGood } = entry;
    if (lastGood === null) return { addresses: await result };
    try {
      const addresses = await this.withDeadline(startedMs + SLOW_LOOKUP_MS, result);
      entry.hasWarned = false;
      return { addresses };
    } catch (error) {
      if (!entry.hasWarned) {
        const lastKnown = lastGood.map(({ address }) => address).join(', ');
        log.warn(`cannot resolve ${host} (${(error as Error).message}); using its last known address, ${lastKnown}`);
      }
      entry.hasWarned = true;
      return { addresses: lastGood, refreshed: result.catch(() => null) };
    }
  }

  private startLookup(host: string, entry: Entry): Promise<readonly HostAddress[]> {
    return this.lookup(host)
      .then((addresses) => {
        entry.lastGood = addresses;
        return addresses;
      })
      .finally(() => {
        entry.lookup = null;
      });
  }

  private withDeadline<T>(deadlineMs: number, result: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const remainingMs = Math.max(0, deadlineMs - this.clock.monotonicMs());
      const timer = this.clock.schedule(remainingMs, () => reject(new Error(`no answer within ${SLOW_LOOKUP_MS} ms`)));
      void result.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  private entryOf(host: string): Entry {
    const entry = this.entries.get(host) ?? { lastGood: null, lookup: null, hasWarned: false };
    if (!this.entries.delete(host) && this.entries.size >= MAX_NAMES) this.evict();
    this.entries.set(host, entry);
    return entry;
  }

  /** Names that have never been resolved go first, so that a flood of them cannot push out a member's address. */
  private evict(): void {
    const idle = [...this.entries].filter(([, { lookup }]) => lookup === null);
    const [host] = idle.find(([, { lastGood }]) => lastGood === null) ?? idle[0] ?? [];
    if (host === undefined) throw new NetworkError('EAI_AGAIN', `${MAX_NAMES} other lookups are waiting for DNS`);
    this.entries.delete(host);
  }
}
