import { Buffer } from 'node:buffer';
import { beforeEach, describe, expect, test } from 'vitest';
import type { Connection } from '#00-introduction/world.js';
import { zxid } from '#06-network-protocol/ids.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { Simulation } from '#simulator/world/simulation.js';
import { createChannelPair } from '#tests/fixtures/channel-pair.js';
import { encodeRawPacket } from '#tests/fixtures/raw-packets.js';

const MEGABYTE = 0x10_0000;

let simulation: Simulation;
let leader: QuorumChannel;
let learner: QuorumChannel;
beforeEach(async () => {
  ({ simulation, leader, learner } = await createChannelPair());
});

const proposal = (number: number, dataBytes = 10): Buffer =>
  encodeRawPacket(PacketType.proposal, zxid(BigInt(number)), Buffer.alloc(dataBytes, number));

/** Reads `count` packets at the learner and returns their zxids. */
async function read(count: number): Promise<number[]> {
  const numbers: number[] = [];
  const reading = learner.readPackets(
    ({ zxid: number }) => numbers.push(Number(number)),
    () => {},
  );
  reading.catch(() => {});
  await simulation.runUntil(() => numbers.length >= count || learner.isClosed);
  return numbers;
}

describe('a packet', () => {
  test('arrives complete and in order, however the network fragments it', async () => {
    learner.setMaxPacketBytes(MEGABYTE);
    const sizes = [0, 1, 70_000, 3, 300_000, 5];
    for (const [i, size] of sizes.entries()) leader.send(proposal(i, size));
    for (const [i, size] of sizes.entries()) {
      const { zxid: number, data } = await simulation.settle(learner.readPacket());
      expect([number, data?.equals(Buffer.alloc(size, i))]).toEqual([BigInt(i), true]);
    }
  });

  test('that is sent during a stream is queued behind it', async () => {
    const sent = leader.sendStream(async (send) => {
      await send(proposal(1));
      leader.send(proposal(3));
      await send(proposal(2));
    });
    await simulation.settle(sent);
    leader.send(proposal(4));
    expect(await read(4)).toEqual([1, 2, 3, 4]);
  });

  test('that is larger than what the receiver buffers without a reader arrives once it reads', async () => {
    learner.setMaxPacketBytes(8 * MEGABYTE);
    leader.send(proposal(1, 5 * MEGABYTE));
    await simulation.runFor(5000);
    expect(leader.unsentBytes).toBeGreaterThan(0);
    expect(await read(1)).toEqual([1]);
  });

  test('of a stream may exceed the limit on the backlog', async () => {
    learner.setMaxPacketBytes(MEGABYTE);
    leader.setMaxBacklogBytes(() => 1000);
    await simulation.settle(leader.sendStream((send) => send(proposal(1, 200_000))));
    expect(await read(1)).toEqual([1]);
  });

  test('that was peeked at goes to the next readers too, but only once to the tap', async () => {
    const tapped: bigint[] = [];
    learner.tap = { onPacket: (packet) => tapped.push(packet.zxid), onBytes() {} };
    for (const number of [1, 2, 3]) leader.send(proposal(number));
    await simulation.settle(learner.peekPacketsUntil((packet) => packet.zxid === 2n));
    expect((await learner.readPacket()).zxid).toBe(1n);
    expect([await read(2), tapped]).toEqual([
      [2, 3],
      [1n, 2n, 3n],
    ]);
  });

  test('that was peeked at is kept as bytes, however many there are and however they are fragmented', async () => {
    const numbers = Array.from({ length: 20_000 }, (_, i) => i);
    for (const number of numbers) leader.send(proposal(number));
    const peeked = new Set<unknown>();
    await simulation.settle(learner.peekPacketsUntil((packet) => peeked.add(packet).size === 15_000));
    expect(peeked.has(await learner.readPacket()), 'a decoded packet was kept').toBe(false);
    expect([...peeked].map((packet) => Number((packet as { zxid: bigint }).zxid))).toEqual(numbers.slice(0, 15_000));
    expect(await read(numbers.length - 1)).toEqual(numbers.slice(1));
  });

  test('waits at the sender while the receiver is not reading', async () => {
    const count = 80;
    learner.setMaxPacketBytes(MEGABYTE);
    for (let i = 1; i <= count; i++) leader.send(proposal(i, MEGABYTE / 8));
    await simulation.runUntilIdle();
    let isAllSent = false;
    void leader.waitForDrain().then(() => {
      isAllSent = true;
    });
    await simulation.runUntilIdle();
    expect(isAllSent).toBe(false);
    expect(await read(count)).toHaveLength(count);
    await simulation.runUntilIdle();
    expect(isAllSent).toBe(true);
  });
});

