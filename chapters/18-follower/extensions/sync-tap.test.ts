import { expect, test, vi } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { SyncTap } from '#18-follower/extensions/sync-tap.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import { createChannelPair } from '#tests/fixtures/channel-pair.js';

test('the configuration follows each packet once, and NEWLEADER before the history is read', async () => {
  const { simulation, leader, learner } = await createChannelPair();
  const reply = { type: PacketType.ping, zxid: zxid(0n), data: null, authinfo: null };
  const tap = new SyncTap({ channel: learner, reply } as never, { membership: { roleOf() {} } } as never, 1n as never);
  const followed: number[] = [];
  vi.spyOn(tap.reconfig, 'onSyncPacket').mockImplementation(({ type }) => void followed.push(type));
  leader.send(encodePacket({ type: PacketType.diff, zxid: zxid(1n) }));
  leader.send(encodePacket({ type: PacketType.newLeader, epoch: 1n, configuration: null }));
  leader.send(encodePacket({ type: PacketType.upToDate }));
  await simulation.settle(tap.readAhead());
  expect(followed).toEqual([PacketType.diff, PacketType.newLeader]);
  await simulation.settle(learner.readPacketsUntil(({ type }) => type === PacketType.upToDate));
  expect(followed).toEqual([PacketType.diff, PacketType.newLeader, PacketType.upToDate]);
});
