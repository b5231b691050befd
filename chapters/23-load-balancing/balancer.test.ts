import { expect, test } from 'vitest';
import type { World } from '#00-introduction/world.js';
import { Balancer, type BalancerOptions } from '#23-load-balancing/balancer.js';
import { NoInstanceError } from '#23-load-balancing/instance-pool.js';
import type { ServiceInstance } from '#23-load-balancing/registry/service-instance.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';

const instance = (id: string, changes: Partial<ServiceInstance> = {}): ServiceInstance => ({
  name: 'payout',
  id,
  address: id,
  port: 8080,
  sslPort: null,
  payload: null,
  registeredMs: 1,
  enabled: true,
  ...changes,
});

class BalancerHarness {
  nowMs = 1000;
  readonly balancer: Balancer;
  readonly called: string[] = [];
  readonly broken = new Set<string>();

  constructor(options: BalancerOptions = {}) {
    const clock = { monotonicMs: () => this.nowMs } as World['clock'];
    this.balancer = new Balancer({ clock, random: new SeededRandom(7) }, { cooldownMs: 1000, ...options });
    this.balancer.update(['w1', 'w2', 'w3'].map((id) => instance(id)));
  }

  /** Makes `count` calls in sequence. @returns the distinct instances that were called */
  async send(count: number, maxAttempts = 1): Promise<string> {
    this.called.length = 0;
    for (let index = 0; index < count; index++) {
      await this.balancer.call(this.handleCall, { key: `${index}`, maxAttempts }).catch(() => {});
    }
    return [...new Set(this.called)].sort().join(' ');
  }

  private readonly handleCall = async ({ id }: ServiceInstance): Promise<void> => {
    this.called.push(id);
    if (this.broken.has(id)) throw new Error(`${id} is broken`);
  };
}

test('a failed instance is skipped during its cooldown and then probed with one call', async () => {
  const calls = new BalancerHarness({ strategy: 'roundRobin' });
  calls.broken.add('w2');
  expect(await calls.send(3)).toBe('w1 w2 w3');
  expect(await calls.send(20)).toBe('w1 w3');
  calls.nowMs += 1000;
  expect(await calls.send(20)).toBe('w1 w2 w3');
  expect(calls.called.filter((id) => id === 'w2')).toHaveLength(1);
  calls.broken.clear();
  calls.nowMs += 1000;
  await calls.send(20);
  expect(calls.called.filter((id) => id === 'w2').length).toBeGreaterThan(5);
});

test('while a probe is in flight, other calls go to other instances', async () => {
  const calls = new BalancerHarness({ strategy: 'roundRobin' });
  calls.broken.add('w2');
  await calls.send(3);
  calls.nowMs += 1000;
  const called: string[] = [];
  for (let index = 0; index < 9; index++) void calls.balancer.call(({ id }) => new Promise(() => called.push(id)));
  expect(called.filter((id) => id === 'w2')).toHaveLength(1);
});

test('when all instances are in cooldown, all remain eligible', async () => {
  const calls = new BalancerHarness();
  for (const id of ['w1', 'w2', 'w3']) calls.broken.add(id);
  await calls.send(20);
  expect(await calls.send(20)).toBe('w1 w2 w3');
  calls.broken.clear();
  await expect(calls.balancer.call(async () => 'yes')).resolves.toBe('yes');
});

test('retries on another instance when maxAttempts allows it', async () => {
  const calls = new BalancerHarness();
  calls.broken.add('w1').add('w2');
  await expect(
    calls.balancer.call(
      async ({ id }) => {
        if (id !== 'w3') throw new Error(id);
        return id;
      },
      { maxAttempts: 3 },
    ),
  ).resolves.toBe('w3');
});

test('an error that is not an instance failure is thrown at once and starts no cooldown', async () => {
  const calls = new BalancerHarness({ strategy: 'roundRobin' });
  const aborted = new DOMException('the caller aborted', 'AbortError');
  let called = 0;
  const call = () =>
    calls.balancer.call(
      async () => {
        called++;
        throw aborted;
      },
      { maxAttempts: 3 },
    );
  for (let index = 0; index < 3; index++) await expect(call()).rejects.toBe(aborted);
  expect(called).toBe(3);
  expect(await calls.send(9)).toBe('w1 w2 w3');
});

test('after an empty list, instances are kept until calls to them fail', async () => {
  const calls = new BalancerHarness();
  calls.balancer.update([]);
  expect(await calls.send(20)).toBe('w1 w2 w3');
  for (const id of ['w1', 'w2', 'w3']) calls.broken.add(id);
  await calls.send(3);
  await expect(calls.balancer.call(async () => {})).rejects.toThrow(NoInstanceError);
  calls.balancer.update([instance('w1')]);
  calls.balancer.update([instance('w1', { enabled: false })]);
  await expect(calls.balancer.call(async () => {})).rejects.toThrow('the service has no available instances');
});

test("a call's error is preserved when no instance is left to retry on", async () => {
  const { balancer } = new BalancerHarness();
  balancer.update([]);
  await expect(balancer.call(() => Promise.reject(new Error('refused')), { maxAttempts: 9 })).rejects.toThrow(
    'refused',
  );
});

test("a list update preserves an instance's cooldown unless the instance has restarted", async () => {
  const calls = new BalancerHarness({ strategy: 'roundRobin' });
  calls.broken.add('w1').add('w2');
  await calls.send(3);
  calls.balancer.update([instance('w1', { payload: 1 }), instance('w2', { registeredMs: 2 }), instance('w3')]);
  expect(await calls.send(9)).toBe('w2 w3');
});

test('rejects invalid arguments', async () => {
  expect(() => new BalancerHarness({ cooldownMs: -1 })).toThrow(
    'cooldownMs must be an integer number of milliseconds, at least 0',
  );
  const { balancer } = new BalancerHarness();
  await expect(balancer.call(null as never)).rejects.toThrow('run must be a function');
  await expect(balancer.call(async () => {}, { maxAttempts: 0 })).rejects.toThrow('maxAttempts must be');
});
