import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import { CHUNK_BYTES, PacketQueue } from '#29-zab/channel/packet-queue.js';

/** Like a socket, keeps a reference to the buffer of a write that it cannot send immediately. */
function slowConnection() {
  const received: Buffer[] = [];
  let held: Uint8Array | null = null;
  const connection = {
    isFull: false,
    get unsentBytes() {
      return held?.length ?? 0;
    },
    write(bytes: Uint8Array) {
      expect(held).toBeNull();
      if (connection.isFull) held = bytes;
      else received.push(Buffer.from(bytes));
      return !connection.isFull;
    },
    drain() {
      if (held) received.push(Buffer.from(held));
      held = null;
      connection.isFull = false;
    },
  };
  return { connection, received, socket: connection as unknown as Connection };
}

test('bytes leave in order and unchanged, whenever the socket fills up and drains', async () => {
  const step = fc.oneof(fc.constantFrom(1, 30, 70_000, 300_000), fc.constantFrom('write', 'fill', 'drain', 'move'));
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), (steps) => {
    const { connection, received, socket } = slowConnection();
    const sent: Buffer[] = [];
    let queue = new PacketQueue();
    for (const step of steps) {
      if (step === 'write') queue.writeTo(socket);
      else if (step === 'fill') connection.isFull = true;
      else if (step === 'drain') connection.drain();
      else if (step === 'move') {
        const next = new PacketQueue();
        next.moveFrom(queue);
        queue = next;
      } else {
        sent.push(Buffer.alloc(step, sent.length));
        queue.push(sent.at(-1) as Buffer);
      }
    }
    connection.drain();
    queue.writeTo(socket);
    expect([queue.sizeBytes, queue.packetCount]).toEqual([0, 0]);
    expect(Buffer.concat(received).equals(Buffer.concat(sent))).toBe(true);
  });
  await fc.assert(property, { numRuns: 60 });
});

test('small packets that wait for the socket are packed into full chunks', () => {
  const { connection, received, socket } = slowConnection();
  const queue = new PacketQueue();
  connection.isFull = true;
  for (let i = 0; i <= (2 * CHUNK_BYTES) / 32; i++) {
    queue.push(Buffer.alloc(32));
    queue.writeTo(socket);
  }
  expect(queue.packetCount).toBe((2 * CHUNK_BYTES) / 32);
  connection.drain();
  queue.writeTo(socket);
  expect(received.map(({ length }) => length)).toEqual([32, CHUNK_BYTES, CHUNK_BYTES]);
});

test('a backlog of proposals and commits retains about as much memory as it counts', () => {
  const queue = new PacketQueue();
  for (let i = 0; i < 50; i++) for (const length of [200_000, 20]) queue.push(Buffer.alloc(length));
  const countedBytes = queue.sizeBytes;
  let retainedBytes = 0;
  const write = ({ buffer }: Uint8Array): boolean => {
    retainedBytes += buffer.byteLength;
    return true;
  };
  queue.writeTo({ unsentBytes: 0, write } as unknown as Connection);
  expect(retainedBytes / countedBytes).toBeCloseTo(1, 1);
});
