import { expect, test } from 'vitest';
import type { Role } from '#29-zab/member/ensemble-member.js';
import { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';

test('when the leader crashes, the other servers end their roles and start an election', async () => {
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(({ peer }) => peer?.report.isServing));
  const { leader } = zoo;
  leader?.crash();
  await zoo.untilAgreed();
  for (const member of zoo.members) {
    const afterCrash = member === leader ? [] : ['role-end', 'election-start'];
    expect(member.events.map(({ kind }) => kind)).toEqual(['election-start', ...afterCrash]);
  }
});

const error = new TypeError('a bug in a role');
const throwError = (): never => {
  throw error;
};

test.each<[string, () => Role]>([
  ['cannot be created', throwError],
  ['throws', () => ({ run: throwError, stop: () => {} })],
  ['rejects', () => ({ run: () => Promise.reject(error), stop: () => {} })],
])('a role that %s is reported with its error', async (_, createRole) => {
  const roles = { leading: createRole, following: createRole, observing: createRole };
  const zoo = new SimulatedEnsemble({ seed: 1, observers: 1, roles: () => roles });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runUntil(() => zoo.members.every(({ events }) => events.length > 1));
  for (const { events } of zoo.members) expect(events[1]).toMatchObject({ kind: 'role-failure', error });
});
