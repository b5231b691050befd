/** Tests observers that connect to a follower (an observer master) instead of the leader. */
import { beforeEach, describe, expect, test } from 'vitest';
import { KeeperException } from '#06-network-protocol/error-codes.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';
import { SimulatedEnsemble, SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { encodeInt, encodeLearnerInfo, encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import { proves } from '#tests/harness/proves.js';

const MASTER_PORT = 2191;
const OBSERVERS = [4, 5, 6, 7, 8, 9, 10, 11, 12, 13];

let zoo: SimulatedEnsemble;
beforeEach(async () => {
  zoo = new SimulatedEnsemble({ seed: 3, observers: OBSERVERS.length, peer: { observerMasterPort: MASTER_PORT } });
  await zoo.settle(zoo.startAll());
  await zoo.untilAgreed();
  await untilObserversServe();
});

const untilObserversServe = (): Promise<void> =>
  zoo.simulation.runUntil(() => OBSERVERS.every((id) => zoo.member(id).peer?.report.isServing));

/** Returns each observer's most recent master, according to the masters' logs. */
function mastersOf(): Map<number, SimulatedMember> {
  const masters = new Map<number, SimulatedMember & { atMs?: number }>();
  const seen = zoo.members.flatMap((member) =>
    member.machine.logEntries.flatMap(({ atMs, message }) => {
      const observer = /^synchronizing observer (\d+):/.exec(message)?.[1];
      return observer === undefined ? [] : [{ atMs, observer: Number(observer), member }];
    }),
  );
  for (const { observer, member } of seen.sort((one, other) => one.atMs - other.atMs)) masters.set(observer, member);
  return masters;
}

/** Connects to a follower's observer master port as the unknown server 99, and sends these packets. */
async function connectToMaster(...packets: readonly Uint8Array[]): Promise<QuorumChannel> {
  const { clock, network } = zoo.simulation.machine('zoo99').world;
  const channel = new QuorumChannel(clock);
  channel.setMaxPacketBytes(1_000_000);
  await zoo.settle(channel.connect(network, { host: follower().machine.name, port: MASTER_PORT }));
  for (const packet of packets) channel.send(packet);
  return channel;
}

const follower = (): SimulatedMember => zoo.members.find(({ state }) => state === 'following') as SimulatedMember;

/** @returns the reason that the follower logged for closing the connection */
async function disconnectReason(channel: QuorumChannel): Promise<string> {
  await zoo.simulation.runUntil(() => channel.isClosed);
  const messages = follower().machine.logEntries.map(({ message }) => message);
  return messages.findLast((message) => message.startsWith('server 99 is') || message.startsWith('a server at')) ?? '';
}

test('followers report their number of synchronized observers', () => {
  const counts = zoo.members.flatMap(({ state, peer }) =>
    state === 'following' ? Number(peer?.server?.chain.report?.metrics?.get('synced_observers')) : [],
  );
  expect(counts).toHaveLength(2);
  expect(counts.reduce((sum, count) => sum + count)).toBe(OBSERVERS.length);
  proves('ME-02');
});

describe('an observer master', () => {
  const epoch = epochZxid(1n);
  const info = encodeRawPacket(PacketType.observerInfo, zxid(0n), encodeLearnerInfo(99n, 0n));
  const ackEpoch = (last: Zxid): Uint8Array => encodeRawPacket(PacketType.ackEpoch, last, encodeInt(0));

  test('rejects a follower', async () => {
    const other = encodeRawPacket(PacketType.followerInfo, zxid(0n), encodeLearnerInfo(99n, 0n));
    expect(await disconnectReason(await connectToMaster(other))).toMatch(
      /tried to follow this server, which is not the leader$/,
    );
    proves('ZB-37');
  });

  test('disconnects an observer that acknowledges a transaction', async () => {
    const txnAck = encodeRawPacket(PacketType.ack, zxid(epoch + 1n));
    const channel = await connectToMaster(info, ackEpoch(epoch), encodeRawPacket(PacketType.ack, epoch), txnAck);
    expect(await disconnectReason(channel)).toMatch(/acknowledged a transaction although it is an observer$/);
    proves('ZB-37');
  });

  test('waits to synchronize an observer that is ahead until it has caught up', async () => {
    const client = await zoo.settle(zoo.connect('alice'));
    await zoo.simulation.runFor(1000);
    const next = zxid((follower().peer?.database.lastAppendedZxid ?? 0n) + 1n);
    const channel = await connectToMaster(info, ackEpoch(next));
    expect((await zoo.settle(channel.readPacket())).type).toBe(PacketType.leaderInfo);
    const answer = channel.readPacket();
    await zoo.settle(client.create('/a'));
    expect(await zoo.settle(answer)).toMatchObject({ type: PacketType.diff, zxid: next });
  });
});

describe('observers connected to followers', () => {
  test('do not connect to the leader, and serve committed data', async () => {
    const masters = mastersOf();
    expect([...masters.keys()].sort((one, other) => one - other)).toEqual(OBSERVERS);
    expect([...masters.values()]).not.toContain(zoo.leader);
    const clients = await zoo.settle(Promise.all(OBSERVERS.map((id) => zoo.connect(`client-${id}`, { to: id }))));
    for (const [index, client] of clients.entries()) await zoo.settle(client.create(`/${index}`, `${index}`));
    const written = clients.map((_, index) => `${index}`);
    for (const client of clients) {
      const reads = client.sync('/').then(() => Promise.all(written.map((name) => client.getData(`/${name}`))));
      expect((await zoo.settle(reads)).map(({ data }) => data?.toString())).toEqual(written);
    }
    proves('ZB-19', 'ZB-20');
  });

  test("keep their clients' sessions alive, and let sessions move between servers", async () => {
    const client = await zoo.settle(zoo.connect('alice', { to: 4, sessionTimeoutMs: 6000 }));
    await zoo.settle(client.create('/alice', '', { mode: 1 }));
    await zoo.simulation.runFor(60_000);
    expect(client.state).toBe('SyncConnected');
    const bob = await zoo.settle(zoo.connect('bob', { sessionTimeoutMs: 6000 }));
    for (const { machine } of zoo.members) {
      zoo.simulation.network.breakConnections(machine.name, 'bob');
      await zoo.settle(
        bob.setData('/alice', machine.name).catch((error) => expect(error).toBeInstanceOf(KeeperException)),
      );
      expect((await zoo.settle(bob.getData('/alice'))).stat.ephemeralOwner).toBe(client.sessionId);
    }
  });

  test('fail over to another follower when their master crashes', async () => {
    const before = mastersOf();
    const lost = before.get(4) as SimulatedMember;
    lost.crash();
    await zoo.simulation.runUntil(() => zoo.member(4).peer?.report.isServing === false);
    await untilObserversServe();
    const after = mastersOf();
    expect([...after.values()]).not.toContain(lost);
    expect([...after.values()]).not.toContain(zoo.leader);
  });
});

test('an observer falls back to the leader if no follower accepts it', async () => {
  const { configuration, simulation, members } = new SimulatedEnsemble({ seed: 3, observers: 1 });
  const voters = members.slice(0, 3);
  await simulation.settle(Promise.all(voters.map((member) => member.start())));
  const peer = { ...configuration.peer, observerMasterPort: MASTER_PORT };
  const observer = new SimulatedMember(simulation, { ...configuration, peer, myId: serverId(4n) });
  await simulation.settle(observer.start());
  await simulation.runUntil(() => observer.peer?.report.isServing === true);
  expect(voters[2]?.machine.logEntries).toContainEqual(
    expect.objectContaining({ message: expect.stringMatching(/^synchronizing observer 4:/) }),
  );
});

test('an observer can be stopped during its reconnect delay', async () => {
  const waiting = new SimulatedEnsemble({ seed: 3, observers: 1, peer: { observerReconnectDelayMs: 60_000 } });
  await waiting.settle(waiting.startAll());
  await waiting.untilAgreed();
  const { events, peer } = waiting.member(4);
  expect(peer?.report.isServing).toBe(false);
  await waiting.settle(waiting.member(4).stop());
  expect(events.map(({ kind }) => kind)).toEqual(['election-start', 'role-end']);
  await waiting.settle(waiting.member(4).start());
  await waiting.simulation.runUntil(() => waiting.member(4).peer?.report.isServing === true);
});
