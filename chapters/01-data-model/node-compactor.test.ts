/** Tests that the memory a tree pins is proportional to its live data, for any order of writes. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const STAT_BYTES = 60;
/** Slabs that are being filled, or that the compactor has yet to reach. */
const SLACK_BYTES = 100_000;

class Workload {
  readonly tree = DataTree.fresh({ extendedTypes: false, digest: false });
  private readonly expected = new Map<string, { readonly data: Buffer; readonly mzxid: bigint }>();
  private lastZxid = zxid(0n);

  create(path: string, data: Buffer): void {
    this.tree.createNode(path, data, null, newStat(this.nextZxid(), 0, NO_SESSION), -1);
    this.expected.set(path, { data, mzxid: this.lastZxid });
  }

  setData(path: string, data: Buffer): void {
    this.tree.setData(path, data, 1, this.nextZxid(), 0);
    this.expected.set(path, { data, mzxid: this.lastZxid });
  }

  delete(path: string): void {
    this.tree.deleteNode(path, this.nextZxid());
    this.expected.delete(path);
  }

  /** Asserts that every node is intact and that the backing buffers are at most three times the size of the records. */
  check(otherRecordBytes = 0): void {
    const pinned = new Set<ArrayBufferLike>();
    let liveBytes = otherRecordBytes;
    for (const [path, { data, mzxid }] of this.expected) {
      const node = this.tree.require(path);
      if (node.mzxid !== mzxid || !node.data?.equals(data)) expect.fail(`${path} differs from what was written`);
      pinned.add(node.data.buffer);
      liveBytes += STAT_BYTES + data.length;
    }
    const pinnedBytes = [...pinned].reduce((sum, { byteLength }) => sum + byteLength, 0);
    expect(pinnedBytes).toBeLessThan(3 * liveBytes + SLACK_BYTES);
  }

  private nextZxid(): typeof this.lastZxid {
    this.lastZxid = zxid(this.lastZxid + 1n);
    return this.lastZxid;
  }
}

/** From Node's buffer pool if it is short, like data decoded from a request. */
const dataOf = (text: string, bytes: number): Buffer => Buffer.allocUnsafe(bytes).fill(text);

test.each([10, 250, 300, 3000])(
  'memory stays bounded when nodes of %i bytes are created between many setData calls',
  (bytes) => {
    const workload = new Workload();
    workload.create('/hot', dataOf('hot', 1));
    for (let i = 0; i < 500; i++) {
      workload.create(`/n${i}`, dataOf(`${i}`, bytes));
      for (let j = 0; j < 53; j++) workload.setData('/hot', dataOf(`${j}`, 250));
    }
    workload.check();
  },
);

test.each([
  ['oldest first', (i: number) => i],
  ['newest first', (i: number) => 19_999 - i],
  ['scattered', (i: number) => (i * 7919) % 20_000],
])('the few survivors of a mass deletion do not pin their slabs (%s)', (_, order) => {
  const workload = new Workload();
  for (let i = 0; i < 20_000; i++) workload.create(`/n${i}`, dataOf(`${i}`, 20));
  for (let i = 0; i < 20_000; i++) if (order(i) % 100 !== 0) workload.delete(`/n${order(i)}`);
  workload.check();
});

test("small nodes do not pin a slab after their neighbors' data outgrows it", () => {
  const workload = new Workload();
  const large = Buffer.alloc(5000);
  for (let i = 0; i < 1000; i++) {
    workload.create(`/small${i}`, dataOf(`${i}`, 10));
    workload.tree.createNode(`/grows${i}`, dataOf('x', 4000), null, newStat(zxid(1n), 0, NO_SESSION), -1);
  }
  for (let i = 0; i < 1000; i++) workload.tree.setData(`/grows${i}`, large, 1, zxid(2n), 0);
  workload.check(1000 * STAT_BYTES);
});

test('large data that arrives as a view does not pin the underlying buffer', () => {
  const workload = new Workload();
  for (let i = 0; i < 20; i++) workload.create(`/n${i}`, Buffer.alloc(100_000, `${i}`).subarray(0, 5000));
  workload.check();
});

test.each([1, 2, 3])('memory stays bounded under random creates, setData calls and deletes (seed %i)', (seed) => {
  const random = new SeededRandom(`compactor-${seed}`);
  const workload = new Workload();
  for (let i = 1; i <= 30_000; i++) {
    const path = `/n${random.integer(2 ** (1 + random.integer(12)))}`;
    const data = dataOf(`${i}`, random.integer(2 ** (1 + random.integer(13))));
    if (!workload.tree.get(path)) workload.create(path, data);
    else if (random.withProbability(0.3)) workload.delete(path);
    else workload.setData(path, data);
    if (i % 5000 === 0) workload.check();
  }
});
