import dns from 'node:dns';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { LOOKUP_TIMEOUT_MS, LookupProcess, resolverFlags } from '#runtime/dns/lookup-process.node.js';
import { systemResolver } from '#runtime/dns/system-resolver.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { Simulation } from '#simulator/world/simulation.js';
import { FakeDns } from '#tests/processes/fake-dns.node.js';

const HEALTHY = [{ address: '127.0.0.2', family: 4 }];
const log = SILENT_LOG;

/** Installs a fake DNS resolver in child processes that start during this test. */
function installFakeDns(): void {
  const fake = new FakeDns({ 'healthy.test': '127.0.0.2', 'hanging.test': 'hang', 'crash.test': 'crash' });
  vi.stubEnv('NODE_OPTIONS', JSON.stringify(fake.flag));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    fake[Symbol.dispose]();
  });
}

function start(executable?: string): { simulation: Simulation; lookups: LookupProcess } {
  installFakeDns();
  const simulation = new Simulation({ seed: 1 });
  const lookups = new LookupProcess(simulation.machine('zoo1').world.clock, executable);
  onTestFinished(() => lookups.stop('the test is over'));
  return { simulation, lookups };
}

describe.skipIf(process.platform === 'win32')('a lookup process', () => {
  test('returns addresses and error codes', async () => {
    const { lookups } = start();
    expect(await lookups.lookup('healthy.test', 0)).toEqual(HEALTHY);
    await expect(lookups.lookup('missing.test', 0)).rejects.toMatchObject({ code: 'ENOTFOUND' });
  });

  test('is replaced when a lookup never returns', async () => {
    const { simulation, lookups } = start();
    const hanging = lookups.lookup('hanging.test', 0).catch((error: Error) => error.message);
    expect(await lookups.lookup('healthy.test', 0)).toEqual(HEALTHY);
    await simulation.runFor(LOOKUP_TIMEOUT_MS + 1000);
    expect(await hanging).toBe('DNS lookup of hanging.test timed out');
    expect(await lookups.lookup('healthy.test', 0)).toEqual(HEALTHY);
  });

  test('is replaced when it dies', async () => {
    const { lookups } = start();
    await lookups.lookup('healthy.test', 0);
    await expect(lookups.lookup('crash.test', 0)).rejects.toMatchObject({ code: 'EAI_AGAIN' });
    expect(await lookups.lookup('healthy.test', 0)).toEqual(HEALTHY);
  });

  test.each(['/no/such/node', '/usr/bin/true'])('returns null if it cannot be started from %s', async (path) => {
    expect(await start(path).lookups.lookup('healthy.test', 0)).toBeNull();
  });

  test('resolves a name for a program whose own lookup hangs', async () => {
    installFakeDns();
    const local = vi.spyOn(dns, 'lookup').mockImplementation((() => {}) as never);
    onTestFinished(() => local.mockRestore());
    void systemResolver.resolve('first.test', log);
    expect(await systemResolver.resolve('healthy.test', log)).toEqual({ addresses: HEALTHY });
    expect(local.mock.calls.map(([host]) => host)).toEqual(['first.test']);
  });
});

test('a lookup process inherits only the flags that affect name resolution', () => {
  const flags = ['--inspect=9229', '-r', 'cache.cjs', '--max-old-space-size=64', '--dns-result-order=ipv4first'];
  expect(resolverFlags(flags)).toEqual(['-r', 'cache.cjs', '--dns-result-order=ipv4first']);
});
