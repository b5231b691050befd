/** Tests of persistent nodes and groups under connection losses, session expiry and outages. */
import { describe, expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CREATOR_ALL_ACL, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import type { ConnectOptions } from '#10-client-cnxn/api/connect.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { type GroupMember, joinGroup } from '#13-curator/nodes/group-member.js';
import { openPersistentNode } from '#13-curator/nodes/persistent-node.js';
import { SimulatedServer } from '#simulator/cluster/server/simulated-server.js';

const SESSION_TIMEOUT_MS = 4000;

async function setUp(options: ConnectOptions = {}) {
  const zoo = new SimulatedServer({ seed: 1, config: { tickTimeMs: 1000 } });
  const { simulation } = zoo;
  await zoo.settle(zoo.start());
  const admin = await zoo.settle(zoo.connect('admin', { renewSession: true }));
  const client = await zoo.settle(
    zoo.connect('w1', { sessionTimeoutMs: SESSION_TIMEOUT_MS, renewSession: true, ...options }),
  );
  const expire = async (): Promise<void> => {
    simulation.machine('w1').freeze(2 * SESSION_TIMEOUT_MS);
    await simulation.runFor(4 * SESSION_TIMEOUT_MS);
  };
  const read = async (path: string): Promise<string | null> => {
    await simulation.runFor(100);
    const node = await zoo.settle(admin.getData(path)).catch(() => null);
    if (node) expect(node.stat.ephemeralOwner).toBe(client.sessionId);
    return node && String(node.data);
  };
  const disconnect = async (): Promise<void> => {
    simulation.network.breakConnections('w1', 'server');
    await zoo.settle(client.until('suspended'));
    simulation.network.partition('w1', 'server');
  };
  const heal = async (): Promise<void> => {
    simulation.network.heal();
    await simulation.runFor(3 * SESSION_TIMEOUT_MS);
  };
  return { zoo, admin, client, expire, read, disconnect, heal };
}

describe('a persistent node', () => {
  test.each([
    [CreateMode.ephemeral, /^\/app\/workers\/w$/],
    [CreateMode.ephemeralSequential, /^\/app\/workers\/_c_.{36}-w0000000000$/],
  ] as const)('of mode %i returns with its latest data after a deletion and an expiry', async (mode, pattern) => {
    const { zoo, admin, client, expire, read } = await setUp();
    const node = await zoo.settle(openPersistentNode(client, '/app/workers/w', 'idle', { mode }));
    const { path } = node;
    expect(path).toMatch(pattern);
    const events: string[] = [];
    node.on('created', (createdPath) => events.push(createdPath)).on('close', () => events.push('close'));
    await zoo.settle(node.setData('busy'));
    await zoo.settle(admin.deleteRecursive('/app'));
    expect(await read(path)).toBe('busy');
    await expire();
    expect(await read(path)).toBe('busy');
    await zoo.settle(node.close());
    await zoo.settle(node.setData('late'));
    expect(await read(path)).toBeNull();
    expect(events.slice(-3)).toEqual([path, path, 'close']);
  });

  test('reports the end of a session that is not renewed', async () => {
    const { zoo, client, expire } = await setUp({ renewSession: false });
    const node = await zoo.settle(openPersistentNode(client, '/w'));
    const events: unknown[] = [];
    node.on('error', (error) => events.push(error)).on('close', () => events.push('close'));
    await expire();
    expect(events).toMatchObject([{ code: ErrorCode.SessionExpired }, 'close']);
    await expect(node.setData('x')).rejects.toMatchObject({ code: ErrorCode.SessionExpired });
    await zoo.settle(node.close());
  });

  test('keeps its earlier data if the server refuses new data', async () => {
    const { zoo, admin, client, read } = await setUp();
    const node = await zoo.settle(openPersistentNode(client, '/w', 'old', { acl: READ_ACL_UNSAFE }));
    await expect(zoo.settle(node.setData('new'))).rejects.toMatchObject({ code: ErrorCode.NoAuth });
    await zoo.settle(admin.delete('/w'));
    expect(await read('/w')).toBe('old');
  });

  test('writes data whose call timed out once it can, and does not stay if its opening timed out', async () => {
    const { zoo, client, read, disconnect, heal } = await setUp();
    const node = await zoo.settle(openPersistentNode(client, '/a', 'old'));
    await disconnect();
    const timeout = { code: ErrorCode.RequestTimeout };
    await expect(zoo.settle(node.setData('new', { timeoutMs: 100 }))).rejects.toMatchObject(timeout);
    await expect(zoo.settle(openPersistentNode(client, '/b', '', { timeoutMs: 100 }))).rejects.toMatchObject(timeout);
    await heal();
    expect([await read('/a'), await read('/b')]).toEqual(['new', null]);
  });

  test('is deleted after a close that timed out, which rejects the pending calls', async () => {
    const { zoo, client, read, disconnect, heal } = await setUp({ sessionTimeoutMs: 20_000 });
    const node = await zoo.settle(openPersistentNode(client, '/a'));
    await disconnect();
    const pending = node.setData('x').catch((error: Error) => error.name);
    await expect(zoo.settle(node.close({ timeoutMs: 100 }))).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
    expect(await pending).toBe('AbortError');
    await heal();
    await zoo.settle(client.until('connected'));
    expect(await read('/a')).toBeNull();
  });

  test.each([CreateMode.ephemeral, CreateMode.ephemeralSequential] as const)(
    'of mode %i exists once, or not at all after an abort, whenever the call is interrupted',
    async (mode) => {
      for (let delayMs = 0; delayMs < 30; delayMs++) {
        for (const isAborted of [false, true]) {
          const { zoo, client } = await setUp();
          const controller = new AbortController();
          zoo.simulation.schedule(delayMs, () => {
            zoo.simulation.network.breakConnections('w1', 'server');
            if (isAborted) controller.abort();
          });
          const opening = openPersistentNode(client, '/app/w', '', { mode, signal: controller.signal });
          const node = await zoo.settle(opening.catch(() => null));
          await zoo.simulation.runFor(3000);
          expect(node !== null || isAborted).toBe(true);
          expect(await zoo.settle(client.getEphemerals()), `after ${delayMs} ms`).toEqual(node ? [node.path] : []);
        }
      }
    },
  );
});

describe('a group', () => {
  const summarize = (group: GroupMember): string => Array.from(group.members, (entry) => entry.join('=')).join(' ');

  test('reports each member that joins, changes or leaves, across an expiry', async () => {
    const { zoo, admin, client, expire } = await setUp();
    const ours = await zoo.settle(joinGroup(admin, '/group', 'a', { data: '1' }));
    const events: string[] = [];
    for (const name of ['added', 'changed', 'removed'] as const) {
      ours.on(name, (...[{ id, data }]) => void events.push(`${name} ${id}=${data}`));
    }
    const theirs = await zoo.settle(joinGroup(client, '/group', 'b', { data: '2' }));
    expect(summarize(theirs)).toBe('a=1 b=2');
    await zoo.settle(theirs.setData('3'));
    expect(summarize(theirs)).toBe('a=1 b=3');
    await zoo.simulation.runFor(100);
    await expire();
    await zoo.settle(ours.setData('4'));
    await zoo.simulation.runFor(100);
    expect([summarize(ours), summarize(theirs)]).toEqual(['a=4 b=3', 'a=4 b=3']);
    await zoo.settle(theirs.close());
    await zoo.simulation.runFor(100);
    expect(events).toEqual(['added b=2', 'changed b=3', 'removed b=3', 'added b=3', 'changed a=4', 'removed b=3']);
  });

  test('is not joined after a timeout', async () => {
    const { zoo, client, disconnect, heal } = await setUp();
    await disconnect();
    const joining = zoo.settle(joinGroup(client, '/group', 'a', { timeoutMs: 100 }));
    await expect(joining).rejects.toMatchObject({ code: ErrorCode.RequestTimeout });
    await heal();
    expect(await zoo.settle(client.getEphemerals())).toEqual([]);
  });
});

test.each(['acl', 'defaultAcl'])('%s protects the nodes and their parents', async (option) => {
  const acl = CREATOR_ALL_ACL;
  const auth = [{ scheme: 'digest', auth: 'w1:secret' }];
  const { zoo, admin, client, expire } = await setUp(option === 'acl' ? { auth } : { auth, defaultAcl: acl });
  const options = option === 'acl' ? { acl } : {};
  await zoo.settle(openPersistentNode(client, '/a/b/node', '', options));
  await zoo.settle(joinGroup(client, '/c/group', 'w1', options));
  await expire();
  for (const path of ['/a', '/a/b', '/a/b/node', '/c', '/c/group', '/c/group/w1']) {
    await expect(zoo.settle(admin.setData(path, 'x')), path).rejects.toMatchObject({ code: ErrorCode.NoAuth });
  }
});

test('invalid arguments are rejected', async () => {
  const { client } = await setUp();
  for (const open of [
    () => openPersistentNode(client, 'w'),
    () => openPersistentNode(client, '/w', 7 as never),
    () => openPersistentNode(client, '/w', '', { mode: CreateMode.persistent as never }),
    () => openPersistentNode(client, '/w', '', { acl: [] }),
    () => joinGroup(client, '/group', 'a/b'),
    () => joinGroup(client, '/group', '..'),
    () => joinGroup(client, '/group', 'a', { timeout: 1 } as never),
  ]) {
    await expect(open()).rejects.toThrow(InvalidArgumentError);
  }
});
