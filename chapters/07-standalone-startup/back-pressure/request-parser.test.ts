import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { REQUEST_BUDGET_BYTES, RequestBudget } from '#07-standalone-startup/back-pressure/request-budget.js';
import { RequestParser } from '#07-standalone-startup/back-pressure/request-parser.js';
import { Simulation } from '#simulator/world/simulation.js';
import { framed } from '#tests/clients/raw-connection.node.js';

function createParser() {
  const inProcess = { sizeBytes: 0 };
  const parser = new RequestParser({ outstanding: 1 }, 0xf_ffff);
  parser.budget = new RequestBudget(new Simulation({ seed: 1 }).machine('server').world.clock, inProcess, () => {});
  const frames: Buffer[] = [];
  const feed = (chunk: Buffer, isFull = false): void => {
    inProcess.sizeBytes = isFull ? REQUEST_BUDGET_BYTES : 0;
    parser.push(chunk);
    while (parser.next()) frames.push(framed(parser.frame.buffer.subarray(parser.frame.start, parser.frame.end)));
    parser.saveRemainder();
  };
  return { parser, frames, feed, inProcess };
}

test('frames arrive unchanged, wherever the stream is cut and whenever the budget is full', async () => {
  const length = fc.constantFrom(0, 1, 3, 100, 5000, 300_000);
  const property = fc.property(fc.array(length), fc.array(fc.tuple(length, fc.boolean())), (lengths, cuts) => {
    const { frames, feed } = createParser();
    const stream = Buffer.concat(lengths.map((bytes, i) => framed(Buffer.alloc(bytes, i))));
    let offset = 0;
    for (const [bytes, isFull] of cuts) {
      feed(stream.subarray(offset, offset + bytes), isFull);
      offset += bytes;
    }
    feed(stream.subarray(offset));
    expect(Buffer.concat(frames).equals(stream)).toBe(true);
  });
  await fc.assert(property);
});

test('a waiting connection does not retain the buffer of its previous request', () => {
  const { parser, feed, inProcess } = createParser();
  const frame = framed(Buffer.alloc(1_000_000));
  feed(frame.subarray(0, 100));
  parser.push(Buffer.concat([frame.subarray(100), frame.subarray(0, 100)]));
  expect(parser.next()).toBe(true);
  inProcess.sizeBytes = REQUEST_BUDGET_BYTES;
  expect(parser.next()).toBe(false);
  parser.saveRemainder();
  expect(parser.isWaitingForRoom).toBe(true);
  parser.push(Buffer.alloc(0));
  expect(parser.frame.buffer.length).toBeLessThan(1000);
});
