import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DataNode, newStat, SHORT_DATA_BYTES } from '#01-data-model/data-node.js';
import { nodeDigest, TreeDigest } from '#01-data-model/digest/tree-digest.js';
import type { StatPersisted } from '#05-jute/records/data.js';
import { NO_SESSION, NO_ZXID, sessionId, zxid } from '#06-network-protocol/ids.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

function nodeAt(path: string): DataNode {
  const node = new DataNode(null, 1, newStat(NO_ZXID, 0, NO_SESSION));
  node.path = path;
  return node;
}

test.each(['/', '/payout'])('the children of %s stay in insertion order when any of them is removed', (path) => {
  const random = new SeededRandom(path);
  const parent = nodeAt(path);
  const expected: DataNode[] = [];
  const prefix = path === '/' ? path : `${path}/`;
  const reached = { only: 0, first: 0, last: 0, middle: 0 };
  for (let i = 0; i < 2000; i++) {
    if (expected.length === 0 || (expected.length < 5 && random.withProbability(0.5))) {
      const child = nodeAt(`${prefix}n${i}`);
      parent.addChild(child);
      expected.push(child);
    } else {
      const index = random.integer(expected.length);
      const [child] = expected.splice(index, 1);
      parent.removeChild(child as DataNode);
      if (expected.length === 0) reached.only++;
      else if (index === 0) reached.first++;
      else if (index === expected.length) reached.last++;
      else reached.middle++;
    }
    expect(parent.children).toEqual(expected.map((child) => child.path.slice(prefix.length)));
    expect(parent.childCount).toBe(expected.length);
  }
  expect(Math.min(...Object.values(reached))).toBeGreaterThan(20);
});

const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const int = fc.integer();
const anyStat = fc.record({
  czxid: long.map(zxid),
  mzxid: long.map(zxid),
  pzxid: long.map(zxid),
  ephemeralOwner: long.map(sessionId),
  version: int,
  cversion: int,
  aversion: int,
  ctime: fc.maxSafeInteger(),
  mtime: fc.maxSafeInteger(),
});
/** Null, very short data, or data whose length is close to `SHORT_DATA_BYTES`. */
const anyData = fc.option(
  fc.oneof(
    fc.uint8Array({ maxLength: 20 }),
    fc.uint8Array({ minLength: SHORT_DATA_BYTES - 2, maxLength: SHORT_DATA_BYTES + 2 }),
  ),
);
const statOf = (node: DataNode): StatPersisted => {
  const { czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, pzxid } = node;
  return { czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, pzxid };
};
const bufferOf = (data: Uint8Array | null): Buffer | null => (data === null ? null : Buffer.from(data));

test('a node returns the stat and data that were set last, and does not affect other nodes', async () => {
  const change = fc.record({ index: fc.nat(9), stat: anyStat, data: anyData });
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 40 }), (changes) => {
      const nodes = Array.from({ length: 10 }, () => nodeAt('/payout'));
      const expected: { stat: StatPersisted; data: Buffer | null }[] = nodes.map((node) => ({
        stat: statOf(node),
        data: null,
      }));
      const returnedBuffers: [Buffer | null, string | undefined][] = [];
      for (const { index, stat, data } of changes) {
        const node = nodes[index] as DataNode;
        Object.assign(node, stat);
        node.data = bufferOf(data);
        expected[index] = { stat, data: bufferOf(data) };
        returnedBuffers.push([node.data, node.data?.toString('hex')]);
        expect(nodes.map((node) => ({ stat: statOf(node), data: node.data }))).toEqual(expected);
      }
      // A buffer that is still referenced, for example by an in-flight reply, must not change.
      expect(returnedBuffers.map(([data]) => data?.toString('hex'))).toEqual(returnedBuffers.map(([, hex]) => hex));
    }),
  );
});

test("a node's digest does not depend on its memory layout", async () => {
  await fc.assert(
    fc.property(anyStat, anyData, (stat, data) => {
      const digest = new TreeDigest();
      const node = new DataNode(bufferOf(data), 1, stat);
      node.path = '/payout';
      digest.onNodeAdded(node);
      expect(digest.of(node)).toBe(nodeDigest('/payout', data, stat));
    }),
  );
});

test('a node returns its latest data after many updates', () => {
  const node = nodeAt('/payout');
  for (let i = 0; i < 2000; i++) {
    node.data = Buffer.from(`batch ${i}`);
    expect(node.data?.toString()).toBe(`batch ${i}`);
  }
});

test('the encoded list of children is shared until a child is added or removed', () => {
  const parent = nodeAt('/payout');
  const encoded = (): Buffer => parent.encodedChildren((names) => Buffer.from(names.join()));
  const first = nodeAt('/payout/a');
  parent.addChild(first);
  expect(encoded()).toBe(encoded());
  parent.addChild(nodeAt('/payout/bcd'));
  expect([encoded().toString(), parent.childNameCharacters]).toEqual(['a,bcd', 4]);
  parent.removeChild(first);
  expect([encoded().toString(), parent.childNameCharacters]).toEqual(['bcd', 3]);
});
