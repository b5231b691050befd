/** Tests which addresses a server listens on, from the kernel's table of sockets. */
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { startEnsemble } from '#commands/server/start-ensemble.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { hasIpv6, isLinux } from '#tests/harness/platform.node.js';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

const HOSTS: Readonly<Record<string, string>> = {
  '0100007F': '127.0.0.1',
  '00000000000000000000000001000000': '::1',
  '00000000': '*',
  '00000000000000000000000000000000': '*',
};
const LISTEN = '0A';
const LOOPBACK = hasIpv6 ? ['127.0.0.1', '::1'] : ['127.0.0.1'];

/** The addresses on which the machine listens at a port. */
function hostsAt(port: number | string): string[] {
  const tables = readdirSync('/proc/net').filter((name) => /^tcp6?$/.test(name));
  const rows = tables.flatMap((name) => readFileSync(`/proc/net/${name}`, 'utf8').split('\n'));
  return rows.flatMap((row) => {
    const [, host = '', hexPort = '', , , state] = row.trim().split(/:? +|:/);
    return state === LISTEN && Number.parseInt(hexPort, 16) === Number(port) ? [HOSTS[host] ?? host] : [];
  });
}

/** Enables the TLS, admin and metrics ports, and reserves the port after each. */
async function optionalPorts(): Promise<{ ports: number[]; config: Record<string, string> }> {
  const keyStore = join(testDirectory(), 'server.pem');
  const { key, cert } = new CertificateAuthority().issue('CN=zoo1');
  writeFileSync(keyStore, key + cert);
  const ports = [await freePort([1]), await freePort([1]), await freePort([1])];
  const config = {
    secureClientPort: String(ports[0]),
    'ssl.keyStore.location': keyStore,
    'ssl.clientAuth': 'none',
    'admin.serverPort': String(ports[1]),
    'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpPort': String(ports[2]),
  };
  return { ports, config };
}

describe.runIf(isLinux)('without a zoo.cfg', () => {
  test('startServer listens on loopback, and serves HTTP on each of its addresses', async () => {
    const { ports, config } = await optionalPorts();
    await using server = await startServer({ port: await freePort(), config, quiet: true });
    for (const port of [server.port, ...ports]) expect(hostsAt(port)).toEqual(LOOPBACK);
    const response = await fetch(`http://${hasIpv6 ? '[::1]' : '127.0.0.1'}:${ports[1]}/ready`);
    expect(await response.text()).toBe('standalone\n');
    await server.stop();
    expect([server.port, ...ports].flatMap(hostsAt)).toEqual([]);
  });

  test('startEnsemble listens on loopback or on the given address, and hides its folders', async () => {
    const { ports, config } = await optionalPorts();
    await using zoo = await startEnsemble(2, { config });
    const clientPorts = zoo.members.map(({ connectString }) => connectString.split(':')[1] ?? '');
    for (const port of [...clientPorts, ...ports, ...ports.map((first) => first + 1)])
      expect(hostsAt(port)).toEqual(LOOPBACK);
    expect(statSync(join(zoo.dataDir, '1', 'data')).mode & 0o077).toBe(0);
    await using other = await startEnsemble(2, { config: { clientPortAddress: '127.0.0.2' } });
    expect(other.connectString).toMatch(/^127\.0\.0\.2:/);
  });

  test.each([
    ['-DclientPort=PORT', LOOPBACK],
    ['-DclientPort=PORT -Dserver.1=127.0.0.1:1:2;PORT', LOOPBACK],
    ['-DclientPort=PORT -DclientPortAddress=127.0.0.1', ['127.0.0.1']],
    ['-DclientPort=PORT -DclientPortAddress=0.0.0.0', ['*']],
  ])('zoowalk server %s listens on %j', async (options, hosts) => {
    const port = await freePort();
    const args = [...programArguments(), 'server', ...options.replaceAll('PORT', String(port)).split(' ')];
    const child = spawnManaged(process.execPath, args, { cwd: testDirectory(), stdio: ['ignore', 'pipe', 'inherit'] });
    await once(child.stdout ?? expect.unreachable(), 'data');
    const found = hostsAt(port);
    child.kill();
    await once(child, 'close');
    expect(found).toEqual(hosts);
  });
});
