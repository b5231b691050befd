import { expect, test } from 'vitest';
import { MultiPaxos } from '#30-zab-and-paxos/multi-paxos.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';
import { PaxosCluster } from '#simulator/cluster/protocols/paxos-cluster.js';
import { PaxosFaultRun } from '#simulator/cluster/protocols/paxos-fault-run.js';

test('exactly one value is chosen under crashes and partitions', async () => {
  for (let seed = 0; seed < 80; seed++) expect(await new PaxosFaultRun(seed).run(), `seed ${seed}`).toBeNull();
});

test('the fault run detects proposers that ignore previously accepted values', async () => {
  const { onPromise } = SingleDecreePaxos.prototype;
  SingleDecreePaxos.prototype.onPromise = function (from, ballot) {
    onPromise.call(this, from, ballot, null);
  };
  try {
    const violations: (string | null)[] = [];
    for (let seed = 0; seed < 40; seed++) violations.push(await new PaxosFaultRun(seed).run());
    expect(violations.filter((violation) => violation?.startsWith('two values were chosen')).length).toBeGreaterThan(0);
  } finally {
    SingleDecreePaxos.prototype.onPromise = onPromise;
  }
});

test('no value is chosen without a majority', async () => {
  const cluster = new PaxosCluster();
  await cluster.nodes.start();
  cluster.nodes.partition('zoo1');
  cluster.server('zoo1')?.propose('me');
  await cluster.nodes.simulation.runFor(2000);
  expect([...cluster.chosen]).toEqual([]);
  cluster.server('zoo2')?.propose('you');
  await cluster.nodes.simulation.runFor(2000);
  cluster.nodes.heal();
  await cluster.nodes.simulation.runFor(2000);
  expect([...cluster.chosen]).toEqual(['you']);
});

test('a Multi-Paxos leader announces the value that it proposed, even if its own acceptor holds another', () => {
  const sent: unknown[] = [];
  const leader = new MultiPaxos(
    {
      name: 'zoo1',
      clock: new PaxosCluster().nodes.simulation.machine('zoo1').world.clock,
      send: (_, message) => sent.push(message),
      persist: async () => {},
      recoveredEntries: [{ kind: 'accept', ballot: 1, slot: 1, value: 'stale' }],
    },
    ['zoo1', 'zoo2', 'zoo3'],
  );
  leader.campaign(2);
  for (const from of ['zoo2', 'zoo3']) leader.receive(from, { kind: 'promise', ballot: 2, accepted: [] });
  leader.propose('batch=8');
  for (const from of ['zoo2', 'zoo3']) leader.receive(from, { kind: 'accepted', ballot: 2, slot: 1 });
  expect(sent.at(-1)).toEqual({ kind: 'chosen', slot: 1, value: 'batch=8' });
});
