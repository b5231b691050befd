/** Tests the admin server's ensemble commands on a leader, a follower and an observer. */
import { expect, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import {
  SimulatedEnsemble,
  type SimulatedEnsembleOptions,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { proves } from '#tests/harness/proves.js';

/** Starts an ensemble with server 3 as leader and server 4 as observer. A client of the observer creates one node. */
async function ensemble(options: Partial<SimulatedEnsembleOptions> = {}): Promise<SimulatedEnsemble> {
  const zoo = new SimulatedEnsemble({ seed: 7, observers: 1, ...options });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.server));
  const client = await zoo.settle(zoo.connect('w1', { to: 4 }));
  await zoo.settle(client.create('/payout'));
  await zoo.simulation.runFor(100);
  return zoo;
}

async function send({ peer }: SimulatedMember, command: string, method = 'GET'): Promise<Record<string, unknown>> {
  if (!peer) throw new Error('the member is not running');
  const port = await freePort();
  const server = { ...peer.configuration.server, adminServerPort: port, adminServerAddress: '127.0.0.1' };
  const admin = await startAdminServer(peer.world, { server }, peer);
  try {
    const response = await fetch(`http://127.0.0.1:${port}/commands/${command}`, {
      method,
      headers: { Authorization: 'digest root:secret' },
    });
    return (await response.json()) as Record<string, unknown>;
  } finally {
    await admin?.close();
  }
}

test('restore on a follower or observer names the leader', async () => {
  const zoo = await ensemble();
  const owner = await zoo.settle(zoo.connect('w2', { to: 4 }));
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: generateDigest('root:secret') } }];
  await zoo.settle(owner.setACL('/', acl));
  await zoo.simulation.runFor(100);
  for (const id of [1, 4]) {
    expect((await send(zoo.member(id), 'restore', 'POST')).error).toContain('Server 3 is the leader');
  }
});

test('every member reports the leader, the voters and its Zab state', async () => {
  const zoo = await ensemble();
  const voter = (host: string) => ({
    server_addresses: [`${host}:2888`],
    election_addresses: [`${host}:3888`],
    client_address: '0.0.0.0:2181',
    learner_type: 'participant',
  });
  for (const id of [1, 3, 4]) {
    const member = zoo.member(id);
    expect(await send(member, 'lead')).toMatchObject({ is_leader: id === 3, leader_id: 3, leader_ip: 'zoo3' });
    expect((await send(member, 'voting_view')).current_config).toEqual({
      1: voter('zoo1'),
      2: voter('zoo2'),
      3: voter('zoo3'),
    });
    expect(await send(member, 'zabstate')).toMatchObject({
      myid: id,
      is_leader: id === 3,
      quorum_address: { all_addresses: [`zoo${id}:2888`], all_host_strings: [`zoo${id}`] },
      election_address: { one: `zoo${id}:3888`, all_ports: [3888] },
      client_address: '0.0.0.0:2181',
      voting: id !== 4,
      last_zxid: '0x100000002',
      zab_epoch: 1,
      zab_counter: 2,
      zabstate: 'broadcast',
    });
  }
  proves('AD-12', 'AD-21', 'AD-25');
});

test('only the leader reports proposal sizes', async () => {
  const zoo = await ensemble();
  const { last_proposal_size: bytes } = await send(zoo.member(3), 'monitor');
  expect(await send(zoo.member(3), 'server_stats')).toMatchObject({
    proposal_stats: { last_buffer_size: bytes, min_buffer_size: 48, max_buffer_size: bytes },
  });
  expect(await send(zoo.member(1), 'server_stats')).not.toHaveProperty('proposal_stats');
  proves('AD-16');
});

test.each([
  ['leader', {}],
  ['follower', { observerMasterPort: 2191 }],
])('the %s that serves an observer lists it, and orst resets its statistics', async (mode, peer) => {
  const zoo = await ensemble({ peer });
  const master = zoo.member(Number((await send(zoo.member(4), 'leader')).leader_id));
  expect(master.peer?.server?.chain.mode).toBe(mode);
  const atLeastTwo = expect.toSatisfy((count: number) => count >= 2);
  const identity = {
    sid: 4,
    remote_socket_address: expect.stringMatching(/^\/.+:\d+$/),
    established: expect.any(Number),
  };
  expect(await send(master, 'obsr')).toMatchObject({
    synced_observers: 1,
    observers: [
      {
        ...identity,
        queued_packets: 0,
        queued_packets_size: 0,
        packets_received: atLeastTwo,
        packets_sent: atLeastTwo,
        requests: 2,
        last_zxid: 0x1_0000_0002,
      },
    ],
  });
  await send(master, 'orst');
  expect(await send(master, 'observers')).toMatchObject({
    observers: [{ ...identity, packets_received: 0, packets_sent: 0, requests: 0, last_zxid: -1 }],
  });
  for (const other of zoo.members.filter((member) => member !== master)) {
    expect(await send(other, 'observers')).toMatchObject({ synced_observers: 0, observers: [] });
  }
  proves('AD-14', 'AD-19');
});

test('a read-only member reports no leader', async () => {
  const zoo = new SimulatedEnsemble({ seed: 7, server: { readOnlyModeEnabled: true } });
  const member = zoo.member(1);
  member.initialize();
  await zoo.settle(member.start());
  await zoo.simulation.runUntil(() => member.peer?.server?.isReadOnly === true);
  expect(await send(member, 'leader')).toEqual({ command: 'leader', error: 'server is not initialized' });
  expect(await send(member, 'zabstate')).toMatchObject({ voting: false, zabstate: '' });
  proves('AD-12', 'AD-25');
});

test('a member without a leader answers the commands that do not need one', async () => {
  const zoo = await ensemble();
  const member = zoo.member(1);
  for (const id of [2, 3]) zoo.member(id).crash();
  await zoo.simulation.runFor(30_000);
  const metrics = await send(member, 'mntr');
  expect(metrics).toMatchObject({ command: 'monitor', error: null, looking_count: 2, cnt_election_time: 1 });
  expect(metrics).not.toHaveProperty('znode_count');
  expect(await send(member, 'environment')).toMatchObject({ 'node.version': process.version });
  expect(await send(member, 'zabstate')).toEqual({ voting: false, zabstate: '', command: 'zabstate', error: null });
  expect(await send(member, 'gtmk')).toMatchObject({ tracemask: 306 });
  expect((await send(member, 'stmk')).error).toContain('requires long traceMask');
  expect((await send(member, 'sysp')).error).toContain('passwords');
  for (const name of ['ruok', 'leader', 'voting_view', 'observers', 'snapshot']) {
    expect((await send(member, name)).error).toContain('not currently serving');
  }
  proves('AD-07', 'AD-08', 'AD-13', 'AD-20', 'AD-25');
});
