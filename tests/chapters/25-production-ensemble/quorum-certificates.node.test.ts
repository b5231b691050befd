/** Tests quorum TLS on real server processes: only members are admitted, and `reconfig` changes who is a member. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { siteText } from '#tests/harness/chapter-text.node.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const dir = suiteDirectory();
const authority = new CertificateAuthority();
writeFileSync(join(dir, 'ca.pem'), authority.cert);

/** The store starts with last year's key, which the server must pass over. */
function keyStoreFor(host: string): string {
  const { key, cert } = authority.issue('CN=a server', { hosts: [host] });
  const old = authority.issue('CN=a server', { hosts: [host], isExpired: true });
  writeFileSync(join(dir, `${host}.pem`), old.key + old.cert + key + cert);
  return join(dir, `${host}.pem`);
}

/** Changes the configuration with which each member starts. */
function configure(zoo: EnsembleUnderTest, change: (id: number, config: Record<string, string>) => object): void {
  const configOf = zoo.configOf.bind(zoo);
  zoo.configOf = (id) => ({ ...configOf(id), ...change(id, configOf(id)) });
}

const untilLogged = (zoo: EnsembleUnderTest, pattern: RegExp): Promise<void> =>
  eventually(
    `a server logs ${pattern}`,
    () => pattern.test(zoo.logText()),
    () => zoo.logText(),
  );

test('with the recipe of the TLS page, servers form an ensemble and a client certificate cannot join it', async () => {
  const page = siteText('tls.md').source;
  const [, commands = ''] = /```sh\n([\s\S]*?)```/.exec(page) ?? [];
  const [, lines = ''] = /```ini\n([\s\S]*?)```/.exec(page) ?? [];
  expect(await runProgram('bash', ['-e'], { stdin: commands, cwd: dir })).toMatchObject({ exitCode: 0 });
  await using zoo = await EnsembleUnderTest.plan([1, 2], [99], GENEROUS_LIMITS, [99]);
  configure(zoo, (id) => {
    const own = lines.replace('zoo1', id === 99 ? 'w1' : `zoo${id}`).replaceAll(/=(?=.*\.pem)/g, `=${dir}/`);
    return Object.fromEntries(own.split('\n').flatMap((line) => (line === '' ? [] : [line.split('=')])));
  });
  await Promise.all([zoo.startZoowalk(1), zoo.startZoowalk(2)]);
  await zoo.waitUntilServing();
  await zoo.startZoowalk(99);
  await untilLogged(zoo, /rejected the TLS connection from 127.*invalid client certificate/);
  expect(await zoo.modeOf(99)).toBeNull();
});

test.skipIf(process.platform !== 'linux')('a server is admitted only while it is in the configuration', async () => {
  const settings = { ...GENEROUS_LIMITS, sslQuorum: 'true', reconfigEnabled: 'true', skipACL: 'yes' };
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], settings, [3]);
  const hostOf = (id: number): string => (id === 3 ? '127.0.0.3' : '127.0.0.1');
  const moved = (line: string): string => line.replace('127.0.0.1', hostOf(3));
  configure(zoo, (id, config) => ({
    'ssl.quorum.keyStore.location': keyStoreFor(hostOf(id)),
    'ssl.quorum.trustStore.location': join(dir, 'ca.pem'),
    ...(config['server.3'] && { 'server.3': moved(config['server.3']) }),
  }));
  await zoo.startZoowalk(1);
  await zoo.startZoowalk(2);
  await zoo.waitUntilServing();
  await zoo.startZoowalk(3);
  await untilLogged(zoo, /refusing the quorum peer .* names IP Address:127.0.0.3, not the host of any server line/);
  expect(await zoo.modeOf(3)).toBeNull();

  const client = await connect(zoo.connectStringOf(1, 2));
  await client.reconfigure({ joining: [moved(zoo.serverSpecOf(3))] });
  await zoo.waitUntilServing();
  await client.reconfigure({ leaving: [3] });
  await eventually('server 3 is disconnected', async () => (await zoo.modeOf(3)) === null);
  await client.create('/still-serving');
  await client.close();
});
