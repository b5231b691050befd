/** Nodes that a server deletes on its own, on our server and on Apache's. */
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { openSession, type RawSession } from '#testing/clients/raw-session.node.js';
import { createNode, createRequest, deleteNode, exists } from '#testing/clients/requests.js';
import { describeServers, useSharedServer } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';

const NodeCreated = 1;
const NodeDeleted = 2;
/** The mode of addWatch. */
const PERSISTENT = 0;

describeServers('containers and time to live', (server) => {
  const running = useSharedServer(server, {
    properties: { 'zookeeper.extendedTypesEnabled': 'true', 'znode.container.checkIntervalMs': '50' },
  });

  const createContainer = (session: RawSession, path: string) =>
    session.ok('createContainer', createRequest(path, { flags: CreateMode.container }));
  const ttlRequest = (path: string, ttl: number) => ({
    ...createRequest(path, { flags: CreateMode.persistentWithTtl }),
    ttl,
  });
  const createTtl = (session: RawSession, path: string, ttl: number) => session.ok('createTTL', ttlRequest(path, ttl));
  /** Set before the node is there: one that lives for a millisecond may be gone before the next request. */
  const watchAlways = (session: RawSession, path: string) => session.ok('addWatch', { path, mode: PERSISTENT });

  test('a container goes after its last child', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await createContainer(session, '/left');
    await createNode(session, '/left/child');
    await exists(session, '/left', true);
    await deleteNode(session, '/left/child');
    expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path: '/left' });
    proves('DT-12', 'DT-13', 'OP-20', 'CH-2');
  });

  test('a node whose time has come goes; what stands beside it stays', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await createContainer(session, '/never-used');
    await createContainer(session, '/in-use');
    await createNode(session, '/in-use/child');
    await createTtl(session, '/long', 1_000_000);
    // In one transaction, so that the server can't look in between.
    await session.ok('multi', [
      { type: OpCode.createTTL, record: ttlRequest('/parent', 1) },
      { type: OpCode.create, record: createRequest('/parent/child') },
    ]);
    // Two that go one after the other: the server has looked at all the others in between.
    for (const path of ['/first', '/second']) {
      await watchAlways(session, path);
      await createTtl(session, path, 1);
      expect(await session.nextNotification()).toMatchObject({ type: NodeCreated, path });
      expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path });
    }
    for (const path of ['/never-used', '/in-use', '/long', '/parent']) {
      expect(await exists(session, path), path).not.toBeNull();
    }
    await exists(session, '/parent', true);
    await deleteNode(session, '/parent/child');
    expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path: '/parent' });
    proves('DT-12', 'DT-14', 'EO-1');
  });

  test('a node that was deleted in time can be made again', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await watchAlways(session, '/again');
    await createTtl(session, '/again', 1);
    expect(await session.nextNotification()).toMatchObject({ type: NodeCreated, path: '/again' });
    expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path: '/again' });
    await createNode(session, '/again');
    expect(await session.nextNotification()).toMatchObject({ type: NodeCreated, path: '/again' });
    expect((await exists(session, '/again'))?.ephemeralOwner).toBe(0n);
  });
});
