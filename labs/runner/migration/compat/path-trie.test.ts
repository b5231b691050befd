import fc from 'fast-check';
import { expect, test } from 'vitest';
import { PathTrie } from '#01-data-model/quota/path-trie.js';
import { parentPath } from '#01-data-model/znode/node-path.js';

const path = fc
  .array(fc.constantFrom('a', 'b', 'ab'), { minLength: 1, maxLength: 5 })
  .map((names) => `/${names.join('/')}`);

/** The reference implementation, which walks up through the ancestors. */
function nearest(members: ReadonlySet<string>, from: string): string | null {
  for (let ancestor = from; ancestor !== '/'; ancestor = parentPath(ancestor))
    if (members.has(ancestor)) return ancestor;
  return null;
}

test('longestPrefix returns the nearest stored ancestor after any sequence of adds and deletes', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.boolean(), path)), fc.array(path), (changes, queries) => {
      const trie = new PathTrie();
      const members = new Set<string>();
      for (const [isAdded, member] of changes) {
        if (isAdded) trie.add(member);
        else trie.delete(member);
        if (isAdded) members.add(member);
        else members.delete(member);
      }
      for (const from of [...queries, ...members, '/']) expect(trie.longestPrefix(from)).toBe(nearest(members, from));
    }),
  );
});
