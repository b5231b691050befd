import { expect, test } from 'vitest';
import type { MonitoredServer } from '#07-standalone-startup/connection/four-letter-words.js';
import { MAX_NAMESPACES, NamespaceSummaries } from '#12-request-processors/stats/namespace-stats.js';
import { metrics, resetMetrics } from '#26-monitoring/metrics.js';
import { SimulatedEnsemble, type SimulatedMember } from '#simulator/cluster/ensemble/simulated-ensemble.js';

const serverOf = ({ peer }: SimulatedMember) => peer?.server as MonitoredServer;
const metricsOf = (member: SimulatedMember) => Object.fromEntries(metrics(serverOf(member)));

/** An ensemble after eleven transactions: a session and ten pipelined creates. */
async function afterWrites() {
  const zoo = new SimulatedEnsemble({ seed: 1 });
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  const client = await zoo.settle(zoo.connect('w1', { to: 1 }));
  await zoo.settle(Promise.all(Array.from({ length: 10 }, (_, i) => client.create(`/50% of ${i}`))));
  await zoo.simulation.runFor(100);
  return { zoo, leader: zoo.leader as SimulatedMember, follower: zoo.member(1) };
}

test('every transaction is timed, and counters survive an election', async () => {
  const { zoo, leader, follower } = await afterWrites();
  const common = {
    cnt_propagation_latency: 11,
    cnt_proposal_ack_creation_latency: 11,
    'cnt_50%25%20of%203_write_per_namespace': 1,
  };
  const following = {
    ...common,
    commit_count: 0,
    cnt_proposal_latency: 11,
    cnt_commit_propagation_latency: 11,
    cnt_updatelatency: 11,
  };
  expect(metricsOf(leader)).toMatchObject({ ...common, commit_count: 11, cnt_quorum_ack_latency: 11 });
  expect(metricsOf(follower)).toMatchObject(following);
  zoo.simulation.machine('w1').crash();
  leader.kill();
  await zoo.simulation.runFor(2000);
  expect(metricsOf(follower)).toMatchObject({ ...following, looking_count: 2, packets_received: 0 });
});

test('srst resets a leader’s quorum metrics', async () => {
  const { leader } = await afterWrites();
  resetMetrics(serverOf(leader));
  const counts = metrics(serverOf(leader)).filter(([name, value]) => /^cnt_|_count$/.test(name) && Number(value) !== 0);
  expect(counts.map(([name]) => name)).toEqual(['znode_count']);
});

test('the number and length of namespaces are bounded, and no sample is lost', () => {
  const summaries = new NamespaceSummaries();
  summaries.add(`/${'x'.repeat(129)}`, 1);
  expect([...summaries.byNamespace.keys()]).toEqual(['__other__']);
  for (let i = 0; i < 2 * MAX_NAMESPACES; i++) summaries.add(`/${i}/child`, 1);
  expect(summaries.byNamespace.size).toBe(MAX_NAMESPACES);
  expect(summaries.byNamespace.get('__other__')?.count).toBe(MAX_NAMESPACES + 2);
});
