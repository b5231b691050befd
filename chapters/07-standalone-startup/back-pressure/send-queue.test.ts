import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import { SendQueue } from '#07-standalone-startup/back-pressure/send-queue.js';
import { ReplyArchive } from '#12-request-processors/replies/reply-archive.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

test.each([1, 2, 3, 4, 5])(
  'a slow socket receives the same bytes as a plain archive, in bounded writes (seed %i)',
  (seed) => {
    const random = new SeededRandom(`send-queue-${seed}`);
    const expected = new BinaryOutputArchive();
    const written: Uint8Array[] = [];
    const socket = {
      unsentBytes: 0,
      write(bytes: Uint8Array): boolean {
        written.push(bytes);
        socket.unsentBytes += bytes.length;
        return false;
      },
    };
    let retainedBytes = 0;
    const queue = new SendQueue(socket, {
      retain: (chunk) => (retainedBytes += chunk.length),
      release: (chunk) => (retainedBytes -= chunk.length),
    });
    const archive = new ReplyArchive();
    for (let flush = 0; flush < 20; flush++) {
      for (let reply = random.integer(8); reply > 0; reply--) {
        const { position, lengthBytes } = archive;
        const data = Buffer.alloc(random.integer(2 ** (1 + random.integer(20))), `${flush}:${reply} `);
        archive.writeBuffer(data);
        if (random.withProbability(0.2)) archive.truncate(position, lengthBytes);
        else expected.writeBuffer(data);
      }
      for (const chunk of archive.chunks()) queue.push(chunk);
      archive.reset();
      if (random.withProbability(0.3)) socket.unsentBytes = 0;
      queue.send();
      expect(socket.unsentBytes).toBeLessThanOrEqual(0x1_0000);
    }
    while (queue.lengthBytes > 0) {
      socket.unsentBytes = 0;
      queue.send();
    }
    expect(Buffer.concat(written).equals(expected.bytes())).toBe(true);
    expect(retainedBytes).toBe(0);
  },
);

test('small chunks share a write, and a large one is not copied', () => {
  const written: Uint8Array[] = [];
  const socket = { unsentBytes: 0, write: (bytes: Uint8Array) => written.push(bytes) > 0 };
  const queue = new SendQueue(socket, { retain: () => {}, release: () => {} });
  const value = new Uint8Array(100_000);
  for (const chunk of [new Uint8Array(10), new Uint8Array(20), value]) queue.push(chunk);
  queue.send();
  expect(written.map((bytes) => [bytes.length, bytes.buffer === value.buffer])).toEqual([
    [30, false],
    [65_536, true],
    [34_464, true],
  ]);
});
