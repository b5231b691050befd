/** Tests where the admin server listens, and which commands it refuses to whom. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { buffer } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { DataTree } from '#01-data-model/data-tree.js';
import { CONFIG_PATH } from '#01-data-model/znode/reserved-paths.js';
import { generateDigest } from '#03-acl/auth-providers.js';
import type { ACL } from '#05-jute/records/data.js';
import { OPEN_ACL_UNSAFE, Perms, READ_ACL_UNSAFE } from '#06-network-protocol/znode/acls.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import type { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { adminAddress } from '#26-monitoring/admin/admin-address.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { deferred } from '#runtime/deferred.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

const LOCAL = '127.0.0.1';
const REMOTE = '192.0.2.7';

const configWith = (settings: Partial<ServerConfig>): ServerConfig =>
  withDefaults({ dataDir: '/data', clientPort: 0, clientPortAddress: LOCAL, ...settings });

async function start(
  port: number,
  settings: Partial<ServerConfig> = {},
): Promise<{ clientPort: number; lines: string[]; server: StandaloneServer }> {
  const lines: string[] = [];
  const world = realWorld({ log: new RealLog({ write: (line) => void lines.push(line) }) });
  const dataDir = createTempDirectory();
  const config = configWith({ dataDir, adminUsesXForwardedFor: true, adminRateLimiterIntervalMs: 0, ...settings });
  const server = new StandaloneServer(world, config);
  const { port: clientPort } = await server.start();
  const admin = await startAdminServer(world, { server: config }, server, port);
  onTestFinished(async () => {
    await admin?.close();
    await server.stop();
    removeTempDirectory(dataDir);
  });
  return { clientPort, lines, server };
}

/** Returns the commands that are refused when a local proxy forwards them for `caller`. */
async function refusedCommands(port: number, caller: string): Promise<string[]> {
  const headers = { Authorization: 'digest root:secret', 'X-Forwarded-For': caller };
  const refused: string[] = [];
  for (const name of ['ruok', 'monitor', 'stats', 'dump', 'watches', 'stat_reset', 'snapshot', 'restore']) {
    const method = name === 'restore' ? 'POST' : 'GET';
    const response = await fetch(`http://${LOCAL}:${port}/commands/${name}`, { method, headers });
    await response.arrayBuffer();
    if (response.status === 403) refused.push(name);
  }
  return refused;
}

test('other hosts can probe, but cannot bypass the whitelist or use an open root ACL', async () => {
  const port = await freePort();
  const { clientPort, lines } = await start(port, { fourLetterWordsWhitelist: ['wchc'] });
  expect(await refusedCommands(port, LOCAL)).toEqual(['snapshot', 'restore']);
  expect(lines.join('')).toMatch(/WARN +admin command snapshot from 127.0.0.1 failed with status 403: Anyone has all/);
  expect(await refusedCommands(port, REMOTE)).toEqual(['dump', 'stat_reset', 'snapshot', 'restore']);

  using session = await openSession(clientPort);
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: generateDigest('root:secret') } }];
  await session.ok('setACL', { path: '/', acl, version: -1 });
  expect(await refusedCommands(port, REMOTE)).toEqual(['dump', 'stat_reset']);
});

test('setting admin keys lifts no restriction, and a port that is taken causes only a warning', async () => {
  const port = await freePort();
  await start(port, { adminEnableServer: true, adminServerPort: port, adminServerAddress: LOCAL });
  expect(await refusedCommands(port, REMOTE)).toEqual(['dump', 'watches', 'stat_reset', 'snapshot', 'restore']);
  expect((await start(port)).lines.join('')).toMatch(/WARN +admin server not started.*EADDRINUSE/);
});

test.each([false, true])('only the superuser backs up and restores an open root (skipACL: %s)', async (skipAcl) => {
  const { zk, send } = await startWithJob({ skipAcl });
  if (!skipAcl) await zk.setACL('/', OPEN_ACL_UNSAFE);
  const backup = await send('snapshot', SUPER);
  const refused = [await send('snapshot', JOB), await send('restore', JOB, backup.body)];
  expect(refused.map(({ status }) => status)).toEqual([403, 403]);
  expect([backup.status, (await send('restore', SUPER, backup.body)).status]).toEqual([200, 200]);
});

