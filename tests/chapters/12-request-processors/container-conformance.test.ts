/** Tests the automatic deletion of container and TTL nodes, against both our server and Apache's. */
import { expect, test } from 'vitest';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { openSession, type RawSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteNode, exists } from '#tests/clients/requests.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';

const NodeCreated = 1;
const NodeDeleted = 2;
/** The addWatch mode. */
const PERSISTENT = 0;

describeServers('container and TTL nodes', (server) => {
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
  /** Call this before creating the node: with a TTL of 1 ms, it may be deleted before the next request. */
  const addPersistentWatch = (session: RawSession, path: string) => session.ok('addWatch', { path, mode: PERSISTENT });

  test('a container is deleted after its last child', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await createContainer(session, '/left');
    await createNode(session, '/left/child');
    await exists(session, '/left', true);
    await deleteNode(session, '/left/child');
    expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path: '/left' });
    proves('DT-12', 'DT-13', 'OP-20', 'CH-2');
  });

  test('an expired TTL node is deleted, and ineligible container and TTL nodes are kept', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await createContainer(session, '/never-used');
    await createContainer(session, '/in-use');
    await createNode(session, '/in-use/child');
    await createTtl(session, '/long', 1_000_000);
    // Use one transaction, so that no scan sees the parent without its child.
    await session.ok('multi', [
      { type: OpCode.createTTL, record: ttlRequest('/parent', 1) },
      { type: OpCode.create, record: createRequest('/parent/child') },
    ]);
    // Two consecutive deletions prove that a full scan has run in between.
    for (const path of ['/first', '/second']) {
      await addPersistentWatch(session, path);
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

  test('a node can be created again after its TTL has expired', async () => {
    using session = await openSession(running.port, { timeoutMs: 40_000 });
    await addPersistentWatch(session, '/again');
    await createTtl(session, '/again', 1);
    expect(await session.nextNotification()).toMatchObject({ type: NodeCreated, path: '/again' });
    expect(await session.nextNotification()).toMatchObject({ type: NodeDeleted, path: '/again' });
    await createNode(session, '/again');
    expect(await session.nextNotification()).toMatchObject({ type: NodeCreated, path: '/again' });
    expect((await exists(session, '/again'))?.ephemeralOwner).toBe(0n);
  });
});
