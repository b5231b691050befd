/** Tests of a clone that runs with a member's `myid`, and of restarts, which look much the same to the other servers. */
import { describe, expect, test } from 'vitest';
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { PeerEvent } from '#simulator/cluster/ensemble/peer-event.js';
import {
  QUORUM_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { encodeLearnerInfo, encodeRawPacket } from '#tests/fixtures/raw-packets.js';
import { proves } from '#tests/harness/proves.js';

const TICK_MS = 2000;

/** Server 2 leads, so that one follower has a lower ID and one a higher ID. */
async function start(): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  for (const id of [1, 2]) await zoo.settle(zoo.member(id).start());
  await zoo.untilAgreed();
  await zoo.settle(zoo.member(3).start());
  await zoo.simulation.runFor(3000);
  return zoo;
}

/** @param host what the clone's own server line says */
async function startClone(zoo: SimulatedEnsemble, id: number, host: string): Promise<QuorumPeer> {
  const { configuration, verifier } = zoo;
  const clone = new QuorumPeer(zoo.simulation.machine('clone').world, {
    ...configuration,
    myId: zoo.member(id).id,
    peer: { ...configuration.peer, quorumListenOnAllIps: true },
    quorum: parseQuorum(verifier.toText().replace(`zoo${id}`, host), 'the clone'),
  });
  await zoo.settle(clone.start());
  return clone;
}

const logOf = (zoo: SimulatedEnsemble, id: number): string =>
  zoo
    .member(id)
    .machine.logEntries.map(({ message }) => message)
    .join('\n');

const endedRoles = (zoo: SimulatedEnsemble): PeerEvent[] =>
  zoo.members.flatMap(({ events }) => events.filter(({ kind }) => kind !== 'election-start'));

describe.each([
  [1, 'zoo1'],
  [1, 'clone'],
  [3, 'zoo3'],
  [3, 'clone'],
  [3, '0.0.0.0'],
])('a clone of server %i that advertises %s', (id, host) => {
  test('is reported and stays out', async () => {
    const zoo = await start();
    const clone = await startClone(zoo, id, host);
    await zoo.simulation.runFor(60_000);
    expect(endedRoles(zoo)).toEqual([]);
    expect(clone.state).toBe('looking');
    expect(logOf(zoo, 2)).toMatch(new RegExp(`clone:.* claims to be server ${id}.*two servers may have the same myid`));
    proves('ED-14');
  });

  test('yields to the real server when that returns', async () => {
    const zoo = await start();
    zoo.member(id).kill();
    const clone = await startClone(zoo, id, host);
    await zoo.simulation.runFor(10_000);
    await zoo.settle(zoo.member(id).start());
    await zoo.simulation.runFor(TICK_MS);
    const server = zoo.member(id).peer?.server;
    await zoo.simulation.runFor(30_000);
    expect(server).toBeTruthy();
    expect(zoo.member(id).peer?.server === server).toBe(true);
    expect(clone.server).toBeNull();
  });
});

test.each([1, 2, 3])('the quorum port refuses a second server %i', async (id) => {
  const zoo = await start();
  await zoo.simulation.runFor(10_000);
  const { clock, network } = zoo.simulation.machine('clone').world;
  const channel = new QuorumChannel(clock);
  await zoo.settle(channel.connect(network, { host: 'zoo2', port: QUORUM_PORT }));
  channel.send(encodeRawPacket(PacketType.followerInfo, zxid(0n), encodeLearnerInfo(BigInt(id), 0n)));
  await expect(zoo.settle(channel.readPacket())).rejects.toThrow();
  expect(endedRoles(zoo)).toEqual([]);
  expect(logOf(zoo, 2)).toMatch(new RegExp(`claims to be server ${id}, which is .*two servers may have the same myid`));
});

test.each([1, 3])('server %i rejoins within a tick after a power loss leaves its connections half-open', async (id) => {
  const zoo = await start();
  zoo.member(id).crash();
  await zoo.settle(zoo.member(id).start());
  await zoo.simulation.runFor(TICK_MS);
  expect(zoo.member(id).peer?.server).toBeTruthy();
});

test.each([1, 3])('server %i can move to another address while its old connections are half-open', async (id) => {
  const zoo = await start();
  zoo.member(id).crash();
  const moved = await startClone(zoo, id, 'clone');
  await zoo.simulation.runFor(2 * TICK_MS);
  expect(moved.server).toBeTruthy();
});

test.each([1, 2, 3])('restarts behind a proxy are not taken for a clone (seed %i)', async (seed) => {
  const zoo = new SimulatedEnsemble({ seed });
  const startBehindProxy = (member: SimulatedMember) => {
    if (!member.machine.isRunning) member.machine.restart();
    const { network } = member.machine.world;
    const listen = network.listen.bind(network);
    network.listen = (address, accept) =>
      listen(address, (connection) => accept(Object.assign(connection, { remote: { host: 'proxy', port: 1 } })));
    return member.start();
  };
  await zoo.settle(Promise.all(zoo.members.map(startBehindProxy)));
  for (const member of [...zoo.members, ...zoo.members]) {
    await zoo.simulation.runFor(4000);
    member.crash();
    await zoo.settle(startBehindProxy(member));
  }
  await zoo.simulation.runUntil(() => zoo.members.every(({ server }) => server));
  for (const id of [1, 2, 3]) expect(logOf(zoo, id)).not.toContain('myid');
});
