/** Tests the admin server: authorization, command responses, and the effect of a restore on connected clients. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { readdirSync, utimesSync, writeFileSync } from 'node:fs';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { type RunningServer, startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { peers } from '#tests/peers/peers.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';
import { startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const ROOT = 'root:secret';
const SUPERUSER = { 'DigestAuthenticationProvider.superDigest': generateDigest(ROOT) };

interface AdminResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;
  /** The parsed body, or null if it is not JSON. */
  readonly json: unknown;
}

type SendRequest = (path: string, request?: RequestInit & { readonly user?: string | null }) => Promise<AdminResponse>;

/** Sends requests as `root:secret` unless `user` is specified. Null sends no credentials. */
const adminClient =
  (port: number): SendRequest =>
  async (path, { user = ROOT, ...request } = {}) => {
    const headers: Record<string, string> = user === null ? {} : { Authorization: `digest ${user}` };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { ...request, headers });
    const body = Buffer.from(await response.arrayBuffer());
    const isJson = response.headers.get('content-type') === 'application/json';
    return {
      status: response.status,
      headers: response.headers,
      body,
      json: isJson ? JSON.parse(body.toString()) : null,
    };
  };

async function start(
  config: Readonly<Record<string, string | number | boolean>> = {},
): Promise<{ server: RunningServer; send: SendRequest; port: number }> {
  const port = await freePort();
  const admin = { 'admin.serverPort': port, 'admin.serverAddress': '127.0.0.1', 'admin.rateLimiterIntervalInMS': 0 };
  const server = await startServer({ quiet: true, config: { ...admin, ...SUPERUSER, ...config } });
  onTestFinished(() => server.close());
  return { server, send: adminClient(port), port };
}

async function client(server: { readonly connectString: string }): Promise<ZooKeeper> {
  const connected = await connect(server.connectString);
  onTestFinished(() => connected.close());
  return connected;
}

/** Waits for a client to reconnect. The first request may fail if the client has not yet noticed the disconnect. */
const reconnected = (zk: ZooKeeper): Promise<void> => zk.sync().catch(() => {});

const restore = (body: Uint8Array): RequestInit => ({ method: 'POST', body: new Uint8Array(body) });

test('the admin server does not start unless enabled, or if HTTPS has no key store', async () => {
  const port = await freePort();
  const baseConfig = { dataDir: '/nowhere', clientPort: 0 };
  const idleTarget = { server: null, restore: () => Promise.reject(new Error('restore is not expected in this test')) };
  for (const config of [
    {},
    { adminServerPort: port, adminEnableServer: false },
    { adminServerPort: port, adminForceHttps: true },
  ]) {
    expect(
      await startAdminServer(realWorld(), { server: withDefaults({ ...baseConfig, ...config }) }, idleTarget),
    ).toBeNull();
  }
  const observerMaster = { server: withDefaults(baseConfig), peer: { observerMasterPort: port } };
  expect(await startAdminServer(realWorld(), observerMaster, idleTarget, port)).toBeNull();
});

test('restoring a downloaded snapshot replaces all data', async () => {
  const { server, send } = await start();
  const w1 = await client(server);
  await w1.create('/payout', 'batch=7');
  await w1.create('/payout/w1', '', { mode: CreateMode.ephemeral });
  const snapshot = await send('/commands/snapshot');
  expect([snapshot.status, snapshot.headers.get('snapshot_size')]).toEqual([200, String(snapshot.body.length)]);
  expect(snapshot.headers.get('last_zxid')).toBe('0x3');

  await w1.setData('/payout', 'batch=8');
  const w2 = await client(server);
  await w2.create('/payout/w2', '', { mode: CreateMode.ephemeral });
  const { status, json } = await send('/commands/restore', restore(snapshot.body));
  // The zxid keeps increasing, so that clients that saw the latest transaction can still connect.
  expect([status, json]).toEqual([200, { last_zxid: 6, command: 'restore', error: null }]);
  await reconnected(w1);
  expect(String((await w1.getData('/payout')).data)).toBe('batch=7');
  expect((await w1.getChildren('/payout')).children).toEqual(['w1']);
  // w2's session was created after the snapshot, so it is gone.
  if (!w2.lost.aborted) await once(w2.lost, 'abort');

  await w1.create('/payout/later');
  await server.restart();
  await reconnected(w1);
  expect((await w1.getChildren('/payout')).children.sort()).toEqual(['later', 'w1']);
  proves('FI-11');
});

