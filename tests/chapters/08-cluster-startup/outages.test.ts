/** A member that does not serve says why, once, and names the file or setting that is responsible. */
import { expect, test } from 'vitest';
import { DiskError } from '#00-introduction/world.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const RECONFIG = { peer: { reconfigEnabled: true }, server: { skipAcl: true } };

async function start(options = {}) {
  const zoo = new SimulatedEnsemble({ seed: 1, ...options });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  return zoo;
}

async function restart(zoo: SimulatedEnsemble, ids: number[], change = (_: SimulatedMember): unknown => null) {
  const members = ids.map((id) => zoo.member(id));
  for (const member of members) {
    await zoo.settle(member.stop());
    change(member);
  }
  await zoo.settle(Promise.all(members.map((member) => member.start())));
  await zoo.simulation.runFor(3000);
}

async function expectCauses(zoo: SimulatedEnsemble, id: number, ...causes: RegExp[]) {
  await zoo.simulation.runFor(120_000);
  const messages = zoo.member(id).machine.logEntries.map(({ message }) => message);
  expect(messages.filter((message) => message.startsWith('not serving'))).toEqual(
    causes.map((cause) => expect.stringMatching(cause)),
  );
}

test('failovers need no explanation', async () => {
  const zoo = await start();
  for (let i = 0; i < 6; i++) await restart(zoo, [Number(zoo.leader?.id)]);
  await expectCauses(zoo, 1);
});

test('each loss of the quorum is reported', async () => {
  const zoo = await start(RECONFIG);
  const cause = /zoo.cfg.dynamic.100000000 \(version 0x100000000\) .* from server 2, 3/;
  for (const causes of [[cause], [cause, cause]]) {
    for (const id of [2, 3]) zoo.member(id).kill();
    await expectCauses(zoo, 1, ...causes);
    await restart(zoo, [2, 3]);
  }
});

test('a pending change whose servers are down', async () => {
  const zoo = await start({ ...RECONFIG, newServers: 1 });
  const operator = await zoo.settle(zoo.connect('operator', { to: 3 }));
  for (const id of [1, 4]) zoo.simulation.network.isolate(`zoo${id}`);
  operator.reconfigure({ joining: ['server.4=zoo4:2888:3888;2181'] }).catch(() => {});
  await expectCauses(zoo, 2, /pending change in \/conf\/zoo.cfg.dynamic.next .* from server 1, 4/);
});

test('an empty server that does not vote', async () => {
  const zoo = await start();
  zoo.member(3).kill();
  await restart(zoo, [2], ({ machine, configuration }) => {
    machine.disk.replace();
    Object.assign(configuration, { peer: { ...configuration.peer, autocreateDb: false } });
  });
  for (const id of [1, 2])
    await expectCauses(zoo, id, /server 2 does not vote.*no data.*db.autocreate=false.*initialize/);
});

test('a survivor whose peers have started a new history', async () => {
  const zoo = await start();
  await restart(zoo, [1, 2, 3]);
  zoo.member(1).kill();
  await restart(zoo, [2, 3], ({ machine }) => machine.disk.replace());
  await restart(zoo, [1]);
  await expectCauses(zoo, 1, /\/data\/version-2\/currentEpoch is ahead of leader 3/);
});

test.each([
  ['version=0', 'version=1000000ab', [/has version 0x1000000ab, but leader 3 has 0x0/]],
  ['zoo3:2888', 'zoo3:2999', [/the quorum port of server.3/]],
  ['server.3=zoo3', 'server.4=zoo4', [/server 2 lists other voters .*: server.1, server.2, server.3/]],
])('a server list in which %s is %s', async (right, wrong, causes) => {
  const zoo = await start();
  const quorum = parseQuorum(zoo.verifier.toText().replace(right, wrong), 'zoo.cfg');
  await restart(zoo, [1], ({ configuration }) => Object.assign(configuration, { quorum }));
  await expectCauses(zoo, 1, ...causes);
});

test('a leader that only the others can reach', async () => {
  const zoo = await start();
  zoo.simulation.network.partition('zoo1', 'zoo3');
  await expectCauses(zoo, 1, /the leader does not answer on the election port of server.3/);
});

test('without extendedTypesEnabled, a member with TTL nodes follows, but stops if it is elected', async () => {
  const zoo = await start({ server: { extendedTypesEnabled: true } });
  const client = await zoo.settle(zoo.connect('client'));
  await zoo.settle(client.create('/lease', '', { mode: CreateMode.persistentWithTtl, ttlMs: 3_600_000 }));
  await zoo.settle(client.close());
  await zoo.simulation.runFor(100);
  const member = zoo.member(3);
  Object.assign(member.configuration, { server: { ...member.configuration.server, extendedTypesEnabled: false } });
  await restart(zoo, [1, 2, 3]);
  expect(member.failure?.message).toMatch('/lease is a TTL node: set extendedTypesEnabled=true');
  expect(zoo.leader?.id).toBe(2n);

  await restart(zoo, [3]);
  expect(member.server?.tree.get('/lease')).toBeDefined();
  expect(member.machine.logEntries.map(({ message }) => message).join()).toMatch('stops if it is elected');
});

test('removed servers with a read-only zoo.cfg restart, cannot elect one another, and can be added again', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, participants: 5, ...RECONFIG });
  const makeReadOnly = ({ machine }: SimulatedMember) =>
    Object.assign(machine.world.disk, { isExternallyManaged: async () => true });
  await restart(zoo, [1, 2, 3, 4, 5], makeReadOnly);
  const operator = await zoo.settle(zoo.connect('operator', { to: 5 }));
  await zoo.settle(operator.reconfigure({ leaving: ['1', '2', '3'] }));
  await zoo.simulation.runFor(1000);
  for (const id of [4, 5]) await zoo.settle(zoo.member(id).stop());
  await restart(zoo, [1, 2, 3]);
  await expectCauses(zoo, 1, /\/data\/membership.json .* from server 4, 5/);
  expect(zoo.leaders).toEqual([]);

  await restart(zoo, [4, 5]);
  await zoo.simulation.runUntil(() => zoo.members.every(({ server }) => server));
  const client = await zoo.settle(zoo.connect('client', { to: 1 }));
  await zoo.settle(client.reconfigure({ joining: ['server.1=zoo1:2888:3888;2181'] }));
  zoo.member(5).kill();
  await restart(zoo, [1]);
  await zoo.simulation.runUntil(() => zoo.member(1).server !== null);
});

test.each([
  [1, 'acceptedEpoch'],
  [1, 'currentEpoch'],
  [3, 'acceptedEpoch'],
  [3, 'currentEpoch'],
])('while server %i cannot write %s, the others serve, and it joins them later', async (id, name) => {
  const zoo = await start();
  const { disk } = zoo.member(id).machine.world;
  const open = disk.open.bind(disk);
  disk.open = (path, ...rest) => {
    if (path.includes(name)) throw new DiskError('ENOSPC', path, `cannot open ${path}`);
    return open(path, ...rest);
  };
  await restart(zoo, [1, 2, 3]);
  await zoo.simulation.runFor(30_000);
  expect(zoo.members.filter(({ server }) => !server).map((member) => Number(member.id))).toEqual([id]);
  disk.open = open;
  await zoo.simulation.runFor(10_000);
  expect(zoo.member(id).server).not.toBeNull();
});
