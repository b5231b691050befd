import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { serverId } from '#14-leader-election/servers/server-id.js';
import {
  decodeInitialMessage,
  encodeInitialMessage,
  InitialMessageError,
  MAX_INITIAL_MESSAGE_BYTES,
} from '#15-fast-leader-election/connections/initial-message.js';
import { proves } from '#tests/harness/proves.js';

const ADDRESSES = [
  { host: 'zk1.example', port: 3888 },
  { host: '2001:db8::1', port: 3889 },
  { host: 'fe80::1%br-1a.100', port: 3889 },
];

/** Builds an initial message with arbitrary text as its addresses. */
function messageWith(text: string, version = -65536n): Buffer {
  const addresses = Buffer.from(text);
  const bytes = Buffer.alloc(20 + addresses.length);
  bytes.writeBigInt64BE(version, 0);
  bytes.writeBigInt64BE(7n, 8);
  bytes.writeInt32BE(addresses.length, 16);
  addresses.copy(bytes, 20);
  return bytes;
}

describe('an initial message', () => {
  test('has one address in the single-address format', () => {
    proves('QC-01');
    const bytes = encodeInitialMessage(serverId(7n), ADDRESSES, false);
    expect(bytes).toEqual(messageWith('zk1.example:3888'));
    expect(decodeInitialMessage(bytes)).toEqual({
      message: { sender: 7n, addresses: [ADDRESSES[0]] },
      sizeBytes: bytes.length,
    });
  });

  test('has all addresses in the multi-address format, with IPv6 in brackets', () => {
    proves('QC-01');
    const bytes = encodeInitialMessage(serverId(7n), ADDRESSES, true);
    expect(bytes).toEqual(messageWith('zk1.example:3888|[2001:db8::1]:3889|[fe80::1%br-1a.100]:3889', -65535n));
    expect(decodeInitialMessage(bytes)?.message.addresses).toEqual(ADDRESSES);
  });

  test('may consist of only an ID', () => {
    proves('QC-02');
    const bytes = Buffer.alloc(12);
    bytes.writeBigInt64BE(7n);
    expect(decodeInitialMessage(bytes)).toEqual({ message: { sender: 7n, addresses: [] }, sizeBytes: 8 });
  });

  test('decodes only when complete, and does not consume the following bytes', () => {
    const bytes = encodeInitialMessage(serverId(7n), ADDRESSES, true);
    for (let sizeBytes = 0; sizeBytes < bytes.length; sizeBytes++) {
      expect(decodeInitialMessage(bytes.subarray(0, sizeBytes))).toBeNull();
    }
    expect(decodeInitialMessage(Buffer.concat([bytes, bytes]))?.sizeBytes).toBe(bytes.length);
  });

  test.each([-1n, -65534n, -65537n, -(2n ** 63n)])('of version %d is rejected', (version) => {
    proves('QC-02');
    expect(() => decodeInitialMessage(messageWith('a:1', version))).toThrow(InitialMessageError);
  });

  test.each([-1, 0, 2049, 0x7fff_ffff])(
    'with an address length of %d is rejected before the addresses arrive',
    (lengthBytes) => {
      proves('QC-02');
      const bytes = messageWith('a:1');
      bytes.writeInt32BE(lengthBytes, 16);
      expect(() => decodeInitialMessage(bytes)).toThrow('1 to 2048');
    },
  );

  test('may have 2048 bytes of addresses', () => {
    const bytes = messageWith(`${'a'.repeat(2043)}:3888`);
    expect(bytes.length).toBe(MAX_INITIAL_MESSAGE_BYTES);
    expect(decodeInitialMessage(bytes)?.message.addresses).toHaveLength(1);
  });

  test.each(['0.0.0.0:1', '[::]:1', '[0:0:0:0:0:0:0:0]:1', '0:1'])('drops the wildcard address %s', (address) => {
    proves('QC-04');
    expect(decodeInitialMessage(messageWith(address))?.message.addresses).toEqual([]);
    expect(decodeInitialMessage(messageWith(`${address}|b:2`, -65535n))?.message.addresses).toEqual([
      { host: 'b', port: 2 },
    ]);
  });

  test.each(['a', 'a:', ':1', 'a:b', 'a:1:2', 'a:65536', 'a:-1', '[::1]', '[::1:1', '::1:1', 'a:1|', '|', 'a b:1'])(
    'with the address %j is rejected',
    (address) => {
      expect(() => decodeInitialMessage(messageWith(address))).toThrow('is not a valid address');
    },
  );

  test('of arbitrary bytes decodes, is incomplete, or throws InitialMessageError', async () => {
    const text = fc.stringMatching(/^[a0:.|[\]19 ]{0,30}$/);
    const any = fc.oneof(
      text.map((addresses) => messageWith(addresses)),
      fc.uint8Array({ maxLength: 60 }).map(Buffer.from),
      fc.uint8Array({ maxLength: 60 }).map((bytes) => Buffer.concat([messageWith('a:1').subarray(0, 8), bytes])),
    );
    let rejectedCount = 0;
    await fc.assert(
      fc.property(any, (bytes) => {
        try {
          const decoded = decodeInitialMessage(bytes);
          for (const { host, port } of decoded?.message.addresses ?? []) {
            expect(host).not.toBe('');
            expect(port).toBeLessThan(65_536);
          }
        } catch (error) {
          expect(error).toBeInstanceOf(InitialMessageError);
          rejectedCount++;
        }
      }),
      { numRuns: 2000 },
    );
    expect(rejectedCount).toBeGreaterThan(100);
  });
});
