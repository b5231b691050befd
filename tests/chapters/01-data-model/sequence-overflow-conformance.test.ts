/**
 * Conformance tests for sequence number overflow after 2^31 child creates, run against both Zoowalk and Apache
 * ZooKeeper.
 */
import { Buffer } from 'node:buffer';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DataNode, newStat } from '#01-data-model/data-node.js';
import { DataTree } from '#01-data-model/data-tree.js';
import { OPEN_UNSAFE_ACL_ID } from '#03-acl/acl-cache.js';
import { NO_SESSION, zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { takeSnapshot } from '#32-storage/snapshot-task.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { createNode, createRequest, deleteRequest, statOf } from '#tests/clients/requests.js';
import { describeServers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';

const MAX_SEQUENCE = 2 ** 31 - 1;

/** Writes a snapshot in which /orders has had `cversion` children, all since deleted. */
async function writeSnapshot(dataDir: string, cversion: number): Promise<void> {
  const { disk } = realWorld();
  const tree = DataTree.fresh({ extendedTypes: false });
  const stat = { ...newStat(zxid(1n), 1, NO_SESSION), cversion };
  tree.restoreNode('/orders', new DataNode(Buffer.alloc(0), OPEN_UNSAFE_ACL_ID, stat));
  tree.lastProcessedZxid = zxid(1n);
  const directory = join(dataDir, 'version-2');
  disk.makeDirectories(directory);
  await takeSnapshot(disk, directory, tree, new Map(), { lastZxid: true });
}

describeServers('the maximum sequence number', (server) => {
  const dataDir = suiteDirectory();

  test('is reused by every later create, and wraps to negative numbers within a multi', async () => {
    await writeSnapshot(dataDir, MAX_SEQUENCE - 1);
    await using running = await server.start({
      dataDir,
      properties: { 'zookeeper.snapshot.trust.empty': 'true' },
    });
    using session = await openSession(running.port);
    const request = createRequest('/orders/o-', { flags: CreateMode.persistentSequential });
    expect(await createNode(session, '/orders/o-', { flags: request.flags })).toBe('/orders/o-2147483646');
    expect(await createNode(session, '/orders/o-', { flags: request.flags })).toBe('/orders/o-2147483647');
    for (let i = 0; i < 2; i++) expect((await session.call('create', request)).err).toBe(-110);
    expect(await statOf(session, '/orders')).toMatchObject({ cversion: -4, numChildren: 2 });
    await session.ok('delete', deleteRequest('/orders/o-2147483647'));
    const step = { type: OpCode.create, record: request } as const;
    const results = await session.ok('multi', [step, step, step]);
    const paths = results.map((result) => (result.type === OpCode.create ? result.path : result));
    expect(paths).toEqual(['/orders/o-2147483647', '/orders/o--2147483648', '/orders/o--2147483647']);
    expect((await session.call('create', request)).err).toBe(-110);
    proves('DT-01', 'ST-5', 'ST-6');
  });
});
