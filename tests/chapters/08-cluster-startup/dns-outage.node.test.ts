/** Tests of real server processes whose server lines use host names, while DNS fails, hangs or changes. */
import { describe, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';
import { FakeDns } from '#tests/processes/fake-dns.node.js';
import { programArguments, type ZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const dnsRecords = (answer: string, ...ids: number[]): Record<string, string> =>
  Object.fromEntries(ids.map((id) => [`zoo${id}.test`, answer]));

async function planWithNames(ids: readonly number[]): Promise<EnsembleUnderTest> {
  const zoo = await EnsembleUnderTest.plan(ids, [], GENEROUS_LIMITS);
  for (const member of zoo.members.values()) Object.assign(member, { host: `zoo${member.id}.test` });
  return zoo;
}

const start = (zoo: EnsembleUnderTest, dns: FakeDns, id: number): Promise<ZoowalkProcess> =>
  zoo.startZoowalk(id, { program: [dns.flag, ...programArguments()] });

async function write(zoo: EnsembleUnderTest, id: number): Promise<void> {
  const client = await connect(zoo.connectStringOf(id));
  expect(await client.exists('/payout')).toBeNull();
  await client.create('/payout');
  await client.close();
}

describe.skipIf(process.platform !== 'linux')('an ensemble', () => {
  test.each([
    ['fails', {}],
    ['hangs', dnsRecords('hang', 1, 2, 3)],
  ])('replaces its leader while DNS %s', async (_, outage) => {
    using dns = new FakeDns(dnsRecords('127.0.0.1', 1, 2, 3));
    await using zoo = await planWithNames([1, 2, 3]);
    await Promise.all([1, 2, 3].map((id) => start(zoo, dns, id)));
    const leader = await zoo.waitUntilServing();
    dns.set(outage);
    await zoo.kill(leader);
    await write(zoo, await zoo.waitUntilServing());
    expect(zoo.logText()).toMatch(/cannot resolve zoo\d.test .*using its last known address, 127.0.0.1/);
  });

  test('starts, accepts writes and stops while four DNS lookups hang', async () => {
    using dns = new FakeDns({ ...dnsRecords('hang', 1, 2, 3, 4), ...dnsRecords('127.0.0.1', 5, 6) });
    await using zoo = await planWithNames([1, 2, 3, 4, 5, 6]);
    // Four hanging lookups would fill the server's own thread pool. Those servers are observers, so the other two form
    // a quorum.
    for (const id of [1, 2, 3, 4]) Object.assign(zoo.member(id), { role: 'observer' });
    const servers = await Promise.all([5, 6].map((id) => start(zoo, dns, id)));
    await write(zoo, await zoo.waitUntilServing());
    for (const server of servers) expect(await server.kill('SIGTERM')).toEqual({ exitCode: 0, signal: null });
  });

  test('finds a server that restarts at a new address', async () => {
    using dns = new FakeDns(dnsRecords('127.0.0.1', 1, 2));
    await using zoo = await planWithNames([1, 2]);
    await Promise.all([1, 2].map((id) => start(zoo, dns, id)));
    await zoo.waitUntilServing();
    await zoo.kill(1);
    dns.set({ ...dnsRecords('127.0.0.2', 1), ...dnsRecords('127.0.0.1', 2) });
    await start(zoo, dns, 1);
    await write(zoo, await zoo.waitUntilServing());
  });
});
