import { expect, test } from 'vitest';
import { PaxosCluster } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import { PaxosFaultRun } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';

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
