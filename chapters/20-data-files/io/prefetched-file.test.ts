import { Buffer } from 'node:buffer';
import { expect, test, vi } from 'vitest';
import { PrefetchedFile } from '#20-data-files/io/prefetched-file.js';
import { Simulation } from '#simulator/world/simulation.js';
import { interceptDisk } from '#tests/fixtures/intercepted-disk.js';

const MIB = 0x10_0000;

function open(sizeBytes: number) {
  const bytes = Buffer.alloc(sizeBytes, 'a pattern of 23 letters');
  const blockingReads = vi.fn();
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  const file = interceptDisk(disk, (call) => call === 'read' && blockingReads()).open('/file', 'create');
  file.writeNow(bytes, 0);
  return { bytes, blockingReads, prefetched: new PrefetchedFile(file) };
}

test.each([5, MIB, 3 * MIB + 2])('reads the tail and then all %i bytes without blocking', async (sizeBytes) => {
  const { bytes, blockingReads, prefetched } = open(sizeBytes);
  const chunk = Buffer.alloc(300_000);
  const read = (at: number): Buffer => Buffer.from(chunk.subarray(0, prefetched.read(chunk, at)));
  await prefetched.prefetch(chunk.length);
  expect(read(sizeBytes - 5)).toEqual(bytes.subarray(-5));
  const chunks: Buffer[] = [];
  for (let at = 0; at <= sizeBytes; at += chunk.length) {
    await prefetched.prefetch(chunk.length);
    chunks.push(read(at));
  }
  expect(Buffer.concat(chunks).equals(bytes)).toBe(true);
  expect(blockingReads).not.toHaveBeenCalled();
});

test('evicts pages that the reader has passed, and rereads them from the file on demand', async () => {
  const { bytes, blockingReads, prefetched } = open(2 * MIB + 1);
  await prefetched.prefetch(Number.POSITIVE_INFINITY);
  for (const expectedReads of [0, 1]) {
    const all = Buffer.alloc(bytes.length);
    expect([prefetched.read(all, 0), all.equals(bytes)]).toEqual([bytes.length, true]);
    expect(blockingReads).toHaveBeenCalledTimes(expectedReads);
  }
});
