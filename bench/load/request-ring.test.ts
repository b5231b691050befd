import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { GetDataRequest, RequestHeader, SetDataRequest } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { RequestRing, requestTemplate } from './request-ring.js';

const get = (path: string) => requestTemplate(OpCode.getData, GetDataRequest, { path, watch: false });

describe('RequestRing', () => {
  test('repeats the templates in order, with xids from 1, across many wraparounds', () => {
    const ring = new RequestRing([get('/a'), get('/longer'), get('/b')], 1);
    const requests = prepareInBatches(ring, 1000, 7);
    expect(requests.map(({ xid }) => xid)).toEqual(Array.from({ length: 1000 }, (_, i) => i + 1));
    expect(requests.map(({ path }) => path)).toEqual(
      Array.from({ length: 1000 }, (_, i) => ['/a', '/longer', '/b'][i % 3]),
    );
    expect(ring.count).toBe(1000);
  });

  test('xidOf returns the xid of the request with a given sequence number', () => {
    const ring = new RequestRing([get('/a'), get('/b')], 4);
    const requests = prepareInBatches(ring, 500, 3);
    expect(requests.every(({ xid }, number) => xid === ring.xidOf(number))).toBe(true);
  });

  test('replaces each run of # with the last digits of the sequence number', () => {
    const ring = new RequestRing([get('/p/##/x-####')], 1);
    const paths = prepareInBatches(ring, 1235, 10).map(({ path }) => path);
    expect(paths[0]).toBe('/p/00/x-0000');
    expect(paths[7]).toBe('/p/07/x-0007');
    expect(paths[1234]).toBe('/p/34/x-1234');
  });

  test('leaves a # outside the path unchanged', () => {
    const value = { path: '/p/#', data: Buffer.from('##'), version: 35 };
    const template = requestTemplate(OpCode.setData, SetDataRequest, value);
    const ring = new RequestRing([template], 1);
    ring.prepare(9);
    const archive = new BinaryInputArchive(ring.first, 8 * template.frame.length + 12);
    expect(SetDataRequest.read(archive)).toEqual({ ...value, path: '/p/8' });
  });

  test('does not modify a request that may still be queued in the socket', () => {
    const outstanding = 200;
    const ring = new RequestRing([get('/p/########')], outstanding);
    const waiting: { slice: Buffer; copy: Buffer }[] = [];
    for (let i = 0; i < 1000; i++) {
      // Complete the n oldest requests and send n new ones, for n from 1 to `outstanding`.
      const count = 1 + (i % outstanding);
      waiting.splice(0, Math.max(0, waiting.length - outstanding + count));
      for (let one = 0; one < count; one++) {
        ring.prepare(1);
        waiting.push({ slice: ring.first, copy: Buffer.from(ring.first) });
      }
      expect(waiting.every(({ slice, copy }) => slice.equals(copy))).toBe(true);
    }
  });
});

function prepareInBatches(ring: RequestRing, total: number, batchSize: number): { xid: number; path: string | null }[] {
  const bytes: Buffer[] = [];
  for (let remaining = total; remaining > 0; remaining -= batchSize) {
    ring.prepare(Math.min(batchSize, remaining));
    bytes.push(Buffer.from(ring.first));
    if (ring.second) bytes.push(Buffer.from(ring.second));
  }
  const archive = new BinaryInputArchive(Buffer.concat(bytes));
  const requests = [];
  while (archive.remainingBytes > 0) {
    const end = archive.readInt() + archive.position;
    const { xid, type } = RequestHeader.read(archive);
    expect(type).toBe(OpCode.getData);
    requests.push({ xid, path: GetDataRequest.read(archive).path });
    expect(archive.position).toBe(end);
  }
  return requests;
}
