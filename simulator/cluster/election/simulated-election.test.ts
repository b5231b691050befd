/** Runs elections under faults from fixed seeds, and checks that deliberately broken elections are caught. */
import { describe, expect, test } from 'vitest';
import { COVERAGE_MARKS, emptyTally } from '#simulator/cluster/election/election-coverage.js';
import { ELECTION_DEFECTS } from '#simulator/cluster/election/election-defects.js';
import {
  type FailedRun,
  formatFailure,
  runElectionPlan,
  shrinkElectionPlan,
} from '#simulator/cluster/election/election-fault-run.js';
import {
  createElectionPlan,
  createFaultFreePlan,
  type ElectionPlan,
} from '#simulator/cluster/election/election-plan.js';
import { SimulatedElection, type SimulatedElectionOptions } from '#simulator/cluster/election/simulated-election.js';
import { proves } from '#tests/harness/proves.js';

const SEEDS = 400;

/** The minimum count for each coverage mark. */
const MIN_COUNT_PER_MARK = 20;

/** Every fourth plan is free of faults. */
const planOf = (seed: number): ElectionPlan => (seed % 4 === 0 ? createFaultFreePlan(seed) : createElectionPlan(seed));

/** @returns the first failing run, or null if all pass */
async function firstFailure(options: SimulatedElectionOptions): Promise<FailedRun | null> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { failure } = await runElectionPlan(planOf(seed), options);
    if (failure) return failure;
  }
  return null;
}

test('a leader is elected under any faults, and the runs reach every coverage mark', async () => {
  proves('EL-01', 'EL-05', 'EL-06', 'EL-08', 'EL-09', 'QC-05', 'QC-08');
  const tally = emptyTally();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { zoo, failure } = await runElectionPlan(planOf(seed));
    if (failure) expect.fail(formatFailure(await shrinkElectionPlan(failure)));
    for (const mark of COVERAGE_MARKS) tally[mark] += zoo.coverage.tally[mark];
  }
  const rare = COVERAGE_MARKS.filter((mark) => tally[mark] < MIN_COUNT_PER_MARK);
  expect(rare.map((mark) => `${mark}: ${tally[mark]}`)).toEqual([]);
});

test.each([3, 5, 7])('%i servers elect the best candidate when there are no faults', async (voters) => {
  for (let seed = 1; seed <= 40; seed++) {
    const { zoo, failure } = await runElectionPlan(createFaultFreePlan(seed, { voters, observers: seed % 3 }));
    if (failure) expect.fail(formatFailure(failure));
    expect(zoo.isSettled()).toBe(true);
  }
});

describe('the simulation catches an election that assumes:', () => {
  test.each(ELECTION_DEFECTS)('$assumption', async ({ Election, caughtBy }) => {
    const failure = await firstFailure({ Election });
    expect(caughtBy).toContain(failure?.invariant);
  });
});

test('a failing run is shrunk and reported', async () => {
  const defect = ELECTION_DEFECTS.find(({ assumption }) => assumption.startsWith('Votes from earlier rounds'));
  const options = defect ? { Election: defect.Election } : {};
  const failure = (await firstFailure(options)) as FailedRun;
  const smallest = await shrinkElectionPlan(failure, options);
  expect(smallest.invariant).toBe(failure.invariant);
  expect(smallest.plan.servers.length).toBeLessThanOrEqual(failure.plan.servers.length);
  expect(smallest.plan.faults.length).toBeLessThanOrEqual(failure.plan.faults.length);
  const size = ({ plan }: FailedRun): number => plan.servers.length + plan.faults.length;
  expect(size(smallest)).toBeLessThan(size(failure));
  const text = formatFailure(smallest);
  expect(text).toContain(`Invariant ${failure.invariant} violated`);
  expect(text).toContain(`seed ${failure.plan.seed}`);
  expect(text).toMatch(/ms +zk\d -> zk\d +round \d+, votes \d/);
  // The shrunk plan must still reproduce the failure.
  const { failure: again } = await runElectionPlan(smallest.plan, options);
  expect(again?.invariant).toBe(failure.invariant);
});

test('the same seed gives a byte-identical run', async () => {
  const [one, other] = [await runElectionPlan(createElectionPlan(7)), await runElectionPlan(createElectionPlan(7))];
  expect(one.zoo.transcript.text()).toBe(other.zoo.transcript.text());
  expect(one.zoo.transcript.entries.length).toBeGreaterThan(100);
  const another = await runElectionPlan(createElectionPlan(8));
  expect(another.zoo.transcript.text()).not.toBe(one.zoo.transcript.text());
});

test('an observer in a later round and a LOOKING voter do not exchange messages forever', async () => {
  const at = { transactions: 0, epoch: 1, startMs: 0 };
  const servers = [
    { ...at, id: 1, role: 'participant' as const, pastRounds: 0 },
    { ...at, id: 2, role: 'participant' as const, pastRounds: 0, startMs: 3000 },
    { ...at, id: 3, role: 'observer' as const, pastRounds: 5 },
  ];
  const zoo = new SimulatedElection({ seed: 1, network: 'ideal', servers });
  await zoo.simulation.runFor(2900);
  const between = zoo.transcript.entries.filter((entry) => entry.kind === 'message' && entry.to !== 'zk2');
  expect(between.length).toBeLessThan(20);
  await zoo.runUntilSettled(20_000);
});