test('the snapshot command requires ALL permissions on the root node', async () => {
  const { server, send } = await start({ 'DigestAuthenticationProvider.superDigest': '' });
  const owner = await client(server);
  const acl = (perms: number) => [{ perms, id: { scheme: 'digest', id: generateDigest(ROOT) } }];
  expect((await send('/commands/snapshot?streaming=false', { user: null })).status).toBe(401);
  await owner.setACL('/', acl(Perms.all));
  expect((await send('/commands/snapshot', { user: 'some:body' })).status).toBe(403);
  const { status, body, json, headers } = await send('/commands/snap?streaming=false');
  expect([status, json, headers.get('last_zxid')]).toEqual([200, { command: 'snapshot', error: null }, '0x2']);
  expect(body.length).toBeLessThan(100);
  proves('AD-29');
});

test('restoring an invalid, truncated or corrupt snapshot changes nothing', async () => {
  const { server, send } = await start();
  const w1 = await client(server);
  await w1.create('/payout', 'batch=7');
  const { body } = await send('/commands/snapshot');
  const corrupt = Buffer.from(body);
  corrupt[30] = (corrupt[30] as number) ^ 1;
  for (const sent of [Buffer.from('no snapshot'), body.subarray(0, 100), corrupt]) {
    const { status, json } = await send('/commands/restore', restore(sent));
    expect([status, json]).toMatchObject([500, { error: expect.stringContaining('nothing has changed') }]);
  }
  expect(String((await w1.getData('/payout')).data)).toBe('batch=7');
  expect(readdirSync(join(server.dataDir, 'version-2')).filter((name) => name.startsWith('unfinished'))).toEqual([]);
});

test('a compressed snapshot is downloaded compressed and can be restored', async () => {
  const { server, send } = await start({ 'snapshot.compression.method': 'gz' });
  const w1 = await client(server);
  await w1.create('/payout', 'batch=7');
  const { body } = await send('/commands/snapshot');
  expect(body.subarray(0, 2)).toEqual(Buffer.from([0x1f, 0x8b]));
  await w1.delete('/payout');
  expect((await send('/commands/restore', restore(body))).status).toBe(200);
  await reconnected(w1);
  expect(String((await w1.getData('/payout')).data)).toBe('batch=7');
});

test('rate-limited, disabled, unknown and wrong-method requests get the matching error', async () => {
  const { send } = await start({ 'admin.rateLimiterIntervalInMS': 300_000, 'admin.restore.enabled': false });
  expect((await send('/commands/snapshot')).status).toBe(200);
  expect((await send('/commands/snapshot')).status).toBe(429);
  expect((await send('/commands/monitor')).json).toMatchObject({ snapshot_rate_limited_count: 1 });
  expect((await send('/commands/restore', restore(Buffer.alloc(1)))).status).toBe(503);
  expect((await send('/commands/restore')).status).toBe(405);
  expect((await send('/commands/no-such')).json).toEqual({ command: 'no-such', error: 'Unknown command: no-such' });
  expect((await send('/elsewhere')).status).toBe(404);
  expect((await send('/commands')).body.toString()).toContain('<a href="/commands/restore">restore</a>');
  const { send: sendToOther } = await start({ 'serializeLastProcessedZxid.enabled': false });
  expect((await sendToOther('/commands/snapshot')).status).toBe(500);
});

test('an ensemble leader serves snapshots and the status page, and accepts a restore', async () => {
  const [port, quorum, election] = [await freePort(), await freePort(), await freePort()];
  const ensemble = {
    'server.1': `127.0.0.1:${quorum}:${election}`,
    standaloneEnabled: 'false',
    initLimit: '9',
    syncLimit: '9',
  };
  const admin = { 'admin.serverPort': String(port), 'admin.serverAddress': '127.0.0.1' };
  await using member = await startZoowalkProcess({ myId: 1, config: { ...ensemble, ...admin, ...SUPERUSER } });
  // The client can connect only after a leader has been elected.
  await client({ connectString: `127.0.0.1:${member.port}` });
  const send = adminClient(port);
  const { status, body } = await send('/commands/snapshot');
  expect(status).toBe(200);
  expect(await send('/commands/restore', restore(body))).toMatchObject({
    status: 200,
    json: { last_zxid: 0x2_0000_0001 },
  });
  const page = await send('/');
  expect(page.headers.get('content-security-policy')).toContain("default-src 'none'");
  expect(page.body.toString()).toContain('Server 1 is the leader, and all servers are in sync');
});

