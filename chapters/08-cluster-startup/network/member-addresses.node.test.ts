import { expect, test } from 'vitest';
import { REFRESH_INTERVAL_MS, startMemberDnsRefresh } from '#08-cluster-startup/network/member-addresses.node.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import { HostResolver } from '#runtime/dns/host-resolver.js';
import { Simulation } from '#simulator/world/simulation.js';

test('the names of the current members are refreshed in the background, and missing ones more often', async () => {
  const simulation = new Simulation({ seed: 1 });
  const { world } = simulation.machine('zoo1');
  let hosts = ['zoo1', '10.0.0.2', 'hanging'];
  const lookups: string[] = [];
  const resolver = new HostResolver(world.clock, async (host) => {
    lookups.push(host);
    if (host === 'hanging') await new Promise(() => {});
    if (host === 'missing') throw new Error('ENOTFOUND');
    return [{ address: '10.0.0.1', family: 4 }];
  });
  startMemberDnsRefresh(world, resolver, () => {
    const lines = hosts.map((host, index) => `server.${index + 1}=${host}:2888:3888`);
    return [...parseQuorum(lines.join('\n'), 'a test').allMembers.values()];
  });
  await simulation.runFor(REFRESH_INTERVAL_MS + 1500);
  expect(lookups.splice(0)).toEqual(['zoo1', 'hanging', 'zoo1']);
  hosts = ['zoo4', 'missing'];
  await simulation.runFor(2000);
  expect(lookups.splice(0)).toEqual(['zoo4', 'missing', 'missing']);
  await simulation.runFor(2 * REFRESH_INTERVAL_MS);
  expect(new Set(lookups)).toEqual(new Set(['zoo4', 'missing']));
});
