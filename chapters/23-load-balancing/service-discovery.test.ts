import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import type { Balancer } from '#23-load-balancing/balancer.js';
import { openDiscovery, type ServiceDiscovery } from '#23-load-balancing/service-discovery.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const SESSION_TIMEOUT_MS = 4000;

class Services {
  readonly zoo = new SimulatedServer({ seed: 7, config: { tickTimeMs: 1000 } });

  static async start(): Promise<Services> {
    const services = new Services();
    await services.zoo.settle(services.zoo.start());
    return services;
  }

  open(machine: string): Promise<ServiceDiscovery> {
    const connect = () => this.zoo.connect(machine, { sessionTimeoutMs: SESSION_TIMEOUT_MS });
    return this.zoo.settle(openDiscovery(connect, '/services'));
  }

  /** Registers an instance of the payout service. */
  async registerWorker(machine: string) {
    const discovery = await this.open(machine);
    return this.zoo.settle(discovery.register({ name: 'payout', address: machine, port: 8080 }));
  }

  async find(machine = 'alice'): Promise<Balancer> {
    const discovery = await this.open(machine);
    return this.zoo.settle(discovery.find('payout'));
  }
}

const addresses = (balancer: Balancer): string => balancer.instances.map(({ address }) => address).join(' ');

test('an instance is listed with its latest data until it deregisters', async () => {
  const services = await Services.start();
  const { zoo } = services;
  const w1 = await services.registerWorker('w1');
  const payout = await services.find();
  expect(addresses(payout)).toBe('w1');
  const w2 = await services.registerWorker('w2');
  await zoo.settle(w1.update({ payload: { version: 2 } }));
  await zoo.simulation.runFor(100);
  expect(addresses(payout)).toBe('w1 w2');
  expect(payout.instances[0]?.payload).toEqual({ version: 2 });
  await zoo.settle(w1.update({ enabled: false }));
  await zoo.simulation.runFor(100);
  expect(addresses(payout)).toBe('w2');
  await zoo.settle(w1.update({ enabled: true }));
  await zoo.settle(w2.close());
  await zoo.settle(w2.close());
  await zoo.simulation.runFor(100);
  expect(addresses(payout)).toBe('w1');
});

test('a crashed instance leaves the list, and a paused one returns', async () => {
  const services = await Services.start();
  const { simulation } = services.zoo;
  for (const name of ['w1', 'w2', 'w3']) await services.registerWorker(name);
  const payout = await services.find();
  simulation.machine('w1').crash();
  simulation.machine('w2').freeze(3 * SESSION_TIMEOUT_MS);
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(addresses(payout)).toBe('w3');
  await simulation.runFor(2 * SESSION_TIMEOUT_MS);
  expect(addresses(payout)).toBe('w2 w3');
});

test('a restarted process replaces its old registration', async () => {
  const services = await Services.start();
  const { simulation } = services.zoo;
  await services.registerWorker('w1');
  const payout = await services.find();
  const [before] = payout.instances;
  simulation.machine('w1').crash();
  simulation.machine('w1').restart();
  await services.registerWorker('w1');
  await simulation.runFor(100);
  expect(addresses(payout)).toBe('w1');
  expect(payout.instances[0]?.registeredMs).toBeGreaterThan(before?.registeredMs ?? 0);
  // The expiration of the old session does not delete the new node.
  await simulation.runFor(3 * SESSION_TIMEOUT_MS);
  expect(addresses(payout)).toBe('w1');
});

test('two IDs at the same endpoint are listed as one instance', async () => {
  const services = await Services.start();
  const { zoo } = services;
  for (const id of ['b', 'a']) {
    const discovery = await services.open('w1');
    await zoo.settle(discovery.register({ name: 'payout', address: 'w1', port: 8080, id }));
  }
  const payout = await services.find();
  expect(payout.instances.map(({ id }) => id)).toEqual(['a']);
});

