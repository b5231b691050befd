import { Buffer } from 'node:buffer';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import { sessionId, zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import {
  decodePacket,
  decodeRevalidateResult,
  decodeSessions,
  encodePacket,
  encodeRevalidateResult,
  encodeSessions,
  peekRecord,
} from '#29-zab/channel/packet-codec.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { type LeaderPacket, type LearnerPacket, PacketType } from '#29-zab/quorum-packets.js';
import { encodeRawPacket } from '#tests/fixtures/raw-packets.js';

const long = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const epoch = fc.bigInt({ min: 0n, max: 2n ** 31n - 1n });
const bytes = (minLength: number): fc.Arbitrary<Buffer> =>
  fc.uint8Array({ minLength, maxLength: 30, size: 'max' }).map((array) => Buffer.from(array));
const anyZxid = long.map(zxid);
const anySession = long.map(sessionId);
const anyServer = long.map(serverId);
const txn = fc.record({ zxid: anyZxid, bytes: bytes(20) }).map((each) => {
  each.bytes.writeBigInt64BE(each.zxid, 12);
  return each;
});
const identities = fc.option(fc.array(fc.record({ scheme: fc.string(), id: fc.string() }), { maxLength: 2 }));
const typeOf = fc.constantFrom;
const { diff, trunc, snap, commit, ping, revalidate } = PacketType;

const leaderPacket: fc.Arbitrary<LeaderPacket> = fc.oneof(
  fc.record({ type: typeOf(PacketType.leaderInfo), epoch, wantsProgressReports: fc.boolean() }),
  fc.record({ type: typeOf(diff, trunc, snap, commit, ping), zxid: anyZxid }),
  fc.record({ type: typeOf(snap), zxid: anyZxid, epochStartZxid: anyZxid }),
  fc.record({ type: typeOf(PacketType.newLeader), epoch, configuration: fc.option(fc.string({ minLength: 2 })) }),
  fc.record({ type: typeOf(PacketType.upToDate, PacketType.sync) }),
  fc.record({ type: typeOf(PacketType.proposal, PacketType.inform), txn }),
  fc.record({ type: typeOf(PacketType.commitAndActivate), zxid: anyZxid, designatedLeaderId: anyServer }),
  fc.record({ type: typeOf(PacketType.informAndActivate), txn, designatedLeaderId: anyServer }),
  fc.record({ type: typeOf(revalidate), result: bytes(1) }),
);

const learnerPacket: fc.Arbitrary<LearnerPacket> = fc.oneof(
  fc.record({
    type: typeOf(PacketType.followerInfo, PacketType.observerInfo),
    acceptedEpoch: epoch,
    info: fc.option(fc.record({ serverId: anyServer, protocolVersion: fc.integer(), configVersion: long })),
  }),
  fc.record({ type: typeOf(PacketType.ackEpoch), lastZxid: anyZxid, currentEpoch: fc.option(epoch) }),
  fc.record({ type: typeOf(PacketType.ack), zxid: anyZxid }),
  fc.record({
    type: typeOf(PacketType.request),
    sessionId: anySession,
    xid: fc.integer(),
    opcode: fc.integer(),
    body: bytes(0),
    identities,
  }),
  fc.record({ type: typeOf(ping), zxid: anyZxid, sessions: fc.option(bytes(0)) }),
  fc.record({ type: typeOf(revalidate), sessionId: anySession, timeoutMs: fc.integer() }),
);

const readRecord = (encoded: Buffer): QuorumPacket => QuorumPacket.read(new BinaryInputArchive(encoded));

test('every type of packet survives a round trip', async () => {
  const seenTypes = new Set<number>();
  await fc.assert(
    fc.property(leaderPacket, learnerPacket, (fromLeader, fromLearner) => {
      for (const [packet, sender] of [
        [fromLeader, 'leader'],
        [fromLearner, 'learner'],
      ] as const) {
        const encoded = encodePacket(packet);
        expect(decodePacket(readRecord(encoded), sender)).toEqual(packet);
        expect(peekRecord(encoded)).toEqual({ ...readRecord(encoded), authinfo: null });
        seenTypes.add(packet.type);
      }
    }),
    { numRuns: 500 },
  );
  expect(seenTypes).toEqual(new Set(Object.values(PacketType)));
});

test('session payloads survive a round trip', async () => {
  const sessions = fc.array(fc.record({ id: anySession, timeoutMs: fc.integer() }));
  await fc.assert(
    fc.property(sessions, fc.record({ sessionId: anySession, isOpen: fc.boolean() }), (active, result) => {
      expect([...decodeSessions(encodeSessions(active))]).toEqual(active);
      expect(decodeRevalidateResult(encodeRevalidateResult(result))).toEqual(result);
    }),
  );
});

test('garbage either decodes or throws a ChannelError', async () => {
  const record = fc.record({
    type: fc.integer({ min: -1, max: 21 }),
    zxid: anyZxid,
    data: fc.option(bytes(0)),
    authinfo: identities,
  });
  await fc.assert(
    fc.property(record, (garbage) => {
      const decoders = [
        () => decodePacket(garbage, 'leader'),
        () => decodePacket(garbage, 'learner'),
        () => [...decodeSessions(garbage.data)],
        () => decodeRevalidateResult(garbage.data ?? Buffer.alloc(0)),
      ];
      for (const decode of decoders) {
        try {
          decode();
        } catch (error) {
          expect(error).toBeInstanceOf(ChannelError);
        }
      }
    }),
    { numRuns: 2000 },
  );
});

test.each([
  ['leader', PacketType.proposal, 0, 'sent a malformed PROPOSAL: 0 bytes of data, expected at least 1'],
  ['leader', PacketType.commitAndActivate, 7, 'malformed COMMITANDACTIVATE: 7 bytes of data, expected at least 8'],
  ['leader', PacketType.proposal, 32, 'malformed PROPOSAL: its zxid is 0x1, but its transaction has 0x0'],
  ['leader', PacketType.inform, 32, 'malformed INFORM: its zxid is 0x1, but its transaction has 0x0'],
  ['leader', PacketType.informAndActivate, 40, 'malformed INFORMANDACTIVATE: its zxid is 0x1, but its transaction'],
  ['learner', PacketType.request, 15, 'sent a malformed REQUEST: 15 bytes of data, expected at least 16'],
  ['learner', PacketType.commit, 0, 'sent an unexpected COMMIT'],
  ['leader', 20, 0, 'sent an unexpected packet type 20'],
] as const)('a %s that sends type %i with %i bytes of data is rejected', (sender, type, lengthBytes, message) => {
  const record = readRecord(encodeRawPacket(type, zxid(1n), Buffer.alloc(lengthBytes)));
  expect(() => decodePacket(record, sender)).toThrow(message);
});

test('the packets of a reconfiguration put the designated leader first, as Apache ZooKeeper does', () => {
  const designatedLeaderId = serverId(3n);
  const reconfig = { zxid: zxid(7n), bytes: Buffer.from('ab', 'hex') };
  expect(encodePacket({ type: PacketType.commitAndActivate, zxid: reconfig.zxid, designatedLeaderId })).toEqual(
    encodeRawPacket(9, zxid(7n), Buffer.from('0000000000000003', 'hex')),
  );
  expect(encodePacket({ type: PacketType.informAndActivate, txn: reconfig, designatedLeaderId })).toEqual(
    encodeRawPacket(19, zxid(7n), Buffer.from('0000000000000003ab', 'hex')),
  );
});
