/** The server behavior that the recipes rely on to fence off late writes, and what becomes of a node that they did not create. */
import { once } from 'node:events';
import { describe, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { CreateMode, Ids, Perms } from '#10-client-cnxn/api/constants.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { retry } from '#13-curator/retry.js';
import { Counter } from '#21-distributed-lock/counter.js';
import { Mutex } from '#21-distributed-lock/mutex.js';
import { Sequence } from '#22-distributed-id/sequence.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { FAST_CONTAINER_CLEANUP, untilDeleted } from '#tests/clients/container-cleanup.node.js';
import { sendFourLetterWord } from '#tests/clients/four-letter-word.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

/** Sessions expire only at a tick, and the server neither closes an idle connection nor drops a closed one's requests. */
const LATE_EXPIRY = {
  config: { tickTime: '100000000', minSessionTimeout: '1000' },
  properties: {
    'zookeeper.nio.sessionlessCnxnTimeout': '100000000',
    'zookeeper.request_stale_connection_check': 'false',
  },
};

describeServers('a renewing client', (server) => {
  test('fences off a delayed write of a session that the server still has', async () => {
    await using running = await server.start(LATE_EXPIRY);
    await using slowLink = await TcpProxy.open(running.port);
    await using router = await TcpProxy.open(slowLink.port);
    const options = { renewSession: true, sessionTimeoutMs: 2000, connectTimeoutMs: 60_000, retryDelayMs: 10 };
    await using client = await connect(`127.0.0.1:${router.port}`, options);
    const { stat } = await client.createWithStat('/owner', '', { mode: CreateMode.ephemeral });
    router.targetPort = await freePort();
    slowLink.block('toTarget');
    const expired = once(client, 'expired');
    await expect(client.setData('/owner', 'late')).rejects.toMatchObject({ outcome: 'unknown' });
    await expired;
    router.targetPort = running.port;
    await retry(client, () => client.setData('/owner', 'current'), { isIdempotent: true });
    slowLink.heal();
    const listConnections = (): Promise<string> => sendFourLetterWord(running.port, 'cons');
    const oldSession = `sid=0x${stat.ephemeralOwner.toString(16)},`;
    await eventually('the old connection ends', async () => !(await listConnections()).includes(oldSession));
    await retry(client, () => client.sync('/'));
    expect(String((await retry(client, () => client.getData('/owner'))).data)).toBe('current');
  });
});

const NUMBERS: [string, (client: ZooKeeper, path: string) => Promise<number>][] = [
  ['Sequence', (client, path) => new Sequence(client, path, { blockSize: 1 }).next()],
  ['Counter', (client, path) => new Counter(client, path).add(1)],
];

describeServers('with TTL nodes enabled', (server) => {
  const running = useSharedServer(server, { properties: { 'zookeeper.extendedTypesEnabled': 'true' } });

  test.each(NUMBERS)('a %s gives a TTL node no child that would keep it from expiring', async (name, next) => {
    await using client = await connect(`127.0.0.1:${running.port}`, { log: SILENT_LOG });
    const path = await client.create(`/${name}`, '', { mode: CreateMode.persistentWithTtl, ttlMs: 3_600_000 });
    expect(await next(client, path)).toBe(1);
    expect((await client.getChildren(path)).children).toEqual([]);
  });
});

describeServers('the state of a recipe', (server) => {
  const running = useSharedServer(server, FAST_CONTAINER_CLEANUP);

  describe.each(NUMBERS)('%s', (name, next) => {
    test('keeps a container from being deleted', async () => {
      await using client = await connect(`127.0.0.1:${running.port}`, { log: SILENT_LOG });
      const path = await client.create(`/${name}`, '', { mode: CreateMode.container });
      expect(await next(client, path)).toBe(1);
      await (await new Mutex(client, `${path}/lock`).acquire()).release();
      await untilDeleted(client, `${path}/lock`);
      expect((await client.getChildren(path)).children).toEqual(['keep-parent']);
    });

    test.each([Perms.all, Perms.all & ~Perms.admin])('keeps a digest ACL with the permissions %i', async (perms) => {
      const auth = [{ scheme: 'digest', auth: 'app:pw' }];
      await using client = await connect(`127.0.0.1:${running.port}`, { auth, log: SILENT_LOG });
      const path = await client.create(`/${name}-${perms}`, '', { acl: [{ perms, id: Ids.AUTH_IDS }] });
      const { acl } = await client.getACL(path);
      expect(await next(client, path)).toBe(1);
      expect((await client.getACL(path)).acl).toEqual(acl);
    });
  });
});
