/** Tests what the site promises about nodes, groups, services and caches, under faults and after a loss of data. */
import { describe, expect, test, vi } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { joinGroup } from '#13-curator/nodes/group-member.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { openCache } from '#13-curator/tree-cache.js';
import type { BalancedCall, BalancerOptions } from '#23-load-balancing/balancer.js';
import { openDiscovery } from '#23-load-balancing/service-discovery.js';
import { atEveryStep, FAULTS, FaultyServer } from '#tests/fixtures/faulty-server.js';

async function setUp(options: Parameters<FaultyServer['connect']>[1] = {}) {
  const zoo = await FaultyServer.started();
  const client = await zoo.settle(zoo.connect('w1', options));
  const read = (path: string): string | null => {
    const node = zoo.server?.tree.get(path);
    return node ? String(node.data) : null;
  };
  return { zoo, client, read, discovery: await openDiscovery(client, '/app') };
}

describe.each(['reset', 'expiry'] as const)('with a fault (%s) at every step', (fault) => {
  test.each(['openPersistentNode', 'joinGroup', 'register', 'find'] as const)(
    'an aborted %s leaves no node and no watch',
    (method) =>
      atEveryStep(async (advance) => {
        const { zoo, client, discovery } = await setUp();
        await zoo.settle(client.ensurePath('/app/s'));
        const controller = new AbortController();
        const { signal } = controller;
        const opening = {
          openPersistentNode: () =>
            openPersistentNode(client, '/w', '', { mode: CreateMode.ephemeralSequential, signal }),
          joinGroup: () => joinGroup(client, '/app', 'w', { signal }),
          register: () => discovery.register({ name: 's', address: 'w' }, { signal }),
          find: () => discovery.find('s', { signal }),
        }[method]();
        await advance(zoo, opening);
        zoo.inject(fault, 'w1');
        controller.abort();
        void opening.then(
          (handle) => handle.close(),
          () => {},
        );
        await zoo.recover();
        expect([await zoo.settle(client.getEphemerals()), zoo.server?.watches.data.watchCount]).toEqual([[], 0]);
      }),
  );

  test('a deleted node returns under the same name, and emits created', () =>
    atEveryStep(async (advance) => {
      const { zoo, client } = await setUp();
      const node = await zoo.settle(openPersistentNode(client, '/w', '', { mode: CreateMode.ephemeralSequential }));
      const { path } = node;
      const created = new Promise((resolve) => node.once('created', resolve));
      await zoo.settle(client.delete(path));
      await advance(zoo, created);
      zoo.inject(fault, 'w1');
      await zoo.recover();
      expect([await zoo.settle(created), await zoo.settle(client.getEphemerals())]).toEqual([path, [path]]);
    }));

  test('setData fails if the server refuses it, even behind another write', () =>
    atEveryStep(async (advance) => {
      const { zoo, client, read } = await setUp();
      const node = await zoo.settle(openPersistentNode(client, '/w', '1'));
      await advance(zoo, node.setData('2'));
      zoo.inject(fault, 'w1');
      await expect(zoo.settle(node.setData('x'.repeat(1_100_000)))).rejects.toMatchObject({ isTooLong: true });
      await zoo.recover();
      expect(read('/w')).toMatch(/^[12]$/);
    }));
});

test.each(FAULTS)("another client's data stays until setData or a new node (%s)", async (fault) => {
  const { zoo, client, read } = await setUp();
  const node = await zoo.settle(openPersistentNode(client, '/w', null));
  await zoo.settle((await zoo.settle(zoo.connect('admin'))).setData('/w', 'other'));
  const { sessionId } = client;
  zoo.inject(fault, 'w1');
  await zoo.recover();
  expect(read('/w')).toBe(client.sessionId === sessionId ? 'other' : 'null');
  await zoo.settle(node.setData(null));
  expect(read('/w')).toBe('null');
});

test('a registration forgets the updates that the server has refused', async () => {
  const { zoo, client, discovery } = await setUp();
  const registration = await zoo.settle(discovery.register({ name: 's', address: 'w', payload: 1 }));
  await zoo.settle(client.setACL(registration.path, READ_ACL_UNSAFE));
  await zoo.settle(Promise.allSettled([2, 3].map((payload) => registration.update({ payload }))));
  expect(registration.instance.payload).toBe(1);
});

