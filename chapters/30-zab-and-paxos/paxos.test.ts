import { expect, test } from 'vitest';
import { PaxosCluster } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import { PaxosFaultRun } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { SingleDecreePaxos } from '#30-zab-and-paxos/single-decree.js';

test('one value is chosen, whoever dies and whatever is cut', async () => {
  for (let seed = 0; seed < 80; seed++) expect(await new PaxosFaultRun(seed).run(), `seed ${seed}`).toBeNull();
});

test('proposers that don’t look at what was accepted before are found', async () => {
  const { onPromise } = SingleDecreePaxos.prototype;
  SingleDecreePaxos.prototype.onPromise = function (from, ballot) {
    onPromise.call(this, from, ballot, null);
  };
  try {
    const breaches: (string | null)[] = [];
    for (let seed = 0; seed < 40; seed++) breaches.push(await new PaxosFaultRun(seed).run());
    expect(breaches.filter((breach) => breach?.startsWith('both were chosen')).length).toBeGreaterThan(0);
  } finally {
    SingleDecreePaxos.prototype.onPromise = onPromise;
  }
});

test('without a majority nothing is chosen', async () => {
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
