/** Tests the admin server that a zoo.cfg without admin keys starts. */
import { expect, onTestFinished, test } from 'vitest';
import { generateDigest } from '#03-acl/auth-providers.js';
import { Perms } from '#06-network-protocol/znode/acls.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import { StandaloneServer } from '#07-standalone-startup/standalone-server.js';
import { defaultAddress } from '#26-monitoring/admin/admin-address.js';
import { startAdminServer } from '#26-monitoring/admin/admin-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { RealLog } from '#runtime/node/real-log.node.js';
import { realWorld } from '#runtime/node/real-world.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { openSession } from '#tests/clients/raw-session.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

const LOCAL = '127.0.0.1';
const REMOTE = '192.0.2.7';

const configWith = (settings: Partial<ServerConfig>): ServerConfig =>
  withDefaults({ dataDir: '/data', clientPort: 0, clientPortAddress: LOCAL, ...settings });

async function start(
  port: number,
  settings: Partial<ServerConfig> = {},
): Promise<{ clientPort: number; lines: string[] }> {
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
  return { clientPort, lines };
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
  const { clientPort } = await start(port, { fourLetterWordsWhitelist: ['wchc'] });
  expect(await refusedCommands(port, LOCAL)).toEqual(['snapshot', 'restore']);
  expect(await refusedCommands(port, REMOTE)).toEqual(['dump', 'stat_reset', 'snapshot', 'restore']);

  using session = await openSession(clientPort);
  const acl = [{ perms: Perms.all, id: { scheme: 'digest', id: generateDigest('root:secret') } }];
  await session.ok('setACL', { path: '/', acl, version: -1 });
  expect(await refusedCommands(port, REMOTE)).toEqual(['dump', 'stat_reset']);
});

test('a requested admin server is unrestricted, and a default one only warns if its port is taken', async () => {
  const port = await freePort();
  await start(port, { adminServerPort: port, adminServerAddress: LOCAL });
  expect(await refusedCommands(port, REMOTE)).toEqual([]);
  expect((await start(port)).lines.join('')).toMatch(/WARN +admin server not started/);
});

test('it listens on the clients’ interface, unless it is disabled or the ensemble needs the port', async () => {
  expect(defaultAddress(configWith({}), {}, 8080)).toEqual({ host: LOCAL, port: 8080 });
  expect(defaultAddress(configWith({ adminServerAddress: '::1' }), {}, 8080)?.host).toBe('::1');
  expect(defaultAddress(configWith({ adminEnableServer: false }), {}, 8080)).toBeNull();
  await using zoo = await EnsembleUnderTest.plan([1]);
  const peer = { membership: { committed: zoo.verifier } };
  expect(defaultAddress(configWith({}), peer, zoo.member(1).quorumPort)).toBeNull();
});