test('the list stays complete during and after a ZooKeeper outage', async () => {
  const services = await Services.start();
  const { zoo } = services;
  for (const name of ['w1', 'w2', 'w3']) await services.registerWorker(name);
  const payout = await services.find();
  const seen = new Set<string>();
  zoo.simulation.onEvent(() => seen.add(addresses(payout)));
  zoo.crash();
  // By then, every client considers its session lost.
  await zoo.simulation.runFor(10 * SESSION_TIMEOUT_MS);
  await zoo.settle(zoo.restart());
  await zoo.simulation.runFor(10 * SESSION_TIMEOUT_MS);
  expect([...seen]).toEqual(['w1 w2 w3']);
  // The list is being watched again.
  await services.registerWorker('w4');
  await zoo.simulation.runFor(100);
  expect(addresses(payout)).toBe('w1 w2 w3 w4');
});

test('a deleted registration is recreated, but one taken over by another process is not', async () => {
  const services = await Services.start();
  const { zoo } = services;
  const w1 = await services.registerWorker('w1');
  const admin = await zoo.settle(zoo.connect('admin'));
  await zoo.settle(admin.delete(w1.path));
  await zoo.simulation.runFor(100);
  expect(zoo.nodes().map(({ path }) => path)).toContain(w1.path);
  const data = '{"name":"payout","id":"w1:8080","address":"elsewhere"}';
  await zoo.settle(
    admin.multi([
      { op: 'delete', path: w1.path },
      { op: 'create', path: w1.path, data, mode: CreateMode.ephemeral },
    ]),
  );
  await zoo.simulation.runFor(100);
  const payout = await services.find();
  expect(addresses(payout)).toBe('elsewhere');
  await zoo.settle(w1.close());
  expect(zoo.nodes().map(({ path }) => path)).toContain(w1.path);
});

test('an authentication failure is reported instead of being retried in a new session', async () => {
  const { zoo } = await Services.start();
  const connect = () => zoo.connect('w1', { auth: [{ scheme: 'digets', auth: 'w1:secret' }] });
  const discovery = await zoo.settle(openDiscovery(connect, '/services'));
  await expect(zoo.settle(discovery.register({ name: 'payout', address: 'w1' }))).rejects.toThrow('AuthFailed');
});

test('close completes during an outage, and register survives a short request timeout', async () => {
  const services = await Services.start();
  const { zoo } = services;
  const w1 = await services.registerWorker('w1');
  zoo.crash();
  await zoo.settle(w1.close());
  const connect = () => zoo.connect('w2', { sessionTimeoutMs: SESSION_TIMEOUT_MS, requestTimeoutMs: 100 });
  await zoo.settle(zoo.restart());
  const discovery = await zoo.settle(openDiscovery(connect, '/services'));
  zoo.machine.freeze(1000);
  await zoo.settle(discovery.register({ name: 'payout', address: 'w2', port: 8080 }));
  // By then, w1's leftover node has expired.
  await zoo.simulation.runFor(3 * SESSION_TIMEOUT_MS);
  expect(addresses(await services.find())).toBe('w2');
  await zoo.settle(discovery.close());
  const tooLate = zoo.settle(discovery.register({ name: 'payout', address: 'w2' }));
  await expect(tooLate).rejects.toThrow('SessionExpired');
});

test('nodes with invalid data are ignored', async () => {
  const services = await Services.start();
  const { zoo } = services;
  await services.registerWorker('w1');
  const admin = await zoo.settle(zoo.connect('admin'));
  const data = ['', 'null', '[]', '{', '7', '{"name":"payout","id":"x"}', null];
  await zoo.settle(Promise.all(data.map((text, index) => admin.create(`/services/payout/${index}`, text))));
  expect(addresses(await services.find())).toBe('w1');
});

