import { expect, test } from 'vitest';
import { PaxosTrial } from '#30-zab-and-paxos/simulation/paxos-cluster.js';
import { Quarrel } from '#30-zab-and-paxos/simulation/paxos-fault-run.js';
import { SingleDecree } from '#30-zab-and-paxos/single-decree.js';

test('one value is chosen, whoever dies and whatever is cut', async () => {
  for (let seed = 0; seed < 80; seed++) expect(await new Quarrel(seed).run(), `seed ${seed}`).toBeNull();
});

test('proposers that don’t look at what was accepted before are found', async () => {
  const { hearPromise } = SingleDecree.prototype;
  SingleDecree.prototype.hearPromise = function (from, ballot) {
    hearPromise.call(this, from, ballot, null);
  };
  try {
    const breaches: (string | null)[] = [];
    for (let seed = 0; seed < 40; seed++) breaches.push(await new Quarrel(seed).run());
    expect(breaches.filter((breach) => breach?.startsWith('both were chosen')).length).toBeGreaterThan(0);
  } finally {
    SingleDecree.prototype.hearPromise = hearPromise;
  }
});

test('without a majority nothing is chosen', async () => {
  const trial = new PaxosTrial();
  await trial.parties.start();
  trial.parties.cutOff('zoo1');
  trial.server('zoo1')?.propose('me');
  await trial.parties.simulation.runFor(2000);
  expect([...trial.chosen]).toEqual([]);
  trial.server('zoo2')?.propose('you');
  await trial.parties.simulation.runFor(2000);
  trial.parties.heal();
  await trial.parties.simulation.runFor(2000);
  expect([...trial.chosen]).toEqual(['you']);
});