describeWithPeers([peers.apacheServer], "Apache's servers", () => {
  test('sync a snapshot restored on a Zoowalk leader, and keep it after that leader is gone', async () => {
    const port = await freePort();
    const settings = { 'admin.serverPort': String(port), 'admin.serverAddress': '127.0.0.1', initLimit: '40' };
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], { ...settings, ...SUPERUSER, syncLimit: '20' });
    await Promise.all([zoo.startZoowalk(3), zoo.startApache(1)]);
    await zoo.waitUntilServing();
    await zoo.startApache(2);
    expect(await zoo.waitUntilServing()).toBe(3);
    const create = async (path: string): Promise<void> => {
      await zoo.waitUntilServing();
      const writer = await connect(zoo.connectString);
      await writer.create(path);
      await writer.close();
    };
    await create('/before');
    const { body } = await adminClient(port)('/commands/snapshot');
    await create('/after');
    await zoo.kill(2);
    expect(await adminClient(port)('/commands/restore', restore(body))).toMatchObject({
      status: 200,
      json: { error: null },
    });
    await zoo.startApache(2);
    await create('/later');
    for (const id of [1, 2, 3]) await zoo.kill(id);
    await Promise.all([zoo.startApache(1), zoo.startApache(2)]);
    await create('/last');
    await zoo.startZoowalk(3);
    await zoo.waitUntilServing();
    const paths = Object.keys(await readConvergedTree(zoo)).filter((path) => !path.startsWith('/zookeeper'));
    expect(paths.sort()).toEqual(['/', '/before', '/last', '/later']);
    expect(zoo.logText()).not.toMatch(/digest.*(mismatch|not matching)/i);
  });
});

test('the state commands use Apache’s field names', async () => {
  const { server, send } = await start();
  const w1 = await client(server);
  await w1.create('/payout', 'batch=7', { mode: CreateMode.ephemeral });
  await w1.exists('/payout', { watch: () => {} });
  const getJson = async (name: string): Promise<unknown> => (await send(`/commands/${name}`, { user: null })).json;
  const nodes = 6;
  expect(await getJson('ruok')).toEqual({ command: 'ruok', error: null });
  expect(await getJson('isro')).toMatchObject({ command: 'is_read_only', read_only: false });
  expect(await getJson('srvr')).toMatchObject({
    server_stats: { server_state: 'standalone', num_alive_client_connections: 1, last_processed_zxid: 2 },
    node_count: nodes,
  });
  expect(await getJson('monitor')).toMatchObject({
    znode_count: nodes,
    ephemerals_count: 1,
    server_state: 'standalone',
  });
  expect(await getJson('conf')).toMatchObject({ client_port: server.port, tick_time: 3000 });
  expect(await getJson('cons')).toMatchObject({
    connections: [{ remote_socket_address: expect.stringMatching(/^127\.0\.0\.1:\d+$/), last_operation: 'EXIS' }],
    secure_connections: [],
  });
  // 64-bit integers keep their full precision.
  const { body } = await send('/commands/watches_by_path', { user: null });
  expect(body.toString()).toContain(`"/payout" : [ ${w1.sessionId} ]`);
  expect(await getJson('dump')).toMatchObject({
    session_id_to_ephemeral_paths: { [String(w1.sessionId)]: ['/payout'] },
  });
  proves('AD-02', 'AD-03', 'AD-06', 'AD-10', 'AD-13', 'AD-15', 'AD-16', 'AD-23');
});

test('last_snapshot reports the zxid and modification time of the snapshot that was last written', async () => {
  const { server, send } = await start();
  const w1 = await client(server);
  for (let i = 0; i < 10; i++) await w1.create(`/job-${i}`);
  await send('/commands/snapshot?streaming=false');
  utimesSync(join(server.dataDir, 'version-2', 'snapshot.b'), 0, 1_700_000_000.5);
  writeFileSync(join(server.dataDir, 'version-2', 'snapshot.ff'), 'not a snapshot');
  expect((await send('/commands/lsnp')).json).toEqual({
    zxid: 'b',
    timestamp: 1_700_000_000,
    command: 'last_snapshot',
    error: null,
  });
  proves('AD-11');
});

test('a standalone server answers the ensemble commands', async () => {
  const { send } = await start();
  for (const [command, fields] of Object.entries({
    leader: { error: 'server is not initialized' },
    voting_view: { current_config: {} },
    zabstate: { voting: false, zabstate: '' },
    observers: { synced_observers: 0, observers: [] },
    observer_connection_stat_reset: {},
  })) {
    expect((await send(`/commands/${command}`)).json).toEqual({ command, error: null, ...fields });
  }
  proves('AD-12', 'AD-14', 'AD-19', 'AD-21', 'AD-25');
});

test('unsupported commands explain why they are unsupported', async () => {
  const { send } = await start();
  const getJson = async (name: string): Promise<unknown> => (await send(`/commands/${name}`)).json;
  const error = expect.stringMatching(/passwords.*configuration/);
  expect(await getJson('icfg')).toEqual({ command: 'initial_configuration', error });
  expect(await getJson('sysp')).toEqual({ command: 'system_properties', error });
  proves('AD-09', 'AD-20');
});