test("a registration's directory returns as a container with the default ACL after an expiry", async () => {
  const auth = [{ scheme: 'digest', auth: 'w1:secret' }];
  const { zoo, discovery, read } = await setUp({ auth, defaultAcl: CREATOR_ALL_ACL });
  const registration = await zoo.settle(discovery.register({ name: 's', address: 'w' }));
  zoo.inject('expiry', 'w1');
  await zoo.simulation.runUntil(() => read('/app/s') === null);
  await zoo.recover();
  const anonymous = await zoo.settle(zoo.connect('anonymous'));
  for (const path of ['/app', '/app/s', registration.path]) {
    await expect(zoo.settle(anonymous.setData(path, 'x'))).rejects.toMatchObject({ code: ErrorCode.NoAuth });
  }
  await zoo.settle(registration.close());
  await zoo.recover();
  expect(read('/app/s')).toBeNull();
});

test('at the end of the last session, lists and caches emit error and close', async () => {
  const { zoo, client, discovery } = await setUp({ renewSession: false });
  await zoo.settle(discovery.register({ name: 's', address: 'w' }));
  const group = await zoo.settle(joinGroup(client, '/group', 'w'));
  const service = await zoo.settle(discovery.watch('s'));
  const cache = await zoo.settle(openCache(client, '/group'));
  const events: string[] = [];
  for (const name of ['error', 'close'] as const) {
    const record = (): void => void events.push(name);
    group.on(name, record);
    service.on(name, record);
    cache.on(name, record);
  }
  zoo.inject('expiry', 'w1');
  await zoo.recover();
  expect(events.join(' ')).toBe('error close error close error close');
});

describe('a copy', () => {
  async function setUpCopies(renewSession: boolean) {
    const { zoo, client, discovery } = await setUp({ renewSession });
    await zoo.settle(discovery.register({ name: 's', address: 'w' }));
    const group = await zoo.settle(joinGroup(client, '/group', 'w'));
    const service = await zoo.settle(discovery.watch('s'));
    const balancer = await zoo.settle(discovery.find('s'));
    const cache = await zoo.settle(openCache(client, '/group'));
    const reads: (() => unknown)[] = [
      ...(['get', 'has', 'children'] as const).map((method) => () => cache[method]('/group')),
      ...(['entries', 'keys', 'values', Symbol.iterator] as const).map((method) => () => cache[method]()),
      () => cache.size,
      () => cache.forEach(() => {}),
      () => cache.changes().next(),
      () => group.members,
      () => service.instances,
      () => balancer.instances,
      () => balancer.call(async () => {}),
    ];
    const outcomeOf = (read: () => unknown) => (async () => read())().then(() => 'answers', String);
    /** @returns the distinct outcomes of all reads, each of which starts at once */
    const readAll = async () => [...new Set(await Promise.all(reads.map(outcomeOf)))];
    return { zoo, client, readAll, handles: [cache, group, service, balancer] };
  }
  const refusal = expect.stringMatching(/SessionExpired for .*renewSession/);
  const refusals = [refusal, refusal];

  test('throws from the moment that the last session has expired', async () => {
    const { zoo, client, readAll } = await setUpCopies(false);
    const atExpiry = new Promise((resolve) => client.on('lost', () => resolve(readAll())));
    zoo.inject('expiry', 'w1');
    await zoo.recover();
    expect([await atExpiry, await readAll()]).toEqual([refusals, refusals]);
  });

  test.each(['itself', 'its client'])('throws after the close of %s', async (closed) => {
    const { zoo, client, readAll, handles } = await setUpCopies(true);
    for (const handle of closed === 'itself' ? handles : [client]) await zoo.settle(Promise.resolve(handle.close()));
    expect(await readAll()).toEqual(refusals);
  });

  test.each([
    { fault: 'reset', status: 'suspended', renewSession: false },
    { fault: 'expiry', status: 'lost', renewSession: true },
  ] as const)('answers while a client that will reconnect is $status', async ({ fault, status, renewSession }) => {
    const { zoo, client, readAll } = await setUpCopies(renewSession);
    zoo.inject(fault, 'w1');
    await zoo.settle(client.until(status));
    expect(await readAll()).toEqual(['answers']);
  });
});