test.each([
  [LOCAL, 'srvr', true],
  [REMOTE, 'srvr', false],
  [REMOTE, 'mntr', true],
])('monitor from %s with the whitelist %s names the top-level znodes: %s', async (caller, word, isNamed) => {
  const { zk, port } = await startWithJob({ fourLetterWordsWhitelist: [word] });
  await zk.create('/payout');
  const headers = { 'X-Forwarded-For': caller };
  const body = await (await fetch(`http://${LOCAL}:${port}/commands/monitor`, { headers })).text();
  expect([body.includes('znode_count'), body.includes('payout')]).toEqual([true, isNamed]);
});

test.each<[Partial<ServerConfig>, string]>([
  [{}, LOCAL],
  [{ clientPortAddress: '' }, ''],
  [{ adminServerAddress: '' }, ''],
  [{ clientPort: NO_PORT, secureClientPort: 2281, secureClientPortAddress: '::1' }, '::1'],
  [{ clientPort: NO_PORT }, '127.0.0.1'],
])('with %j, it listens on "%s", whichever key enables it', (settings, host) => {
  for (const enabling of [{}, { adminEnableServer: true }, { adminServerPort: 8080 }])
    expect(adminAddress(configWith({ ...settings, ...enabling }), {}, 8080)).toEqual({ host, port: 8080 });
});

test('it listens on the clients’ interface, unless it is disabled or the ensemble needs the port', async () => {
  expect(adminAddress(configWith({}), {}, 8080)).toEqual({ host: LOCAL, port: 8080 });
  expect(adminAddress(configWith({ adminServerAddress: '::1' }), {}, 8080)?.host).toBe('::1');
  expect(adminAddress(configWith({ adminEnableServer: false }), {}, 8080)).toBeNull();
  await using zoo = await EnsembleUnderTest.plan([1]);
  const peer = { membership: { committed: zoo.verifier } };
  expect(adminAddress(configWith({}), peer, zoo.member(1).quorumPort)).toBeNull();
});

const JOB = 'job:secret';
const SUPER = 'super:secret';
const grant = (user: string, perms: number = Perms.all): ACL => ({
  perms,
  id: { scheme: 'digest', id: generateDigest(user) },
});
const OWNER = grant('owner:secret');

interface Backups {
  readonly port: number;
  readonly server: ZooKeeperServer;
  /** A client that is the super user. */
  readonly zk: ZooKeeper;
  send(command: string, user: string, body?: Buffer): Promise<{ status: number; body: Buffer }>;
}

/** Starts a server whose root belongs to the backup job. */
async function startWithJob(settings: Partial<ServerConfig> = {}): Promise<Backups> {
  const port = await freePort();
  const { clientPort, server } = await start(port, { superDigest: generateDigest(SUPER), ...settings });
  const zk = await connect(`${LOCAL}:${clientPort}`, { auth: [{ scheme: 'digest', auth: SUPER }], log: SILENT_LOG });
  onTestFinished(() => zk.close());
  await zk.setACL('/', [grant(JOB)]);
  const send: Backups['send'] = async (command, user, body) => {
    const request = {
      headers: { Authorization: `digest ${user}` },
      ...(body && { method: 'POST', body: new Uint8Array(body) }),
    };
    const response = await fetch(`http://${LOCAL}:${port}/commands/${command}`, request);
    return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
  };
  return { port, server: server.server ?? expect.unreachable(), zk, send };
}

