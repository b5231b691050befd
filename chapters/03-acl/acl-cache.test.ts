import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { AclCache, OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import type { ACL } from '#05-jute/records/data.js';

const entry = (perms: number, scheme: string, id: string): ACL => ({ perms, id: { scheme, id } });

const ALICE = [entry(31, 'digest', 'alice:x')];
const BOB = [entry(31, 'digest', 'bob:y')];
const DENY_ALL = [entry(0, 'world', 'anyone')];

/** All cached ACLs with their ids. */
const entriesOf = (cache: AclCache): [number, ACL[]][] => [...cache.entries()].map(({ id, acl }) => [id, acl]);

const copyOf = (acl: readonly ACL[]): ACL[] => structuredClone([...acl]);

describe('ACLs', () => {
  test('share an id only if they are equal', () => {
    const cache = new AclCache();
    expect([cache.acquire(ALICE), cache.acquire(BOB), cache.acquire(copyOf(ALICE))]).toEqual([1, 2, 1]);
    expect([cache.list(1), cache.list(2)]).toEqual([ALICE, BOB]);
    expect(cache.acquire([...ALICE, ...BOB])).not.toBe(cache.acquire([...BOB, ...ALICE]));
  });

  test('get distinct ids whatever characters their identities contain', async () => {
    const cache = new AclCache();
    const lists = [
      [entry(31, 'digest', 'a'), entry(31, 'world', 'anyone')],
      [entry(31, 'digest', 'a\n31\nworld\nanyone')],
      [entry(31, 'digest', 'a 31 world anyone')],
      [entry(31, 'digest', 'a 31 5:world 6:anyone')],
      [entry(31, 'digest', '')],
      [entry(31, '', 'digest')],
      [entry(3, '1digest', '')],
      [],
    ];
    expect(new Set(lists.map((acl) => cache.acquire(acl))).size).toBe(lists.length);
    const text = fc.oneof(fc.string(), fc.constantFrom(' ', ':', '1', '1:', '\n', '-'));
    const list = fc.array(fc.tuple(fc.nat(31), text, text), { maxLength: 3 });
    await fc.assert(
      fc.property(list, list, (first, second) => {
        const isEqual = JSON.stringify(first) === JSON.stringify(second);
        const use = (tuples: typeof first) => fresh.acquire(tuples.map((tuple) => entry(...tuple)));
        const fresh = new AclCache();
        expect(use(first) === use(second)).toBe(isEqual);
      }),
    );
  });

  test('that are null use a reserved id and need no cache entry', () => {
    const cache = new AclCache();
    expect(cache.acquire(null)).toBe(OPEN_UNSAFE_ACL_ID);
    cache.addUsage(OPEN_UNSAFE_ACL_ID);
    cache.release(OPEN_UNSAFE_ACL_ID);
    expect([cache.list(OPEN_UNSAFE_ACL_ID), cache.has(OPEN_UNSAFE_ACL_ID)]).toEqual([null, true]);
    expect(entriesOf(cache)).toEqual([]);
  });

  test('that are missing from the cache deny all access', () => {
    const cache = new AclCache();
    expect([cache.has(5), cache.list(5)]).toEqual([false, DENY_ALL]);
  });
});

describe('an ACL', () => {
  test('stays cached while it is referenced, and its id is never reused', () => {
    const cache = new AclCache();
    const id = cache.acquire(ALICE);
    cache.acquire(ALICE);
    cache.release(id);
    expect(entriesOf(cache)).toEqual([[id, ALICE]]);
    cache.release(id);
    expect(entriesOf(cache)).toEqual([]);
    cache.release(id);
    expect(cache.acquire(BOB)).toBe(id + 1);
    expect(cache.acquire(ALICE)).toBe(id + 2);
  });
});

describe('a restored cache', () => {
  function restored(...lists: [number, ACL[]][]): AclCache {
    const cache = new AclCache();
    for (const [id, acl] of lists) cache.restore(id, acl);
    return cache;
  }

  test('keeps the restored ids, and assigns new ids above the largest', () => {
    const cache = restored([7, ALICE], [3, BOB]);
    cache.addUsage(7);
    expect(cache.list(7)).toEqual(ALICE);
    expect(cache.acquire(copyOf(ALICE))).toBe(7);
    expect(cache.acquire(BOB)).toBe(3);
    expect(cache.acquire([])).toBe(8);
  });

  test('purges only unreferenced ACLs', () => {
    const cache = restored([1, ALICE], [2, BOB]);
    cache.addUsage(2);
    cache.purgeUnused();
    expect(entriesOf(cache)).toEqual([[2, BOB]]);
    expect(cache.acquire(ALICE)).toBe(3);
  });

  test('counts the references to an ACL', () => {
    const cache = restored([1, ALICE]);
    cache.addUsage(1);
    cache.addUsage(1);
    cache.release(1);
    expect(cache.has(1)).toBe(true);
    cache.release(1);
    expect(cache.has(1)).toBe(false);
  });

  test('does not reuse the id of a missing ACL', () => {
    const cache = restored([1, ALICE]);
    cache.addUsage(1);
    cache.addUsage(6);
    expect(cache.acquire(BOB)).toBe(7);
    cache.release(6);
    expect(cache.list(7)).toEqual(BOB);
  });

  test('accepts the same ACL under two ids, and evicts each separately', () => {
    const cache = restored([1, ALICE], [2, copyOf(ALICE)]);
    cache.addUsage(1);
    cache.addUsage(2);
    cache.release(1);
    expect(cache.acquire(ALICE)).toBe(2);
    expect(entriesOf(cache)).toEqual([[2, ALICE]]);
  });
});

test('after any sequence of acquires and releases, ids in use resolve correctly and unused ACLs are evicted', async () => {
  const lists: (ACL[] | null)[] = [null, ALICE, BOB, [], [...ALICE, ...BOB]];
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), fc.nat(lists.length - 1))), (actions) => {
      const cache = new AclCache();
      const used: [number, number][] = [];
      for (const [releases, index] of actions) {
        if (!releases) used.push([cache.acquire(lists[index] as ACL[] | null), index]);
        else if (used.length > 0) cache.release((used.splice(index % used.length, 1)[0] as [number, number])[0]);
        for (const [id, listIndex] of used) expect(cache.list(id)).toEqual(lists[listIndex]);
        const inUse = new Set(used.map(([id]) => id).filter((id) => id !== OPEN_UNSAFE_ACL_ID));
        expect(entriesOf(cache).map(([id]) => id)).toEqual([...inUse].sort((a, b) => a - b));
      }
    }),
  );
});