test.each(FAULTS)('a disabled instance gets no calls, even if it is the last (%s)', async (fault) => {
  const { zoo, discovery } = await setUp();
  const registration = await zoo.settle(discovery.register({ name: 's', address: 'w' }));
  const balancer = await zoo.settle(discovery.find('s'));
  zoo.inject(fault, 'w1');
  await zoo.settle(registration.update({ enabled: false }));
  await zoo.recover();
  await expect(balancer.call(async () => {})).rejects.toMatchObject({ name: 'NoInstanceError' });
});

describe.each(['reset', 'expiry'] as const)("during and after a caller's fault (%s),", (fault) => {
  async function setUpBalancer(options: BalancerOptions) {
    const { zoo, client, discovery } = await setUp();
    const provider = await openDiscovery(await zoo.settle(zoo.connect('provider')), '/app');
    for (const [address, weight] of Object.entries({ a: 3, b: 'invalid', c: 0 }))
      await zoo.settle(provider.register({ name: 's', address, payload: { weight } }));
    const balancer = await zoo.settle(discovery.find('s', options));
    /** @returns the instance that each of 120 calls went to */
    const send = async (): Promise<string> => {
      let picks = '';
      for (let key = 0; key < 120; key++) picks += await balancer.call(async ({ id }) => id, { key: `${key}` });
      return picks;
    };
    const throughFault = async (check: () => Promise<void>): Promise<void> => {
      zoo.inject(fault, 'w1');
      await zoo.settle(client.until(fault === 'reset' ? 'suspended' : 'lost'));
      await check();
      await zoo.recover();
      await check();
    };
    return { zoo, balancer, send, throughFault };
  }
  const hang = (): Promise<never> => new Promise(() => {});

  test.each([
    ['roundRobin', /^a{40}b{40}c{40}$/],
    ['random', /^a{25,}b{25,}c{25,}$/],
    ['weightedRoundRobin', /^a{90}b{30}$/],
    ['weightedRandom', /^a{75,}b{15,}$/],
  ] as const)('%s keeps its proportions', async (strategy, expected) => {
    const { send, throughFault } = await setUpBalancer({ strategy });
    await throughFault(async () => expect([...(await send())].sort().join('')).toMatch(expected));
  });

  test('consistentHash keeps each key on its instance', async () => {
    const { send, throughFault } = await setUpBalancer({ strategy: 'consistentHash' });
    const before = await send();
    await throughFault(async () => expect(await send()).toBe(before));
  });

  test.each(['twoChoices', 'leastLoaded'] as const)('%s avoids a busy instance', async (strategy) => {
    const { balancer, send, throughFault } = await setUpBalancer({ strategy });
    const busy = await new Promise((resolve) => void balancer.call(({ id }) => new Promise(() => resolve(id))));
    await throughFault(async () => expect(await send()).not.toContain(busy));
  });

  test('an instance that timed out is skipped until its cooldown ends', async () => {
    const { zoo, balancer, send, throughFault } = await setUpBalancer({ strategy: 'roundRobin', cooldownMs: 30_000 });
    await expect(zoo.settle(balancer.call(hang, { timeoutMs: 1 }))).rejects.toThrow('RequestTimeout');
    await throughFault(async () => expect(new Set(await send()).size).toBe(2));
    await zoo.simulation.runFor(30_000);
    expect(new Set(await send()).size).toBe(3);
  });

  test('a call stops at maxAttempts, at its timeout and at an abort', async () => {
    const { zoo, balancer, throughFault } = await setUpBalancer({});
    await throughFault(async () => {
      const fail = vi.fn(() => Promise.reject(new Error('refused')));
      await expect(balancer.call(fail, { maxAttempts: 5 })).rejects.toThrow('refused');
      expect(fail).toHaveBeenCalledTimes(5);
      const run = vi.fn<BalancedCall<never>>(hang);
      const controller = new AbortController();
      const aborted = balancer.call(run, { maxAttempts: 5, signal: controller.signal });
      controller.abort();
      await expect(aborted).rejects.toMatchObject({ name: 'AbortError' });
      await expect(zoo.settle(balancer.call(run, { maxAttempts: 5, timeoutMs: 1 }))).rejects.toThrow('RequestTimeout');
      expect(run.mock.calls.map(([, signal]) => signal?.aborted)).toEqual([true, true]);
    });
  });
});

