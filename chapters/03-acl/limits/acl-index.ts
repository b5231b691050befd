/**
 * Finds the entries of a long ACL that can apply to a client, without scanning the list. The index only narrows the list:
 * `AccessControl.permits` still decides.
 */
import type { Identities } from '#03-acl/access-control.js';
import { type AuthProvider, ipProvider } from '#03-acl/auth-providers.js';
import { addressBits, networkBits } from '#03-acl/schemes/ip-address.js';
import type { ACL, Id } from '#05-jute/records/data.js';

export class AclIndex {
  private readonly providers: ReadonlyMap<string, AuthProvider>;
  /** By scheme, then by id; for `ip`, by `networkBits`. Entries with the same key are merged into one. */
  private readonly entries = new Map<string, Map<string, ACL>>();
  /** The distinct lengths of the `ip` keys: at most 33 for IPv4 and 129 for IPv6. */
  private readonly prefixLengths = new Set<number>();

  constructor(acl: readonly ACL[], providers: ReadonlyMap<string, AuthProvider>) {
    this.providers = providers;
    for (const entry of acl) this.add(entry);
  }

  /** @returns every entry that matches one of the identities, and possibly others */
  candidates(identities: Identities): ACL[] {
    const matches = new Set<ACL | undefined>([this.entries.get('world')?.get('anyone')]);
    const unindexed = new Set<ReadonlyMap<string, ACL>>();
    for (const identity of identities) {
      const schemeEntries = this.entries.get(identity.scheme ?? '');
      if (schemeEntries === undefined) continue;
      const keys = this.keysFor(identity);
      if (keys === null) unindexed.add(schemeEntries);
      else for (const key of keys) matches.add(schemeEntries.get(key));
    }
    for (const schemeEntries of unindexed) for (const entry of schemeEntries.values()) matches.add(entry);
    return [...matches].filter((entry) => entry !== undefined);
  }

  private add(entry: ACL): void {
    const [scheme, id] = [entry.id.scheme ?? '', entry.id.id ?? ''];
    const key = scheme === ipProvider.scheme ? networkBits(id) : id;
    if (key === null) return;
    if (scheme === ipProvider.scheme) this.prefixLengths.add(key.length);
    const schemeEntries = this.entries.get(scheme) ?? new Map<string, ACL>();
    this.entries.set(scheme, schemeEntries);
    const existing = schemeEntries.get(key);
    schemeEntries.set(key, existing ? { id: existing.id, perms: existing.perms | entry.perms } : entry);
  }

  /** @returns null if any entry of the identity's scheme may match */
  private keysFor({ scheme, id }: Id): readonly string[] | null {
    if (scheme !== ipProvider.scheme) return this.providers.get(scheme ?? '')?.matchingIds?.(id ?? '') ?? null;
    const bits = addressBits(id ?? '');
    return bits === null ? [] : [...this.prefixLengths].map((length) => bits.slice(0, length));
  }
}