describe('a channel', () => {
  test('closes when nothing arrives within the read timeout', async () => {
    learner.setReadTimeoutMs(3000);
    const next = learner.readPacket();
    next.catch(() => {});
    await simulation.runFor(2000);
    leader.send(proposal(1).subarray(0, 5));
    await simulation.runFor(2900);
    expect(learner.isClosed).toBe(false);
    await simulation.runFor(200);
    await expect(next).rejects.toThrow(new ChannelError('timed out: nothing received for 3000 ms'));
    await expect(leader.readPacket()).rejects.toThrow(ChannelError);
  });

  test('stays open if this side was paused and packets are waiting in its socket', async () => {
    learner.setReadTimeoutMs(3000);
    simulation.machine('learner').freeze(5000);
    simulation.schedule(1000, () => leader.send(proposal(1)));
    await simulation.runFor(6000);
    expect(learner.isClosed).toBe(false);
  });

  test('closes when the backlog of unsent bytes exceeds its limit', async () => {
    const { clock } = simulation.machine('leader').world;
    const stuck = {
      unsentBytes: 0x2000_0001,
      write: () => false,
      setHandler: () => {},
      destroy: () => {},
    } as unknown as Connection;
    const channel = new QuorumChannel(clock);
    channel.attach(stuck);
    channel.send(proposal(1));
    await simulation.runUntilIdle();
    await expect(channel.readPacket()).rejects.toThrow('is reading too slowly: 536870943 bytes');
  });

  test('closes when an unidentified peer sends a large packet', async () => {
    leader.send(proposal(1, 5000));
    await expect(simulation.settle(learner.readPacket())).rejects.toThrow(
      'sent a malformed packet: Unreasonable length = 5000',
    );
  });

  test('closes on both sides, and leaves no timer behind', async () => {
    learner.setReadTimeoutMs(60_000);
    learner.close('is not needed');
    learner.setReadTimeoutMs(60_000);
    await expect(learner.readPacket()).rejects.toThrow('is not needed');
    await expect(simulation.settle(leader.readPacket())).rejects.toThrow('closed the connection');
    const { nowMs } = simulation;
    await simulation.runUntilIdle();
    expect(simulation.nowMs - nowMs).toBeLessThan(1000);
  });
});

test('corrupt input yields packets or an error, and never hangs', async () => {
  const random = new SeededRandom(1);
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= 200; seed++) {
    ({ simulation, leader, learner } = await createChannelPair(seed));
    const bytes = Buffer.concat(Array.from({ length: 5 }, (_, i) => proposal(i, random.integer(30))));
    for (let i = random.integer(4); i >= 0; i--) bytes[random.integer(bytes.length)] = random.integer(256);
    leader.send(bytes);
    learner.setReadTimeoutMs(5000);
    const reading = learner.readPackets(
      () => {},
      () => {},
    );
    const error = await simulation.settle(reading.then(() => null).catch((reason: unknown) => reason));
    expect(error).toBeInstanceOf(ChannelError);
    outcomes.add((error as ChannelError).message.replace(/[-\d]+/g, 'N'));
  }
  expect([...outcomes].sort()).toEqual([
    'sent a malformed packet: Unreasonable length = N',
    'sent a malformed packet: Unreasonable length = N for a vector',
    'timed out: nothing received for N ms',
  ]);
});
