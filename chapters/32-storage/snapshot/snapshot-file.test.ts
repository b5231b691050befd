import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { SnapshotFile } from '#32-storage/snapshot/snapshot-file.js';

/** Writes five parts from one reused buffer, to a file whose operations complete later. Returns the durable bytes. */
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
  const output = new SnapshotFile(file, 4);
  const part = new Uint8Array(2);
  for (let i = 1; i <= 5; i++) await output.append(part.fill(i));
  await output.finish();
  return { durable: durable.join(''), operations };
}

test('all parts are durable at the end, after five writes and three fsyncs', async () => {
  expect(await writeParts()).toEqual({ durable: '1122334455', operations: 8 });
});

test.each([0, 1, 2, 3, 4, 5, 6, 7])('a failure of operation %i is reported', async (operation) => {
  await expect(writeParts(operation)).rejects.toThrow('EIO');
});