test('/metrics exports the names that dashboards for Apache ZooKeeper use', async () => {
  const port = await freePort();
  const metricsProvider = {
    'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpPort': port,
    'metricsProvider.httpHost': '127.0.0.1',
  };
  const { server } = await start(metricsProvider);
  await (await client(server)).create('/payout');
  const send = adminClient(port);
  const { status, headers, body } = await send('/metrics');
  expect([status, headers.get('content-type')]).toEqual([200, 'text/plain; version=0.0.4; charset=utf-8']);
  const lines = body.toString().trimEnd().split('\n');
  // Prometheus rejects the whole scrape if one line is malformed.
  for (const line of lines) {
    expect(line).toMatch(
      /^(# TYPE \w+ (gauge|counter|summary)|\w+(\{(quantile="0\.\d+"|key="payout")\})? (NaN|-?[\d.]+(e[-+]?\d+)?))$/,
    );
  }
  expect(lines).toContain('num_alive_connections 1');
  expect(lines).toContain('# TYPE process_cpu_seconds_total counter');
  expect(lines).toContain('# TYPE process_resident_memory_bytes gauge');
  const names = new Set(lines.map((line) => line.split(' ')[0]));
  expect([...names]).toEqual(
    expect.arrayContaining([
      ...['znode_count', 'watch_count', 'ephemerals_count', 'approximate_data_size', 'outstanding_requests'],
      ...['avg_latency', 'max_latency', 'packets_received', 'packets_sent', 'uptime', 'global_sessions'],
      ...['fsynctime_count', 'fsynctime_sum', 'readlatency_count', 'updatelatency_sum', 'process_cpu_seconds_total'],
    ]),
  );
  expect((await send('/')).status).toBe(404);
  expect((await send('/', { method: 'OPTIONS' })).status).toBe(200);
  expect((await send('/metrics', { method: 'POST' })).status).toBe(200);
  expect(String((await send('/metrics?name[]=num_alive_connections&name%5B%5D=restore_time_sum')).body)).toBe(
    '# TYPE num_alive_connections gauge\nnum_alive_connections 1\n# TYPE restore_time summary\nrestore_time_sum 0\n',
  );
  expect(names.has('process_open_fds')).toBe(names.has('open_file_descriptor_count'));
  expect(names.has('process_max_fds')).toBe(names.has('max_file_descriptor_count'));
  proves('ME-11');
});

test.each(['GET /commands/srvr', 'OPTIONS /', 'OPTIONS *'])(
  'a probe that sends %s and then closes its side, as nc does, gets status 200',
  async (request) => {
    const { port } = await start();
    const socket = createConnection(port, '127.0.0.1').end(`${request} HTTP/1.0\r\n\r\n`);
    expect(await text(socket)).toMatch(/^HTTP\/1\.1 200 /);
  },
);

test('OPTIONS /ready does not pass for a server that is not serving', async () => {
  const port = await freePort();
  const server = withDefaults({
    dataDir: '/nowhere',
    clientPort: 0,
    adminServerAddress: '127.0.0.1',
    adminServerPort: port,
  });
  const admin = await startAdminServer(realWorld(), { server }, { server: null, restore: () => Promise.reject() });
  onTestFinished(() => admin?.close());
  expect((await adminClient(port)('/ready', { method: 'OPTIONS' })).status).toBe(503);
});

test('auth_failed_count counts failed authentications', async () => {
  const { server, send } = await start();
  const unauthenticated = await connect(server.connectString, { auth: [{ scheme: 'unknown', auth: 'x' }] });
  await expect(unauthenticated.exists('/')).rejects.toThrow('AuthFailed');
  await unauthenticated.close();
  expect((await send('/commands/monitor')).json).toMatchObject({ auth_failed_count: expect.toSatisfy((n) => n > 0) });
});

test.each([
  [true, 403],
  [false, 200],
])('with usexforwardedfor=%s, a request forwarded by a permitted proxy gets %i', async (isUsed, status) => {
  const port = await freePort();
  const { server } = await start({ 'admin.serverPort': port, 'IPAuthenticationProvider.usexforwardedfor': isUsed });
  await (await client(server)).setACL('/', [{ perms: Perms.all, id: { scheme: 'ip', id: '127.0.0.1' } }]);
  const headers = { Authorization: 'ip', 'X-Forwarded-For': '192.0.2.7, 127.0.0.1' };
  const response = await fetch(`http://127.0.0.1:${port}/commands/snapshot?streaming=false`, { headers });
  await response.arrayBuffer();
  expect(response.status).toBe(status);
});
