/** Tests session renewal, default ACLs, parent creation, error details and tracing against real servers. */

import assert from 'node:assert';
import { subscribe, tracingChannel, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { type AddressInfo, connect as connectTcp } from 'node:net';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { expect, test } from 'vitest';
import { CREATOR_ALL_ACL, OPEN_ACL_UNSAFE, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { connect, type NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
import { parseConnectString } from '#10-client-cnxn/session/connect-string.js';
import { deriveTlsAddresses } from '#10-client-cnxn/session/ensemble-tracker.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { protectedCreate } from '#13-curator/protected-create.js';
import { retry } from '#13-curator/retry.js';
import { formatAddress } from '#runtime/network-error.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { expireSession } from '#tests/clients/expire-session.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeServers, useSharedServer } from '#tests/harness/describe-servers.js';
import { TcpProxy } from '#tests/processes/tcp-proxy.node.js';

const ALICE = { auth: [{ scheme: 'digest', auth: 'alice:secret' }] };

describeServers('the client', (server) => {
  const running = useSharedServer(server, {
    properties: { 'jute.maxbuffer': '8192', 'zookeeper.extendedTypesEnabled': 'true' },
  });
  const open = (options: NodeConnectOptions = {}, chroot = ''): Promise<ZooKeeper> =>
    connect(`127.0.0.1:${running.port}${chroot}`, { retryDelayMs: 20, log: SILENT_LOG, ...options });

  test('renews its session with its credentials and watches', async () => {
    await using client = await open({ renewSession: true });
    client.addAuthInfo('digest', 'alice:secret');
    await client.create('/renewal', 'private', { acl: CREATOR_ALL_ACL });
    await client.create('/mine', '', { mode: CreateMode.ephemeral });
    const deleted = new Promise((watch) => void client.exists('/mine', { watch }));
    const changes = client.changes('/renewal');
    await changes.next();
    const renewed = once(client, 'renewed');
    await (await open({ session: { id: client.sessionId, password: client.sessionPassword } })).close();
    await renewed;
    expect(await deleted).toMatchObject({ type: 'NodeDeleted' });
    await client.setData('/renewal', 'new');
    expect([(await changes.next()).value?.type, (await changes.next()).value?.type]).toEqual([
      'None',
      'NodeDataChanged',
    ]);
  });

  test('gives its default ACL to every node that has no explicit one', async () => {
    await using client = await open({ ...ALICE, defaultAcl: CREATOR_ALL_ACL }, '/acl');
    await client.create('/a/b', '', { createParents: true });
    await client.createWithStat('/c/d', '', { createParents: 'container' });
    await client.ensurePath('/e/f');
    await client.create('/ttl', '', { mode: CreateMode.persistentWithTtl, ttlMs: 600_000 });
    await client.multi([{ op: 'create', path: '/multi' }]);
    const { path } = await protectedCreate(client, '/g/h', '', { createParents: true });
    await client.create('/i/open', '', { acl: OPEN_ACL_UNSAFE, createParents: true });
    await using anonymous = await open({}, '/acl');
    for (const guarded of ['/', '/a', '/a/b', '/c', '/c/d', '/e', '/e/f', '/ttl', '/multi', '/g', path, '/i']) {
      await expect(anonymous.setData(guarded, 'x'), guarded).rejects.toMatchObject({ codeName: 'NoAuth' });
    }
    await anonymous.setData('/i/open', 'x');
    await expect(open({ defaultAcl: [] })).rejects.toMatchObject({ code: 'ERR_INVALID_ARG_VALUE' });
  });

  test('creates parents concurrently, below an ancestor that it cannot modify', async () => {
    await using client = await open();
    await client.ensurePath('/parents/open');
    await client.setACL('/parents', READ_ACL_UNSAFE);
    const options = { createParents: true, mode: CreateMode.ephemeralSequential };
    const paths = await Promise.all([1, 2].map(() => client.create('/parents/open/a/b/', '', options)));
    expect(paths.sort()).toEqual(['/parents/open/a/b/0000000000', '/parents/open/a/b/0000000001']);
    const existing = client.create('/parents/open/a', '', { createParents: true });
    await expect(existing).rejects.toMatchObject({ code: -110, codeName: 'NodeExists' });
    await expect(client.create('/parents/x/y', '', options)).rejects.toMatchObject({ codeName: 'NoAuth' });
  });

  test('names a missing chroot in its errors, until ensurePath creates it', async () => {
    await using client = await open({}, '/teams/billing');
    for (const call of [
      () => client.create('/a'),
      () => client.getChildren('/'),
      () => client.multi([{ op: 'create', path: '/a' }]),
    ]) {
      await expect(call()).rejects.toThrow(/^NoNode for \/a?: the chroot \/teams\/billing does not exist/);
    }
    await client.sync();
    await expect(client.getData('/a/b')).rejects.toThrow('check that the chroot /teams/billing exists');
    await client.ensurePath('/a');
    await expect(client.getData('/a/b')).rejects.toThrow(/^NoNode for \/a\/b$/);
  });

  test('returns Stats that JSON.stringify accepts and that equal plain objects', async () => {
    await using client = await open();
    const results = [
      (await client.createWithStat('/json')).stat,
      await client.exists('/json'),
      await client.setData('/json', 'x'),
      await client.setACL('/json', OPEN_ACL_UNSAFE),
      ...[
        await client.getData('/json'),
        await client.getChildren('/json'),
        await client.getACL('/json'),
        await client.getConfig(),
      ].map(({ stat }) => stat),
      (await client.multi([{ op: 'setData', path: '/json', data: '' }]))[0].stat,
      ...(await client.multi([{ op: 'getData', path: '/json' }])).map((result) => 'stat' in result && result.stat),
    ];
    for (const stat of results) {
      assert(stat);
      assert.deepStrictEqual(stat, { ...stat });
      expect(JSON.parse(JSON.stringify(stat))).toMatchObject({ czxid: String(stat.czxid), version: stat.version });
    }
  });

  test("stops retrying a request that exceeds the server's lowered limit", async () => {
    await using client = await open();
    const writing = retry(client, () => client.create('/large', 'x'.repeat(10_000)), {
      isIdempotent: true,
      maxDelayMs: 10,
    });
    await expect(writing).rejects.toMatchObject({ codeName: 'ConnectionLoss', isTooLong: true });
  });

  test('publishes requests and states to diagnostics channels', async () => {
    const messages: string[] = [];
    const record = (kind: string) => (message: unknown) => {
      const { operation, path, state } = message as Record<string, string>;
      messages.push(`${kind} ${state ?? `${operation} ${path}`}`);
    };
    const handlers = {
      start: record('start'),
      end() {},
      asyncStart() {},
      asyncEnd: record('end'),
      error: record('error'),
    };
    const onState = record('state');
    tracingChannel('zoowalk:request').subscribe(handlers);
    subscribe('zoowalk:state', onState);
    await using proxy = await TcpProxy.open(running.port);
    const client = await connect(`127.0.0.1:${proxy.port}`, { renewSession: true, retryDelayMs: 20, log: SILENT_LOG });
    proxy.acceptAndDrop();
    await client.until('suspended');
    unsubscribe('zoowalk:state', onState);
    await expireSession(`127.0.0.1:${running.port}`, client);
    subscribe('zoowalk:state', onState);
    proxy.heal();
    await once(client, 'renewed');
    await expect(client.getData('/missing')).rejects.toMatchObject({ codeName: 'NoNode' });
    tracingChannel('zoowalk:request').unsubscribe(handlers);
    unsubscribe('zoowalk:state', onState);
    await client.close();
    expect(messages).toEqual([
      ...['SyncConnected', 'Disconnected', 'Expired', 'SyncConnected'].map((state) => `state ${state}`),
      'start getData /missing',
      'error getData /missing',
      'end getData /missing',
    ]);
  });

  test('stays on its TLS port when it follows a configuration that lists plaintext ports, across sessions', async () => {
    await using zoo = await server.start({ properties: { 'zookeeper.skipACL': 'yes' } });
    const authority = new CertificateAuthority();
    await using link = await TcpProxy.open(zoo.port);
    const proxy = createServer(authority.issue('CN=zoo1'), (socket) => {
      pipeline(socket, connectTcp(link.port, '127.0.0.1'), socket, () => {});
    });
    await once(proxy.listen(0, '127.0.0.1').unref(), 'listening');
    await using client = await connect(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, {
      tls: { ca: authority.cert },
      renewSession: true,
      retryDelayMs: 20,
      log: SILENT_LOG,
    });
    await client.setData('/zookeeper/config', `server.1=127.0.0.1:2888:3888:participant;0.0.0.0:${zoo.port}`);
    const statuses: string[] = [];
    client.on('status', (status) => statuses.push(status));
    client.followServerList();
    await client.sync();
    await client.sync();
    expect(statuses).toEqual([]);
    link.acceptAndDrop();
    await expireSession(`127.0.0.1:${zoo.port}`, client);
    link.heal();
    await once(client, 'renewed');
    expect(statuses).toEqual(['suspended', 'lost', 'connected']);
    proxy.close();
  });
});

test.each([
  ['follows the hosts on its own port', 'a:2281,old:2281', 'a:1:2;0.0.0.0:2181 b:1:2;0.0.0.0:2181', 'a:2281,b:2281'],
  ['follows members without a plaintext port', 'a:2281', 'a:1:2 b:1:2', 'a:2281,b:2281'],
  ['follows unified ports', 'a:2181', 'a:1:2;a:2181 a:3:4;a:2182', 'a:2181,a:2182'],
  ['keeps servers with different ports', 'a:2281,b:2282', 'a:1:2;a:2181 b:1:2;b:2181', ''],
  ['keeps servers that share a host', 'a:2281', 'a:1:2;a:2181 a:3:4;a:2182', ''],
  ['keeps names that the configuration does not use', 'zk.example:2281', '10.0.0.1:1:2;0.0.0.0:2181', ''],
])('a TLS client %s', (_, current, members, expected) => {
  const config = members
    .split(' ')
    .map((member, index) => `server.${index}=${member}`)
    .join('\n');
  expect(deriveTlsAddresses(config, parseConnectString(current).addresses).map(formatAddress).join()).toBe(expected);
});
