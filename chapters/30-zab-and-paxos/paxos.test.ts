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
    const breaches: (string | null)[] = [];
    for (let seed = 0; seed < 40; seed++) breaches.push(await new PaxosFaultRun(seed).run());
    expect(breaches.filter((breach) => breach?.startsWith('two values were chosen')).length).toBeGreaterThan(0);
  } finally {
    SingleDecreePaxos.prototype.onPromise = onPromise;
  }
});

test('no value is chosen without a majority', async () => {
  const trial = new PaxosCluster();
  await trial.nodes.start();
  trial.nodes.partition('zoo1');
  trial.server('zoo1')?.propose('me');
  await trial.nodes.simulation.runFor(2000);
  expect([...trial.chosen]).toEqual([]);
  trial.server('zoo2')?.propose('you');
  await trial.nodes.simulation.runFor(2000);
  trial.nodes.heal();
  await trial.nodes.simulation.runFor(2000);
  expect([...trial.chosen]).toEqual(['you']);
});
