/** Tests the leader's side of the protocol packet by packet. The test plays the third server of an ensemble. */
import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import { BinaryOutputArchive } from '#04-serialization/binary-archive.js';
import type { RecordType } from '#04-serialization/record-type.js';
import type { Id } from '#05-jute/records/data.js';
import { CreateRequest, SyncRequest } from '#05-jute/records/proto.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, type Transaction } from '#06-network-protocol/transactions/txn.js';
import { receiveSnapshot } from '#16-leader-follower-sync/snapshot-stream.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { QUORUM_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { createRequest } from '#tests/clients/requests.js';
import { encodeInt, encodeLearnerInfo, encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import { proves } from '#tests/harness/proves.js';

const EPOCH = 1n;
const NONE = zxid(-1n);
const SESSION = 0x300_0000_0000_0001n;
const TIMEOUT_MS = 8000;

let zoo: SimulatedEnsemble;
beforeEach(async () => {
  zoo = new SimulatedEnsemble({ seed: 1 });
  for (const id of [1, 2]) await zoo.settle(zoo.member(id).start());
  await zoo.untilAgreed();
});

/** The leader's log lines about learners that it disconnected. */
const warnings = (): string[] =>
  zoo
    .member(2)
    .machine.logEntries.map(({ message }) => message)
    .filter((message) => message.includes('is disconnected'));

class ScriptedLearner {
  private readonly channel: QuorumChannel;
  private readonly proposed: QuorumPacket[] = [];
  private cxid = 0;

  private constructor(channel: QuorumChannel) {
    this.channel = channel;
  }

  static async connect(): Promise<ScriptedLearner> {
    const { clock, network } = zoo.simulation.machine('learner').world;
    const channel = new QuorumChannel(clock);
    channel.setMaxPacketBytes(1_000_000);
    await zoo.settle(channel.connect(network, { host: 'zoo2', port: QUORUM_PORT }));
    return new ScriptedLearner(channel);
  }

  /** Returns a follower that has reached the broadcast phase. */
  static async join(): Promise<ScriptedLearner> {
    const learner = await ScriptedLearner.connect();
    await learner.catchUp(PacketType.followerInfo, 3n);
    learner.send(PacketType.ack, epochZxid(EPOCH));
    await learner.readUntil(PacketType.upToDate);
    learner.send(PacketType.ack, epochZxid(EPOCH));
    return learner;
  }

  /** Runs the handshake up to NEWLEADER, without acknowledging it. */
  async catchUp(infoType: number, id: bigint): Promise<void> {
    this.send(infoType, zxid(0n), encodeLearnerInfo(id, 0n));
    await this.readUntil(PacketType.leaderInfo);
    this.send(PacketType.ackEpoch, zxid(0n), encodeInt(0));
    await this.readUntil(PacketType.newLeader);
  }

  send(type: number, packetZxid = NONE, data: Uint8Array | null = null, authinfo: Id[] | null = null): void {
    this.channel.send(encodeRawPacket(type, packetZxid, data, authinfo));
  }

  next(): Promise<QuorumPacket> {
    return zoo.settle(this.channel.readPacket());
  }

  /** Reads the snapshot that follows a SNAP. */
  async readSnapshot(last: Zxid): Promise<void> {
    await zoo.settle(receiveSnapshot(this.channel, { extendedTypes: true, digest: true }, last));
  }

  /** Reads up to the next packet of this type, replying to pings and recording proposals on the way. */
  async readUntil(type: number): Promise<QuorumPacket> {
    for (;;) {
      const packet = await this.next();
      if (packet.type === PacketType.proposal) this.proposed.push(packet);
      if (packet.type === type) return packet;
      if (packet.type === PacketType.ping) this.send(PacketType.ping, packet.zxid, Buffer.alloc(0));
    }
  }

  /** Forwards a client's request. */
  request<T>(opcode: number, body: readonly [RecordType<T>, T] | number | null, session = SESSION): void {
    const archive = new BinaryOutputArchive(64);
    archive.writeLong(session);
    archive.writeInt(++this.cxid);
    archive.writeInt(opcode);
    if (typeof body === 'number') archive.writeInt(body);
    else if (body !== null) body[0].write(archive, body[1]);
    this.send(PacketType.request, NONE, archive.bytes(), []);
  }

  create(path: string, session = SESSION): void {
    this.request(OpCode.create, [CreateRequest, createRequest(path)], session);
  }

  /** Waits for the next committed transaction. */
  async nextCommit(): Promise<Transaction> {
    const { zxid: packetZxid } = await this.readUntil(PacketType.commit);
    const proposal = this.proposed.shift();
    expect(proposal?.zxid).toBe(packetZxid);
    return decodeTransaction(proposal?.data ?? Buffer.alloc(0));
  }
}

test('a follower goes through discovery and synchronization, and then receives pings', async () => {
  const learner = await ScriptedLearner.connect();
  learner.send(PacketType.followerInfo, zxid(0n), encodeLearnerInfo(3n, 0n));
  expect(await learner.next()).toEqual({
    type: PacketType.leaderInfo,
    zxid: epochZxid(EPOCH),
    data: Buffer.from('00010000', 'hex'),
    authinfo: null,
  });
  learner.send(PacketType.ackEpoch, zxid(0n), encodeInt(0));
  expect(await learner.next()).toMatchObject({ type: PacketType.diff, data: null });
  const newLeader = await learner.next();
  expect(newLeader).toMatchObject({ type: PacketType.newLeader, zxid: epochZxid(EPOCH) });
  expect(newLeader.data?.toString()).toBe(zoo.verifier.toText());
  learner.send(PacketType.ack, epochZxid(EPOCH));
  expect(await learner.next()).toEqual({ type: PacketType.upToDate, zxid: NONE, data: null, authinfo: null });
  learner.send(PacketType.ack, epochZxid(EPOCH));
  expect(await learner.next()).toMatchObject({ type: PacketType.ping, data: null });
  proves('QP-03', 'QP-10', 'QP-11', 'QP-12', 'QP-13', 'QP-17', 'QP-18', 'SY-14', 'ZB-06', 'ZB-08');
});

describe('a connecting learner', () => {
  test('receives the commits made during its snapshot before NEWLEADER', async () => {
    const client = await zoo.settle(zoo.connect('alice', { to: 1 }));
    // Larger than the connection's buffers, so the transfer cannot finish until the learner reads.
    for (let node = 1; node <= 8; node++) await zoo.settle(client.create(`/${node}`, Buffer.alloc(1_000_000)));
    const learner = await ScriptedLearner.connect();
    learner.send(PacketType.followerInfo, zxid(0n), encodeLearnerInfo(3n, 0n));
    await learner.readUntil(PacketType.leaderInfo);
    learner.send(PacketType.ackEpoch, zxid(7n), encodeInt(0));
    const { zxid: last } = await learner.readUntil(PacketType.snap);
    await zoo.settle(client.create('/meanwhile'));
    await learner.readSnapshot(last);
    const types = [await learner.next(), await learner.next(), await learner.next()].map(({ type }) => type);
    expect(types).toEqual([PacketType.proposal, PacketType.commit, PacketType.newLeader]);
    proves('SY-11', 'SY-14');
  });

  test.each([
    ['the wrong first packet', PacketType.ackEpoch, null, 'sent ACKEPOCH instead of FOLLOWERINFO or OBSERVERINFO'],
    [
      'an old protocol version',
      PacketType.followerInfo,
      encodeLearnerInfo(3n, 0n).subarray(0, 8),
      'uses protocol version 0x0,',
    ],
    [
      'a newer configuration',
      PacketType.followerInfo,
      encodeLearnerInfo(3n, 7n),
      'a newer configuration: 0x7, not 0x0',
    ],
  ])('with %s is rejected', async (_description, type, data, reason) => {
    const learner = await ScriptedLearner.connect();
    learner.send(type, zxid(0n), data);
    await expect(learner.next()).rejects.toThrow(ChannelError);
    expect(warnings()).toEqual([expect.stringContaining(reason)]);
    proves('ZB-05');
  });

  test('without a server id is assigned one', async () => {
    const learner = await ScriptedLearner.connect();
    learner.send(PacketType.observerInfo, zxid(0n));
    await learner.readUntil(PacketType.leaderInfo);
    learner.send(PacketType.ackEpoch, zxid(0n), encodeInt(0));
    await learner.readUntil(PacketType.newLeader);
    const log = zoo.member(2).machine.logEntries.map(({ message }) => message);
    expect(log).toContainEqual(expect.stringMatching(/^synchronizing observer -1:/));
    proves('ZB-26');
  });

  test('is rejected at the limit of concurrent synchronizations, unless it is a follower', async () => {
    zoo = new SimulatedEnsemble({ seed: 1, peer: { maxConcurrentDiffSyncs: 1 } });
    for (const id of [1, 2]) await zoo.settle(zoo.member(id).start());
    await zoo.untilAgreed();
    const [first, second, third, follower] = [
      await ScriptedLearner.connect(),
      await ScriptedLearner.connect(),
      await ScriptedLearner.connect(),
      await ScriptedLearner.connect(),
    ];
    await first.catchUp(PacketType.observerInfo, 7n);
    await expect(second.catchUp(PacketType.observerInfo, 8n)).rejects.toThrow(ChannelError);
    expect(warnings()).toEqual([
      expect.stringContaining('limit of concurrent synchronizations is reached (1 in progress)'),
    ]);
    await follower.catchUp(PacketType.followerInfo, 3n);
    for (const ready of [first, follower]) {
      ready.send(PacketType.ack, epochZxid(EPOCH));
      await ready.readUntil(PacketType.upToDate);
    }
    await third.catchUp(PacketType.observerInfo, 8n);
    proves('CF-59');
  });

  test('must acknowledge NEWLEADER before it sends anything else', async () => {
    const learner = await ScriptedLearner.connect();
    learner.send(PacketType.followerInfo, zxid(0n), encodeLearnerInfo(3n, 0n));
    await learner.readUntil(PacketType.leaderInfo);
    learner.send(PacketType.ackEpoch, zxid(0n), encodeInt(0));
    await learner.readUntil(PacketType.newLeader);
    learner.send(PacketType.ack, epochZxid(EPOCH + 1n));
    learner.send(PacketType.ping, NONE, Buffer.alloc(0));
    await expect(learner.readUntil(PacketType.upToDate)).rejects.toThrow(ChannelError);
    expect(warnings()).toEqual([expect.stringContaining('sent PING instead of ACK')]);
    proves('ZB-28', 'ZB-30');
  });
});

describe('in the broadcast phase', () => {
  let learner: ScriptedLearner;
  beforeEach(async () => {
    learner = await ScriptedLearner.join();
    learner.request(OpCode.createSession, TIMEOUT_MS);
    const { header, body } = await learner.nextCommit();
    expect(body).toEqual({ type: OpCode.createSession, record: { timeOut: TIMEOUT_MS } });
    learner.send(PacketType.ack, header.zxid);
  });

  test('a forwarded write is proposed and committed, even if it fails', async () => {
    learner.create('/a');
    learner.create('/a');
    const [created, rejected] = [await learner.nextCommit(), await learner.nextCommit()];
    expect(created).toMatchObject({ header: { clientId: SESSION, cxid: 2 }, body: { record: { path: '/a' } } });
    expect(rejected).toMatchObject({ header: { cxid: 3 }, body: { record: { err: ErrorCode.NodeExists } } });
    proves('QP-01', 'QP-02', 'QP-04', 'ZB-35');
  });

  test('a write of an unknown or moved session becomes an error transaction', async () => {
    learner.create('/a', 99n);
    expect((await learner.nextCommit()).body.record).toEqual({ err: ErrorCode.SessionExpired });
    const client = await zoo.settle(zoo.connect('alice', { to: 1 }));
    await learner.nextCommit();
    learner.create('/a', client.sessionId);
    expect((await learner.nextCommit()).body.record).toEqual({ err: ErrorCode.SessionMoved });
    proves('ZB-34');
  });

  test('a forwarded sync is answered after the commits that precede it', async () => {
    learner.create('/a');
    learner.request(OpCode.sync, [SyncRequest, { path: '/' }]);
    await learner.nextCommit();
    expect(await learner.readUntil(PacketType.sync)).toEqual({
      type: PacketType.sync,
      zxid: 0n,
      data: null,
      authinfo: null,
    });
    proves('QP-07');
  });

  test('REVALIDATE reports whether a session is open', async () => {
    for (const [session, isOpen] of [
      [SESSION, 1],
      [99n, 0],
    ] as const) {
      const payload = Buffer.alloc(12);
      payload.writeBigInt64BE(session);
      payload.writeInt32BE(TIMEOUT_MS, 8);
      learner.send(PacketType.revalidate, NONE, payload);
      const { zxid: packetZxid, data } = await learner.readUntil(PacketType.revalidate);
      expect([packetZxid, data]).toEqual([NONE, Buffer.concat([payload.subarray(0, 8), Buffer.from([isOpen])])]);
    }
    proves('QP-06');
  });

  test('ping replies keep a session alive, and it expires when they omit it', async () => {
    const activeSessions = Buffer.alloc(12);
    activeSessions.writeBigInt64BE(SESSION);
    activeSessions.writeInt32BE(TIMEOUT_MS, 8);
    const startMs = zoo.simulation.nowMs;
    let lastHeardMs = startMs;
    for (;;) {
      const { type, zxid: packetZxid, data } = await learner.next();
      const isTouched = zoo.simulation.nowMs < startMs + 4 * TIMEOUT_MS;
      if (isTouched) lastHeardMs = zoo.simulation.nowMs;
      if (type === PacketType.ping) learner.send(type, packetZxid, isTouched ? activeSessions : Buffer.alloc(0));
      else {
        expect(decodeTransaction(data ?? Buffer.alloc(0)).header.type).toBe(OpCode.closeSession);
        break;
      }
    }
    expect(zoo.simulation.nowMs - startMs).toBeGreaterThan(4 * TIMEOUT_MS);
    expect(zoo.simulation.nowMs - lastHeardMs).toBeLessThan(2 * TIMEOUT_MS);
    proves('QP-05', 'ZB-27');
  });

  test('a follower that replies to pings but acknowledges no proposal is disconnected after syncLimit', async () => {
    for (let i = 0; i < 3; i++) learner.send(PacketType.ping, (await learner.readUntil(PacketType.ping)).zxid);
    learner.create('/a');
    const { zxid: proposed } = await learner.readUntil(PacketType.proposal);
    const proposedMs = zoo.simulation.nowMs;
    await expect(learner.readUntil(PacketType.snap)).rejects.toThrow(ChannelError);
    expect(zoo.simulation.nowMs - proposedMs).toBeGreaterThanOrEqual(10_000);
    expect(zoo.simulation.nowMs - proposedMs).toBeLessThan(12_500);
    expect(warnings()).toEqual([
      expect.stringContaining(`has not acknowledged proposal 0x${proposed.toString(16)} within syncLimit`),
    ]);
    proves('ZB-12');
  });

  test('a learner that sends a PROPOSAL is disconnected', async () => {
    learner.send(PacketType.proposal);
    await expect(learner.readUntil(PacketType.snap)).rejects.toThrow(ChannelError);
    expect(warnings()).toEqual([expect.stringContaining('sent an unexpected PROPOSAL')]);
  });
});
