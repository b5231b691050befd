import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import type { MemoryBudget } from '#07-standalone-startup/back-pressure/memory-budget.js';
import { CnxnOutput } from '#07-standalone-startup/connection/cnxn-output.js';
import { OutputPool } from '#07-standalone-startup/connection/output-pool.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

test.each([1, 2, 3, 4, 5])('each frame is sent once, whether it is held or the socket is full (seed %i)', (seed) => {
  const random = new SeededRandom(seed);
  const written: Buffer[] = [];
  const socket = { unsentBytes: 0, write: (bytes: Uint8Array) => written.push(Buffer.from(bytes)) < 0 };
  let retainedCount = 0;
  const memory = { retain: () => retainedCount++, release: () => retainedCount-- };
  const output = new CnxnOutput(socket as unknown as Connection, new OutputPool(), memory as unknown as MemoryBudget);
  const expected: number[] = [];
  const held: { id: number; restore: () => boolean }[] = [];
  const restoreOne = () => {
    const frame = held.shift();
    if (frame?.restore()) expected.push(frame.id);
  };
  const writeFrame = (id: number) => {
    const archive = output.beginFrame();
    archive.writeInt(id);
    // Long bytes are referenced, whether they were written that way or come from a held frame.
    archive.writeRaw(Buffer.alloc(random.pick([0, 5000])));
    archive.writeImmutable(Buffer.alloc(random.pick([0, 0, 5000])));
    output.endFrame();
    if (random.withProbability(3 / 4)) held.push({ id, restore: output.holdFrame() });
    else expected.push(id);
  };
  const flush = (unsentBytes: number) => {
    socket.unsentBytes = unsentBytes;
    output.sendQueued();
    output.flush(false);
  };
  for (let id = 0; id < 500; id++) random.pick([writeFrame, restoreOne, () => flush(random.pick([0, 1_000_000]))])(id);
  while (held.length > 0) restoreOne();
  flush(0);

  const bytes = Buffer.concat(written);
  const ids: number[] = [];
  for (let offset = 0; offset < bytes.length; offset += 4 + bytes.readInt32BE(offset))
    ids.push(bytes.readInt32BE(offset + 4));
  expect(ids).toEqual(expected);
  expect(retainedCount, 'chunks that the budget still counts').toBe(0);
});
