import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { WriteBehind } from '#32-storage/snapshot/write-behind.js';

/** Writes six parts from one reused buffer, to a file whose operations complete later. Returns the durable bytes. */
async function writeParts(failingOperation = -1) {
  const written: number[] = [];
  let durable: number[] = [];
  let operations = 0;
  const complete = async () => {
    const fails = operations++ === failingOperation;
    await nextTurn();
    if (fails) throw new Error('EIO');
  };
  const file = {
    async write(bytes: Uint8Array, position: number) {
      await complete();
      written.splice(position, bytes.length, ...bytes);
    },
    async sync() {
      const covered = [...written];
      await complete();
      durable = covered;
    },
  };
  const output = new WriteBehind(file, 4);
  const part = new Uint8Array(2);
  for (let i = 1; i <= 6; i++) await output.append(part.fill(i));
  await output.finish();
  return { durable: durable.join(''), operations };
}

test('all parts are durable at the end, after six writes and three fsyncs', async () => {
  expect(await writeParts()).toEqual({ durable: '112233445566', operations: 9 });
});

test.each([0, 1, 2, 3, 4, 5, 6, 7, 8])('a failure of operation %i is reported', async (operation) => {
  await expect(writeParts(operation)).rejects.toThrow('EIO');
});
