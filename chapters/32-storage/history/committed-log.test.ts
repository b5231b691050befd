import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { CommittedLog } from '#32-storage/history/committed-log.js';

test("a leader's proposal is kept without its decoded request", () => {
  const log = new CommittedLog();
  const proposal = { zxid: zxid(1n), bytes: Buffer.from('txn'), request: { record: 'decoded' } };
  log.add(proposal);
  expect(log.toArray()).toEqual([{ zxid: 1n, bytes: Buffer.from('txn') }]);
});

test.each([100, 5000])('transactions of %i bytes do not pin the buffers that they arrived in', (lengthBytes) => {
  const log = new CommittedLog(50);
  const bytesOf = (number: bigint): Buffer => Buffer.alloc(100_000, `${number} `).subarray(0, lengthBytes);
  for (let number = 1n; number <= 700n; number++) log.add({ zxid: zxid(number), bytes: bytesOf(number) });
  expect([log.length, log.first?.zxid, log.last?.zxid]).toEqual([50, 651n, 700n]);
  expect(log.toArray().every((txn) => txn.bytes.equals(bytesOf(txn.zxid)))).toBe(true);
  const pinned = new Set(log.toArray().map(({ bytes }) => bytes.buffer));
  expect([...pinned].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(50 * lengthBytes + 140_000);
});