test('invalid arguments are rejected', async () => {
  const services = await Services.start();
  const discovery = await services.open('w1');
  await expect(discovery.register({ name: 'pay/out', address: 'w1' })).rejects.toThrow(InvalidArgumentError);
  await expect(discovery.register({ name: 'payout', address: 'w1', port: 0 })).rejects.toThrow('port must be');
  await expect(discovery.find('payout', { strategy: 'best' as 'random' })).rejects.toThrow(
    'strategy must be a function, or one of random, roundRobin, leastLoaded, twoChoices, consistentHash, weightedRandom, weightedRoundRobin',
  );
  await expect(openDiscovery(null as never, '/services')).rejects.toThrow('connect must be a function');
});

test("close works as an event listener, and ignores the event's arguments", async () => {
  const services = await Services.start();
  const { zoo } = services;
  const [w1, discovery] = [await services.registerWorker('w1'), await services.open('w2')];
  await zoo.settle(discovery.register({ name: 'payout', address: 'w2' }));
  await zoo.settle(Promise.all([w1.close('SIGTERM' as never), discovery.close('SIGTERM' as never)]));
  expect(addresses(await services.find())).toBe('');
});

describe.each(['a function', 'a renewing client', 'a function that creates a renewing client'])('with %s', (form) => {
  async function setUp(options: Parameters<typeof openDiscovery>[2] = {}) {
    const services = await Services.start();
    const { zoo } = services;
    const auth = [{ scheme: 'digest', auth: 'w1:secret' }];
    const renewSession = form !== 'a function';
    const connect = () => zoo.connect('w1', { sessionTimeoutMs: SESSION_TIMEOUT_MS, renewSession, auth });
    const client = form === 'a renewing client' ? await zoo.settle(connect()) : null;
    const discovery = await zoo.settle(openDiscovery(client ?? connect, '/services', options));
    const registration = await zoo.settle(discovery.register({ name: 'payout', address: 'w1', port: 8080 }));
    return { services, zoo, client, discovery, registration };
  }

  test('listeners receive exactly the differences, across an expiry', async () => {
    const { services, zoo, discovery, registration } = await setUp();
    const w2 = await services.registerWorker('w2');
    const service = await zoo.settle(discovery.watch('payout'));
    const balancer = await zoo.settle(discovery.find('payout'));
    const events: string[] = [];
    for (const name of ['added', 'changed', 'removed'] as const) {
      service.on(name, (...[{ address }]) => {
        if (address !== 'w1') events.push(`${name} ${address}`);
      });
    }
    let listed = -1;
    balancer.on('change', ({ length }) => {
      listed = length;
    });
    zoo.simulation.machine('w1').freeze(2 * SESSION_TIMEOUT_MS);
    const w3 = await services.registerWorker('w3');
    await zoo.simulation.runFor(4 * SESSION_TIMEOUT_MS);
    expect(addresses(balancer)).toBe('w1 w2 w3');
    for (const step of [
      () => w2.update({ enabled: false }),
      () => w2.close(),
      () => w3.close(),
      () => registration.close(),
    ]) {
      await zoo.settle(step());
      await zoo.simulation.runFor(100);
    }
    expect(events).toEqual(['added w3', 'changed w2', 'removed w2', 'removed w3']);
    expect([service.instances, listed]).toEqual([[], 0]);
  });

  test.each([100, 3 * SESSION_TIMEOUT_MS])(
    '%i ms into an outage, limits and close end every wait',
    async (outageMs) => {
      const { zoo, discovery, registration } = await setUp();
      zoo.kill();
      await zoo.simulation.runFor(outageMs);
      const startCalls = (limits: { timeoutMs?: number; signal?: AbortSignal }): Promise<unknown[]> =>
        Promise.all(
          [
            registration.update({ payload: 'x' }, limits),
            discovery.register({ name: 'other', address: 'w1' }, limits),
            discovery.find('payout', limits),
            discovery.watch('payout', limits),
          ].map((call) =>
            call.then(
              () => 'resolved',
              ({ code, name }) => (name === 'AbortError' ? name : code),
            ),
          ),
        );
      expect(await zoo.settle(startCalls({ timeoutMs: 100 }))).toEqual(Array(4).fill(ErrorCode.RequestTimeout));
      const controller = new AbortController();
      zoo.simulation.schedule(100, () => controller.abort());
      expect(await zoo.settle(startCalls({ signal: controller.signal }))).toEqual(Array(4).fill('AbortError'));
      const pending = startCalls({});
      await zoo.settle(discovery.close());
      expect(await zoo.settle(pending)).not.toContain('resolved');
      await zoo.settle(zoo.restart());
      await zoo.simulation.runFor(3 * SESSION_TIMEOUT_MS);
      expect(zoo.nodes().filter(({ path }) => path.endsWith('8080') || path.endsWith('w1'))).toEqual([]);
    },
  );

  test('close deregisters, and leaves a client that was passed in open', async () => {
    const { zoo, client, discovery, registration } = await setUp();
    const balancer = await zoo.settle(discovery.find('payout'));
    let closeCount = 0;
    balancer.on('close', () => closeCount++);
    await zoo.settle(discovery.close());
    expect(zoo.nodes().map(({ path }) => path)).not.toContain(registration.path);
    await zoo.simulation.runFor(100);
    expect([closeCount, client?.status ?? 'connected']).toEqual([1, 'connected']);
  });

  test('acl protects the instances and their parents', async () => {
    const { zoo, registration } = await setUp({ acl: CREATOR_ALL_ACL });
    const anonymous = await zoo.settle(zoo.connect('anonymous'));
    for (const path of ['/services', '/services/payout', registration.path]) {
      await expect(zoo.settle(anonymous.setData(path, 'x'))).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    }
  });
});

