/** Learners that return to the leader with a log or a promise from before a crash. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const isServing = ({ peer }: SimulatedMember): boolean => peer?.report.isServing ?? false;

async function start(zoo: SimulatedEnsemble): Promise<SimulatedMember> {
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(isServing));
  return zoo.leader ?? expect.unreachable();
}

// All servers stop in epoch 1. Twice, server 3 is elected and is killed between writing acceptedEpoch and sending
// LEADERINFO, so it has accepted epoch 3. Servers 1 and 2 establish epoch 2, and server 3 starts.
test('a follower that has accepted a later epoch than the established one rejoins', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  const { simulation } = zoo;
  await start(zoo);
  for (const member of zoo.members) member.kill();
  const [one, two, three] = [zoo.member(1), zoo.member(2), zoo.member(3)];

  await zoo.settle(two.start());
  const stopKilling = simulation.onEvent((event) => {
    if (event.kind === 'rename' && event.machine === 'zoo3' && event.to.endsWith('/acceptedEpoch')) three.kill();
  });
  for (let attempt = 0; attempt < 2; attempt++) {
    await zoo.settle(three.start());
    await simulation.runUntil(() => three.state === 'down');
  }
  stopKilling();
  await zoo.settle(one.start());
  await simulation.runUntil(() => [one, two].every(isServing));
  await zoo.settle(three.start());
  expect([two.peer?.epochs.current, three.peer?.epochs.accepted]).toEqual([2n, 3n]);

  await simulation.runUntil(() => zoo.members.every(isServing), { withinMs: 60_000 });
  expect(zoo.members.map(({ peer }) => peer?.epochs.current)).toEqual([4n, 4n, 4n]);
});

// The observer restarts with epoch 3 in acceptedEpoch, as if a prospective leader had proposed it and then failed. It
// connects to the followers first, but only the leader can start a later epoch.
test('an observer that has accepted a later epoch rejoins, although it prefers followers as its masters', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1, peer: { observerMasterPort: 2191 } });
  const leader = await start(zoo);
  const observer = zoo.member(4);
  observer.peer?.epochs.setAccepted(3n);
  observer.kill();
  await zoo.settle(observer.start());
  expect([leader.peer?.epochs.current, observer.peer?.epochs.accepted]).toEqual([1n, 3n]);

  await zoo.simulation.runUntil(() => zoo.members.every(isServing), { withinMs: 60_000 });
  expect(zoo.members.map(({ peer }) => peer?.epochs.current)).toEqual([4n, 4n, 4n, 4n]);
});

test('a server with the last copy of the data stays out of an ensemble that has lost its disks', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  const { simulation } = zoo;
  const [one, two, survivor] = [1, 2, 3].map((id) => zoo.member(id)) as [
    SimulatedMember,
    SimulatedMember,
    SimulatedMember,
  ];
  for (const path of ['/first', '/second']) {
    await zoo.settle(zoo.startAll());
    await zoo.settle((await zoo.settle(zoo.connect('client', { to: 3 }))).create(path));
    simulation.machine('client').kill();
    simulation.machine('client').restart();
    for (const member of zoo.members) member.kill();
  }
  for (const member of [one, two]) {
    member.machine.disk.replace();
    await zoo.settle(member.start());
  }
  await simulation.runUntil(() => one.peer?.report.isServing === true);
  await zoo.settle(survivor.start());
  await simulation.runFor(30_000);
  expect(zoo.members.map(({ peer }) => peer?.epochs.accepted)).toEqual([1n, 1n, 2n]);
  expect(survivor.peer?.database.tree.get('/second')).toBeDefined();
});

test('a leader that is a quorum by itself answers a sync that arrives together with the handshake', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, participants: 1, observers: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(isServing));
  const handshake = `0000002d ${'00'.repeat(12)} 00002710 ${'00'.repeat(8)} 00000010 ${'00'.repeat(17)}`;
  const sync = '0000000d 00000001 00000009 00000001 2f';
  const { network } = zoo.simulation.machine('client').world;
  let received = '';
  const data = (chunk: Buffer) => {
    received += chunk.toString('hex');
  };
  const connection = network.connect({ host: 'zoo1', port: 2181 }, { data, closed() {} });
  connection.write(Buffer.from(`${handshake}${sync}`.replaceAll(' ', ''), 'hex'));
  await zoo.simulation.runFor(1000);
  expect(zoo.failure).toBeNull();
  // The reply ends with no error and the path.
  expect(received).toMatch(/00000000000000012f$/);
});