describe('the owner of the root', () => {
  test.each<[string, readonly ACL[], number, number]>([
    ['is open', OPEN_ACL_UNSAFE, 200, 200],
    ['is shared with it', [OWNER, grant(JOB)], 200, 200],
    ['is open to its address', [{ perms: Perms.all, id: { scheme: 'ip', id: LOCAL } }], 200, 200],
    ['is closed to it', [{ perms: Perms.all, id: { scheme: 'ip', id: REMOTE } }], 403, 403],
    ['is read-only, like the configuration', READ_ACL_UNSAFE, 200, 403],
    ['it can only read', [grant(JOB, Perms.read)], 200, 403],
    ['it can read, but whose ACL has a hash', [OWNER, grant(JOB, Perms.read)], 403, 403],
    ['it can read and administer', [OWNER, grant(JOB, Perms.read | Perms.admin)], 200, 403],
  ])('beside a znode that %s', async (_description, acl, snapshotStatus, restoreStatus) => {
    const { zk, send } = await startWithJob();
    await zk.create('/payout', 'batch=7', { acl: [...acl] });
    const backup = await send('snapshot', SUPER);
    expect((await send('snapshot', JOB)).status).toBe(snapshotStatus);
    const { status, body } = await send('restore', JOB, backup.body);
    expect([status, body.includes('superDigest')]).toEqual([restoreStatus, restoreStatus === 403]);
    expect((await send('restore', SUPER, backup.body)).status).toBe(200);
  });

  test('may download a hash that it can see in another ACL', async () => {
    const { zk, send } = await startWithJob();
    await zk.create('/payout', '', { acl: [OWNER, grant(JOB, Perms.read)] });
    await zk.setACL('/', [OWNER, grant(JOB)]);
    expect((await send('snapshot', JOB)).status).toBe(200);
  });

  test('does not use up the rate limit when it is refused', async () => {
    const { zk, send } = await startWithJob({ adminRateLimiterIntervalMs: 300_000 });
    await zk.create('/secret', '', { acl: [OWNER] });
    expect([(await send('snapshot', JOB)).status, (await send('snapshot', SUPER)).status]).toEqual([403, 200]);
  });

  test('cannot download a znode that is closed while its snapshot waits', async () => {
    const { zk, send, server } = await startWithJob();
    const { snapshotter } = server.database;
    const earlierSnapshot = deferred<void>();
    onTestFinished(() => earlierSnapshot.resolve());
    void snapshotter.whileIdle(() => earlierSnapshot.promise);
    const requested = vi.spyOn(snapshotter, 'takePointInTime');
    const download = send('snapshot', JOB);
    await eventually('the snapshot waits', () => requested.mock.calls.length > 0);
    await zk.create('/secret', '', { acl: [OWNER] });
    earlierSnapshot.resolve();
    expect((await download).status).toBe(403);
  });

  test('cannot replace a znode that is closed during its upload', async () => {
    const { zk, send, server, port } = await startWithJob();
    const { body } = await send('snapshot', JOB);
    const upload = http.request(`http://${LOCAL}:${port}/commands/restore`, {
      method: 'POST',
      headers: { Authorization: `digest ${JOB}` },
    });
    upload.write(body.subarray(0, 50));
    await eventually('the upload has begun', () => existsSync(`${server.config.dataDir}/version-2/unfinished.restore`));
    await zk.create('/secret', '', { acl: [OWNER] });
    const [response] = (await once(upload.end(body.subarray(50)), 'response')) as [http.IncomingMessage];
    expect(response.resume().statusCode).toBe(403);
    expect(await zk.exists('/secret')).not.toBeNull();
  });

  /** Returns a snapshot of another server, after `change` has modified its tree. */
  async function forge(change: (tree: DataTree, zk: ZooKeeper) => unknown): Promise<Buffer> {
    const { zk, send, server } = await startWithJob();
    await change(server.tree, zk);
    return (await send('snapshot', SUPER)).body;
  }

  test('cannot change the data or ACL of the configuration node with a restore', async () => {
    const forged = await forge(async (_tree, zk) => {
      await zk.setACL(CONFIG_PATH, [grant(JOB)]);
      await zk.setData(CONFIG_PATH, 'server.1=elsewhere');
    });
    const { send, server } = await startWithJob();
    expect((await send('restore', JOB, forged)).status).toBe(200);
    const config = server.tree.require(CONFIG_PATH);
    expect([String(config.data), server.tree.acl(config)]).toEqual(['', READ_ACL_UNSAFE]);
  });

  test.each<[string, Parameters<typeof forge>[0]]>([
    ['a child', (_tree, zk) => zk.create(`${CONFIG_PATH}/child`)],
    ['an ephemeral owner', (tree) => Object.assign(tree.require(CONFIG_PATH), { ephemeralOwner: 7n })],
  ])('cannot give the configuration node %s with a restore', async (_description, change) => {
    const { send } = await startWithJob();
    expect((await send('restore', JOB, await forge(change))).status).toBe(403);
  });
});

test('a download in progress outlasts any number of idle connections', async () => {
  const { zk, port } = await startWithJob();
  // More than the kernel's socket buffers hold.
  for (let i = 0; i < 16; i++) await zk.create(`/${i}`, Buffer.alloc(1_000_000));
  const request = http.get(`http://${LOCAL}:${port}/commands/snapshot`, {
    headers: { Authorization: `digest ${JOB}` },
  });
  const [download] = (await once(request, 'response')) as [http.IncomingMessage];
  const idle = Array.from({ length: 100 }, () => net.connect(port, LOCAL).resume());
  await Promise.race(idle.map((socket) => once(socket, 'close')));
  expect((await buffer(download)).length).toBe(Number(download.headers.snapshot_size));
});
