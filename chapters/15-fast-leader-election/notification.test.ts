import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import {
  configVersionOf,
  decodeNotification,
  encodeNotification,
  NotificationError,
} from '#15-fast-leader-election/notification.js';
import { proves } from '#tests/harness/proves.js';

const vote: Vote = {
  leader: serverId(3n),
  zxid: zxid(0x2_0000_0007n),
  electionEpoch: 5n,
  peerEpoch: 2n,
  state: 'following',
  version: 2,
};

const config = 'server.1=a:2888:3888:participant\nversion=10000000a';

describe('a notification', () => {
  test("has Apache's field layout", () => {
    proves('NF-1', 'NF-2', 'NF-3', 'NF-4', 'NF-5', 'NF-6', 'NF-7');
    const bytes = encodeNotification({ vote, config });
    expect(bytes.length).toBe(44 + config.length);
    expect(bytes.readInt32BE(0)).toBe(1);
    expect(bytes.readBigInt64BE(4)).toBe(3n);
    expect(bytes.readBigInt64BE(12)).toBe(0x2_0000_0007n);
    expect(bytes.readBigInt64BE(20)).toBe(5n);
    expect(bytes.readBigInt64BE(28)).toBe(2n);
    expect(bytes.readInt32BE(36)).toBe(2);
    expect(bytes.readInt32BE(40)).toBe(config.length);
    expect(bytes.toString('utf8', 44)).toBe(config);
    expect(decodeNotification(bytes)).toEqual({ vote, config });
  });

  test.each(['looking', 'following', 'leading', 'observing'] as const)('encodes the state %s', (state) => {
    proves('NF-1');
    const bytes = encodeNotification({ vote: { ...vote, state }, config: '' });
    expect(bytes.readInt32BE(0)).toBe(['looking', 'following', 'leading', 'observing'].indexOf(state));
    expect(decodeNotification(bytes).vote.state).toBe(state);
  });

  test("carries a proposed configuration after the end of Apache's layout", () => {
    const proposedConfig = 'server.1=a:2888:3888:participant\nserver.2=b:2888:3888:participant\nversion=10000000b';
    const bytes = encodeNotification({ vote, config, proposedConfig });
    expect(bytes).toEqual(Buffer.concat([encodeNotification({ vote, config }), Buffer.from(proposedConfig)]));
    expect(decodeNotification(bytes)).toEqual({ vote, config, proposedConfig });
  });

  test('of 28 bytes takes its epoch from the zxid', () => {
    proves('NF-8');
    const bytes = encodeNotification({ vote: { ...vote, peerEpoch: 9n }, config }).subarray(0, 28);
    expect(decodeNotification(bytes)).toEqual({ vote: { ...vote, peerEpoch: 2n, version: 0 }, config: null });
  });

  test('of 40 bytes has no version', () => {
    proves('NF-8');
    const bytes = encodeNotification({ vote, config }).subarray(0, 40);
    expect(decodeNotification(bytes)).toEqual({ vote: { ...vote, version: 0 }, config: null });
  });

  test('of version 1 has no configuration', () => {
    proves('NF-6', 'NF-8');
    const bytes = encodeNotification({ vote: { ...vote, version: 1 }, config });
    expect(decodeNotification(bytes)).toEqual({ vote: { ...vote, version: 1 }, config: null });
  });

  test('that ends in the middle of a field is rejected', () => {
    proves('NF-8');
    const bytes = encodeNotification({ vote, config });
    for (let sizeBytes = 0; sizeBytes < bytes.length; sizeBytes++) {
      const decodeTruncated = () => decodeNotification(bytes.subarray(0, sizeBytes));
      if (sizeBytes === 28 || sizeBytes === 40) expect(decodeTruncated).not.toThrow();
      else expect(decodeTruncated).toThrow(NotificationError);
    }
  });

  test.each([-1, config.length + 1, 0x7fff_ffff])(
    'with a configuration length of %d bytes is rejected',
    (lengthBytes) => {
      proves('NF-8');
      const bytes = encodeNotification({ vote, config });
      bytes.writeInt32BE(lengthBytes, 40);
      expect(() => decodeNotification(bytes)).toThrow(NotificationError);
    },
  );

  test.each([-1, 4, 0x1000_0000])('with the state %d is rejected', (state) => {
    const bytes = encodeNotification({ vote, config });
    bytes.writeInt32BE(state, 0);
    expect(() => decodeNotification(bytes)).toThrow(`${state} is not a valid server state`);
  });

  test('of arbitrary bytes either decodes or throws NotificationError', async () => {
    const corrupted = fc
      .tuple(fc.uint8Array({ maxLength: 60 }), fc.nat(120), fc.nat(120))
      .map(([bytes, at, decodeTruncated]) => {
        const buffer = Buffer.concat([encodeNotification({ vote, config }), Buffer.alloc(40)]);
        buffer.set(bytes.subarray(0, buffer.length - Math.min(at, buffer.length)), Math.min(at, buffer.length));
        return buffer.subarray(0, decodeTruncated);
      });
    let rejectedCount = 0;
    await fc.assert(
      fc.property(fc.oneof(corrupted, fc.uint8Array({ maxLength: 200 }).map(Buffer.from)), (bytes) => {
        try {
          expect(decodeNotification(bytes).vote.state).toMatch(/ing$/);
        } catch (error) {
          expect(error).toBeInstanceOf(NotificationError);
          rejectedCount++;
        }
      }),
      { numRuns: 2000 },
    );
    expect(rejectedCount).toBeGreaterThan(100);
  });
});

test('the version of a configuration is in its last line', () => {
  expect(configVersionOf(config)).toBe(0x1_0000_000an);
  expect(configVersionOf('version=0')).toBe(0n);
  expect(configVersionOf('server.1=a:2888:3888')).toBe(0n);
  expect(configVersionOf('version=wrong')).toBe(0n);
  expect(configVersionOf(`version=${'f'.repeat(17)}`)).toBe(0n);
});
