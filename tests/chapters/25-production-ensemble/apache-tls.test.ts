/** Tests client TLS against Apache's server and shell, with PKCS #12 and JKS stores. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { CREATOR_ALL_ACL } from '#06-network-protocol/znode/acls.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { startServer } from '#commands/server/start-server.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { startApacheServer } from '#tests/peers/apache-server.node.js';
import { keytool } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { runZkCli } from '#tests/peers/zk-cli.node.js';
import { runProgram } from '#tests/processes/child-process.node.js';
import { runZoowalk } from '#tests/processes/zoowalk-process.node.js';

const authority = new CertificateAuthority();
const dir = suiteDirectory();
const PASSWORD = 'a-password';
const pathOf = (name: string): string => join(dir, name);

/** The `ssl.…` settings of a server. A client uses the same keys with the prefix `zookeeper.`. */
const stores = (name: string): Record<string, string> => ({
  'ssl.keyStore.location': pathOf(`${name}.p12`),
  'ssl.keyStore.password': PASSWORD,
  'ssl.trustStore.location': pathOf('trust.jks'),
  'ssl.trustStore.password': PASSWORD,
});
const asProperties = (config: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(config).map(([key, value]) => [`zookeeper.${key}`, value]));

describeWithPeers([peers.apacheServer, peers.zkCli], "TLS with Apache's server and shell", () => {
  beforeAll(async () => {
    for (const [name, subject] of [
      ['zoo1', 'CN=zoo1'],
      ['w1', 'CN=w1,EMAIL=w1@example.com,OU=Zahlungen für ÄÖ <1>,DC=example'],
    ] as const) {
      const { key, cert } = authority.issue(subject);
      writeFileSync(pathOf(`${name}.pem`), key + cert);
      const args = [
        'pkcs12',
        '-export',
        '-in',
        pathOf(`${name}.pem`),
        '-out',
        pathOf(`${name}.p12`),
        '-passout',
        `pass:${PASSWORD}`,
      ];
      expect(await runProgram('openssl', args)).toMatchObject({ exitCode: 0 });
    }
    writeFileSync(pathOf('ca.pem'), authority.cert);
    const trust = ['-importcert', '-noprompt', '-alias', 'ca', '-file', pathOf('ca.pem'), '-storetype', 'JKS'];
    await keytool(...trust, '-keystore', pathOf('trust.jks'), '-storepass', PASSWORD);
  });

  test("a client has the same identity on both servers, and our shell accepts Apache's client configuration", async () => {
    const securePort = await freePort();
    await using apache = await startApacheServer({
      config: { ...stores('zoo1'), secureClientPort: String(securePort) },
      properties: { 'zookeeper.serverCnxnFactory': 'org.apache.zookeeper.server.NettyServerCnxnFactory' },
    });
    await using ours = await startServer({ quiet: true, config: { ...stores('zoo1'), secureClientPort: 0 } });
    expect(apache.port).toBeGreaterThan(0);
    const names: unknown[] = [];
    for (const port of [securePort, ours.securePort]) {
      const keys = authority.issue('CN=w1,EMAIL=w1@example.com,OU=Zahlungen für ÄÖ <1>,DC=example');
      const client = await connect(`127.0.0.1:${port}`, { tls: { ...keys, ca: authority.cert } });
      await client.create('/payout', 'for alice', { acl: CREATOR_ALL_ACL });
      names.push((await client.getACL('/payout')).acl);
      await client.close();
    }
    expect(names[1]).toEqual(names[0]);
    proves('SC-5');

    const configuration = { 'zookeeper.client.secure': 'true', ...asProperties(stores('w1')) };
    const lines = Object.entries(configuration).map(([key, value]) => `${key}=${value}\n`);
    writeFileSync(pathOf('client.cfg'), lines.join(''));
    const args = [
      'cli',
      '-client-configuration',
      pathOf('client.cfg'),
      '-server',
      `127.0.0.1:${securePort}`,
      'get',
      '/payout',
    ];
    expect(await runZoowalk(args)).toMatchObject({
      exitCode: 0,
      stdout: 'for alice\n',
    });
  });

  test("Apache's shell connects to our secure port and to a unified port", async () => {
    await using server = await startServer({
      quiet: true,
      config: { ...stores('zoo1'), secureClientPort: 0, 'client.portUnification': true },
    });
    const properties = {
      'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
      'zookeeper.client.secure': 'true',
      ...asProperties(stores('w1')),
    };
    const first = await runZkCli({ port: server.securePort, properties }, ['create /payout for-alice auth::cdrwa']);
    expect(first.stdout + first.stderr).toContain('Created /payout');
    const second = await runZkCli({ port: server.port, properties }, ['get /payout']);
    expect(second.stdout).toContain('for-alice');
    const plain = await runZkCli({ port: server.port }, ['get /payout']);
    expect(plain.stdout + plain.stderr).toMatch(/Insufficient permission|NoAuth/);
    proves('TS-01');
  });
});
