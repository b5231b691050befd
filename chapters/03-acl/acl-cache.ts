/**
 * A reference-counted cache of ACLs. Thousands of nodes share a handful of ACLs, so each ACL is stored once under an
 * id, and nodes store only that id.
 *
 * Invariants: equal ACLs have the same id, and an id in use always refers to the same ACL. Ids are written to
 * snapshots, so after loading one, new ids continue above the largest id seen. That includes ids that a node refers to
 * but the table lacks, which a fuzzy snapshot can contain until the log is replayed.
 *
 * @apache server.ReferenceCountedACLCache
 */

import { reportMemoryGrowth } from '#01-data-model/memory/memory-growth.js';
import { PathMap } from '#01-data-model/path-map.js';
import type { ACL } from '#05-jute/records/data.js';
import { ANYONE_ID_UNSAFE } from '#06-network-protocol/znode/acls.js';

/** The id of the null ACL, which permits everything. */
export const OPEN_UNSAFE_ACL_ID = -1;

interface Entry {
  readonly id: number;
  readonly acl: ACL[];
  readonly key: string;
  refCount: number;
}

export class AclCache {
  /** Unlike a `Map`, it stays fast with very long keys. */
  private readonly byKey = new PathMap<Entry>();
  private readonly byId = new Map<number, Entry>();
  private lastId = 0;
  /** The most recently acquired entry, which is usually the next one too. */
  private lastUsed: Entry | null = null;

  /** Returns the id of an ACL and increments its reference count. Null is the open ACL. */
  acquire(acl: ACL[] | null): number {
    if (acl === null) return OPEN_UNSAFE_ACL_ID;
    const entry = this.lastUsed?.acl === acl ? this.lastUsed : this.entryOf(acl);
    this.lastUsed = entry;
    entry.refCount++;
    return entry.id;
  }

  /** Increments the reference count of an id, as when loading a snapshot. */
  addUsage(id: number): void {
    const entry = this.byId.get(id);
    if (entry) entry.refCount++;
    else if (id > this.lastId) this.lastId = id;
  }

  /** Decrements the reference count, and evicts the ACL when it reaches zero. */
  release(id: number): void {
    const entry = this.byId.get(id);
    if (entry && --entry.refCount <= 0) this.drop(entry);
  }

  /** Returns null for the open ACL. An unknown id yields an ACL that denies all access. */
  list(id: number): ACL[] | null {
    return id === OPEN_UNSAFE_ACL_ID ? null : (this.byId.get(id)?.acl ?? DENY_ALL);
  }

  has(id: number): boolean {
    return id === OPEN_UNSAFE_ACL_ID || this.byId.has(id);
  }

  /** Every ACL with its id, as stored in a snapshot. */
  *entries(): IterableIterator<{ id: number; acl: ACL[] }> {
    for (const { id, acl } of this.byId.values()) yield { id, acl };
  }

  /** Adds an ACL read from a snapshot, with a reference count of zero. */
  restore(id: number, acl: ACL[]): void {
    this.lastId = Math.max(this.lastId, id);
    this.add(id, acl, keyOf(acl));
  }

  /** Evicts unreferenced ACLs, which a snapshot may contain. */
  purgeUnused(): void {
    for (const entry of this.byId.values()) {
      if (entry.refCount === 0) this.drop(entry);
    }
  }

  private entryOf(acl: ACL[]): Entry {
    const key = keyOf(acl);
    return this.byKey.get(key) ?? this.add(++this.lastId, acl, key);
  }

  private add(id: number, acl: ACL[], key: string): Entry {
    reportMemoryGrowth(4 * key.length);
    const entry: Entry = { id, acl, key, refCount: 0 };
    this.byId.set(id, entry);
    this.byKey.set(key, entry);
    return entry;
  }

  private drop(entry: Entry): void {
    this.byId.delete(entry.id);
    // A snapshot may contain the same ACL under two ids.
    if (this.byKey.get(entry.key) === entry) this.byKey.delete(entry.key);
    if (this.lastUsed === entry) this.lastUsed = null;
  }
}

const DENY_ALL: ACL[] = [{ perms: 0, id: { ...ANYONE_ID_UNSAFE } }];

/** Length prefixes give distinct ACLs distinct keys, whatever characters their ids contain. */
function keyOf(acl: readonly ACL[]): string {
  let key = '';
  for (const { perms, id } of acl) key += `${perms} ${keyPart(id.scheme)} ${keyPart(id.id)} `;
  return key;
}

const keyPart = (text: string | null): string => (text === null ? '-' : `${text.length}:${text}`);
