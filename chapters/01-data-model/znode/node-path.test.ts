import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { nodeName, parentPath, pathHash } from '#01-data-model/znode/node-path.js';

test.each([
  ['/', '/', ''],
  ['/a', '/', 'a'],
  ['/a/b', '/a', 'b'],
  ['/a/b/c', '/a/b', 'c'],
  ['/a/', '/a', ''],
  ['//', '/', ''],
  ['a', '/', 'a'],
  ['', '/', ''],
])('%j has the parent %j and the name %j', (path, parent, name) => {
  expect([parentPath(path), nodeName(path)]).toEqual([parent, name]);
});

test('interning returns the correct parent for many different paths', () => {
  const parents = Array.from({ length: 2000 }, (_, i) => `/${'x'.repeat(i % 40)}/${i % 7}/${i}`);
  for (const round of ['a', 'b']) {
    for (const parent of parents) expect(parentPath(`${parent}/${round}`)).toBe(parent);
  }
  const long = `/${'long'.repeat(1000)}`;
  expect(parentPath(`${long}/a`)).toBe(long);
});

test.each(['/a', '/a/b', '/a/b/c', '//'])('the parent of %j has the same hash whether or not it is cached', (path) => {
  const parent = parentPath(path);
  const asParent = pathHash(parent);
  pathHash('/somebody/else');
  expect(pathHash(parent)).toBe(asParent);
  expect(pathHash(path) === asParent).toBe(path === parent);
});

test('a walk up to the root finds the same parents and hashes as separate lookups', async () => {
  const paths = fc.array(fc.constantFrom('/', '/', 'a', '東', 'x'.repeat(200))).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(paths, (path) => {
      const walk: [string, number][] = [];
      for (let each = path; each !== '/'; each = parentPath(each)) walk.push([each, pathHash(each)]);
      for (const [i, [each, hash]] of walk.entries()) {
        pathHash('/somebody/else');
        expect([pathHash(each), walk[i + 1]?.[0] ?? '/']).toEqual([hash, parentOf(each)]);
      }
    }),
  );
});

const parentOf = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/'))) || '/';

/**
 * Pairs of names that collide under plain FNV-1a regardless of the upper 25 bits of the seed. There is one pair for
 * each value of the low seven bits, the only ones that an ASCII character interacts with. Found by brute force.
 */
const FNV_COLLISIONS = `
  05pvu=0c3ea 13yzx=1a6ad 01pfs=0ivja 005zx=0bpcd 036vu=0ayea 04uzx=0f2ad 053zx=0cpad 04pf8=0lrj6 01pwu=0c5fa
  026wu=0dwfa 015zx=0cpcd 046vu=0fyea 0k40p=1c04a 06rnw=0npba 05vl8=0mpd6 0mf9r=1ab3a 03pfs=0kvja 093vu=0gtea
  07wzx=0a6cd 135zx=1apcd 07rnw=0opba 06pf8=0nrj6 01ya8=0yki6 06pwu=0d5fa 032vu=0auea 04pvu=0b3ea 09rnw=0apba
  00rnw=0hpba 07vl8=0opd6 0m65v=1a23a 07uzx=0e2ad 043zx=0bpad 00wl8=0xqd6 00pwu=0b5fa 07yzx=0e6ad 002vu=0buea
  01pvu=0g3ea 115zx=1cpcd 05rnw=0mpba 04vl8=0lpd6 01uzx=0c2ad 023zx=0dpad 012vu=0cuea 082vu=0juea 02unw=0zwba
  06pfs=0nvja 055zx=0gpcd 006vu=0byea 036wu=0ewfa 09tzx=0g1cd 07pvu=0a3ea 132vu=1auea 07pfs=0ovja 06vl8=0npd6
  12pf8=1jrj6 06uzx=0d2ad 03pf8=0krj6 01wl8=0yqd6 09pfs=0avja 00pfs=0hvja 075zx=0epcd 00wzx=0f6cd 0jg3v=1ha5a
  04rnw=0lpba 103zx=1fpad 00uzx=0b2ad 013zx=0gpad 00pf8=0hrj6 146wu=1bwfa 112vu=1cuea 05pfs=0mvja 045zx=0fpcd
  0mc3p=1ae1a 02rnw=0jpba 01pf8=0irj6 133zx=1epad 05pwu=0g5fa 00yzx=0b6ad 052vu=0guea 02pvu=0d3ea 033zx=0epad
  02pf8=0jrj6 09pf8=0arj6 05tzx=0k3ad 076wu=0awfa 065zx=0dpcd 016vu=0cyea 175zx=1epcd 03vl8=0kpd6 0z8j8=1d562
  03pwu=0a5fa 06yzx=0d6ad 072vu=0euea 00pvu=0f3ea 00unw=0xwba 04pfs=0lvja 05wzx=0c6cd 15pfs=1mvja 01rnw=0ipba
  00vl8=0hpd6 143zx=1bpad 04pwu=0f5fa 03yzx=0a6ad 042vu=0fuea 105zx=1bpcd 02pfs=0jvja 01vl8=0ipd6 0k65v=1c23a
  05uzx=0g2ad 19vl8=1apd6 05pf8=0mrj6 00ya8=0xki6 03rnw=0kpba 02vl8=0jpd6 09vl8=0apd6 051wu=0ktfa 073zx=0apad
  062vu=0duea 03pvu=0e3ea 01unw=0ywba 035zx=0apcd 04wzx=0b6cd 03uzx=0a2ad 003zx=0fpad 07pf8=0orj6 02ya8=0zki6
  07pwu=0e5fa 046wu=0bwfa
`;

test('precomputed FNV-1a collisions do not collide in pathHash', () => {
  const pairs = FNV_COLLISIONS.trim()
    .split(/\s+/)
    .map((pair) => pair.split('=') as [string, string]);
  expect(pairs).toHaveLength(128);
  expect(pairs.filter(([one, other]) => pathHash(`/${one}`) === pathHash(`/${other}`))).toEqual([]);
});