test('an instance whose node is replaced atomically never leaves the list', async () => {
  const services = await Services.start();
  await services.registerWorker('w1');
  const service = await services.zoo.settle((await services.open('alice')).watch('payout'));
  const events: string[] = [];
  for (const name of ['added', 'changed', 'removed'] as const) service.on(name, () => events.push(name));
  await services.registerWorker('w1');
  await services.zoo.simulation.runFor(100);
  expect(events).toEqual(['changed']);
});

test('a balanced call ends at its timeout or signal, and only the timeout counts against the instance', async () => {
  const services = await Services.start();
  const { zoo } = services;
  for (const name of ['w1', 'w2']) await services.registerWorker(name);
  const loads: number[][] = [];
  const payout = await zoo.settle(
    (await services.open('alice')).find('payout', {
      cooldownMs: 60_000,
      strategy: (candidates) => {
        loads.push(candidates.map(({ inFlight }) => inFlight));
        return candidates[0] as (typeof candidates)[number];
      },
    }),
  );
  const signals: (AbortSignal | undefined)[] = [];
  const hang = (_: unknown, signal?: AbortSignal): Promise<never> => new Promise(() => signals.push(signal));
  const controller = new AbortController();
  zoo.simulation.schedule(100, () => controller.abort(new Error('no longer needed')));
  const aborted = payout.call(hang, { signal: controller.signal, maxAttempts: 3 }).catch(({ name }) => name);
  const timedOut = payout.call(hang, { timeoutMs: 300, maxAttempts: 3 }).catch(({ code }) => code);
  const pick = (): Promise<string> => payout.call(async ({ address }) => address);
  expect([await zoo.settle(aborted), await pick()]).toEqual(['AbortError', 'w1']);
  expect([await zoo.settle(timedOut), await pick()]).toEqual([ErrorCode.RequestTimeout, 'w2']);
  expect(signals.map((signal) => signal?.aborted)).toEqual([true, true]);
  expect(loads).toEqual([[0, 0], [1, 0], [1, 0], [0]]);
});

test('a client that arrives after openDiscovery was aborted is closed', async () => {
  const { zoo } = await Services.start();
  const client = await zoo.settle(zoo.connect('w1'));
  const controller = new AbortController();
  const opening = openDiscovery(async () => client, '/services', { signal: controller.signal });
  controller.abort();
  await expect(opening).rejects.toMatchObject({ name: 'AbortError' });
  await zoo.settle(client.until('lost'));
});
