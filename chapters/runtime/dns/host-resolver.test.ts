import { expect, test } from 'vitest';
import { type HostAddress, HostResolver, MAX_NAMES, SLOW_LOOKUP_MS } from '#runtime/dns/host-resolver.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

const at = (address: string): HostAddress[] => [{ address, family: 4 }];

class Fixture {
  readonly simulation = new Simulation({ seed: 1 });
  readonly machine = this.simulation.machine('zoo1');
  readonly lookups: string[] = [];
  /** The fake DNS server's behavior for the next lookup. */
  answer: () => Promise<HostAddress[]> = async () => at('10.0.0.1');
  readonly resolver = new HostResolver(this.machine.world.clock, (host) => {
    this.lookups.push(host);
    return this.answer();
  });

  async addressOf(host: string): Promise<string | undefined> {
    const { addresses } = await this.simulation.settle(this.resolver.resolve(host, this.machine.world.log));
    return addresses[0]?.address;
  }

  /** Makes subsequent lookups hang. @returns a function that completes them */
  hang(): (address: string) => void {
    let release = (_: HostAddress[]): void => {};
    const result = new Promise<HostAddress[]>((resolve) => {
      release = resolve;
    });
    this.answer = () => result;
    return (address) => release(at(address));
  }

  fail(): void {
    this.answer = () => Promise.reject(new Error('EAI_AGAIN'));
  }
}

test('a host that has moved is found at its new address on the next request', async () => {
  proves('QC-15');
  const dns = new Fixture();
  expect(await dns.addressOf('zoo2')).toBe('10.0.0.1');
  dns.answer = async () => at('10.0.0.2');
  expect(await dns.addressOf('zoo2')).toBe('10.0.0.2');
});

test('a failed lookup yields the last good address, with one warning per outage', async () => {
  const dns = new Fixture();
  for (const outages of [1, 2]) {
    dns.answer = async () => at(`10.0.0.${outages}`);
    await dns.addressOf('zoo2');
    dns.fail();
    expect([await dns.addressOf('zoo2'), await dns.addressOf('zoo2')]).toEqual(Array(2).fill(`10.0.0.${outages}`));
    expect(dns.machine.logEntries).toHaveLength(outages);
  }
  expect(dns.machine.logEntries[0]?.message).toBe(
    'cannot resolve zoo2 (EAI_AGAIN); using its last known address, 10.0.0.1',
  );
});

test('a name that has never been resolved fails with the error of the lookup, and is looked up again', async () => {
  const dns = new Fixture();
  dns.fail();
  await expect(dns.addressOf('zoo2')).rejects.toThrow('EAI_AGAIN');
  dns.answer = async () => at('10.0.0.2');
  expect(await dns.addressOf('zoo2')).toBe('10.0.0.2');
});

test('a hanging lookup is shared, delays only the first request, and updates the address when it ends', async () => {
  proves('ED-13');
  const dns = new Fixture();
  await dns.addressOf('zoo2');
  const release = dns.hang();
  for (let request = 0; request < 5; request++) expect(await dns.addressOf('zoo2')).toBe('10.0.0.1');
  expect(dns.lookups).toHaveLength(2);
  expect(dns.simulation.nowMs).toBeLessThan(2 * SLOW_LOOKUP_MS);
  const { refreshed } = await dns.simulation.settle(dns.resolver.resolve('zoo2', dns.machine.world.log));
  release('10.0.0.2');
  expect(await refreshed).toEqual(at('10.0.0.2'));
  dns.fail();
  expect(await dns.addressOf('zoo2')).toBe('10.0.0.2');
});

test('a flood of unknown names does not evict a good address', async () => {
  const dns = new Fixture();
  await dns.addressOf('zoo2');
  dns.fail();
  for (let name = 0; name < MAX_NAMES + 10; name++) await dns.addressOf(`unknown${name}`).catch(() => {});
  expect(await dns.addressOf('zoo2')).toBe('10.0.0.1');
});

test('the number of lookups in flight is limited', async () => {
  const dns = new Fixture();
  dns.hang();
  for (let name = 0; name < MAX_NAMES; name++) void dns.resolver.resolve(`slow${name}`, dns.machine.world.log);
  await expect(dns.addressOf('one-more')).rejects.toThrow('other lookups are waiting');
  expect(dns.lookups).toHaveLength(MAX_NAMES);
});