/** @returns a function that restarts the server on the files that it has now */
function backUp(zoo: FaultyServer, isEmpty: boolean): () => Promise<void> {
  const { machine } = zoo;
  const paths = [...zoo.dataFiles().map(({ path }) => path), `${zoo.config.dataDir}/session-secret`];
  const files = isEmpty ? [] : paths.map((path) => ({ path, bytes: machine.disk.currentBytes(path) }));
  return () => {
    zoo.kill();
    machine.disk.replace();
    const { disk } = machine.restart();
    for (const { path, bytes } of files) {
      disk.makeDirectories(path.slice(0, path.lastIndexOf('/')));
      const file = disk.open(path, 'create');
      file.writeNow(bytes as Uint8Array, 0);
      file.close();
    }
    return zoo.settle(zoo.start());
  };
}

// If the server's zxid has caught up, it accepts a session that is in the backup, and the client sees only a reconnect.
describe.each(['an empty directory', 'a backup'])('after a restart on %s', (source) => {
  test.each([0, 50])('and %i further writes, every recipe converges and keeps following', async (writes) => {
    const { zoo, client, discovery, read } = await setUp();
    const { network } = zoo.simulation;
    const node = await zoo.settle(openPersistentNode(client, '/node', 'old'));
    const group = await zoo.settle(joinGroup(client, '/group', 'w1', { data: 'w1' }));
    await zoo.settle(discovery.register({ name: 's', address: 'w1' }));
    const second = await zoo.settle(openDiscovery(() => zoo.connect('w1', { renewSession: false }), '/app'));
    const [service, balancer] = await zoo.settle(Promise.all([discovery.watch('s'), second.find('s')]));
    const cache = await zoo.settle(openCache(client, '/config'));
    const replayed = new Map<string, string>();
    void (async () => {
      for await (const change of cache.changes()) {
        if (change.type === 'removed') replayed.delete(change.path);
        else if (change.type !== 'initialized') replayed.set(change.path, String(change.node.data));
      }
    })();
    /** Makes the same requests each time, so that they get the same zxids after a restore. */
    const populate = async (name: string) => {
      const other = await zoo.connect(name);
      await other.create('/config', name);
      await other.create(`/config/${name}`, name);
      await joinGroup(other, '/group', 'other', { data: name });
      await (await openDiscovery(other, '/app')).register({ name: 's', id: 'other', address: name });
      return other;
    };
    const views = (): string[] => [
      [...group.members.values()].join(' '),
      ...[service, balancer].map(({ instances }) => instances.map(({ address }) => address).join(' ')),
    ];
    const restore = backUp(zoo, source !== 'a backup');
    await zoo.settle(populate('before'));
    await zoo.settle(node.setData('new'));
    await zoo.simulation.runFor(100);
    expect(views()).toEqual(Array(3).fill('before w1'));
    const { sessionId } = client;
    const czxid = cache.get('/config')?.stat.czxid;

    zoo.simulation.machine('before').crash();
    network.partition('w1', 'server');
    await restore();
    const other = await zoo.settle(populate('after'));
    await zoo.settle(Promise.all(Array.from({ length: writes }, () => other.setData('/', ''))));
    network.heal();
    await zoo.recover();
    expect(client.sessionId === sessionId).toBe(source === 'a backup' && writes > 0);
    expect(cache.get('/config')?.stat.czxid === czxid).toBe(source === 'a backup');
    expect(views()).toEqual(Array(3).fill('after w1'));
    expect([read('/node'), read('/group/w1')]).toEqual(['new', 'w1']);
    expect(Object.fromEntries(replayed)).toEqual({ '/config': 'after', '/config/after': 'after' });

    zoo.inject('reset', 'w1');
    await zoo.settle(Promise.all([other.delete('/config/after'), other.delete('/node'), other.close()]));
    await zoo.recover();
    expect([...views(), read('/node'), ...cache.keys()]).toEqual(['w1', 'w1', 'w1', 'new', '/config']);
  });
});
