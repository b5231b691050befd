/**
 * Runs an ensemble that is secured as for Kafka on Kubernetes: a JAAS file from the environment, SASL and TLS both for
 * clients and between servers, cert-manager's stores, and a read-only zoo.cfg.
 */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { formatProperties } from '#07-standalone-startup/config/properties-writer.js';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { freePort } from '#runtime/node/free-port.node.js';
import { loadKeyStore, loadTrustStore } from '#security/tls/key-store.node.js';
import {
  CERT_MANAGER_PASSWORD,
  type CertManagerProfile,
  certManagerKeyStore,
  certManagerTrustStore,
} from '#tests/fixtures/cert-manager-stores.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { projectPath } from '#tests/harness/project-files.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { apacheDefaults } from '#tests/peers/apache-server.node.js';
import { runJava } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const dir = suiteDirectory();

const DIGEST_MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';
writeFileSync(
  join(dir, 'jaas.conf'),
  `Server {
  org.apache.kafka.common.security.plain.PlainLoginModule required
  username="admin" password="admin-secret" user_admin="admin-secret" user_kafka="kafka-secret";
};
QuorumServer { ${DIGEST_MODULE} required user_zoo="zoo-secret"; };
QuorumLearner { ${DIGEST_MODULE} required username="zoo" password="zoo-secret"; };\n`,
);
const PROPERTIES = {
  'java.security.auth.login.config': join(dir, 'jaas.conf'),
  'zookeeper.fips-mode': 'false',
  'zookeeper.sessionRequireClientSASLAuth': 'true',
  'zookeeper.superUser': 'admin',
};
const SERVER_JVMFLAGS = ['-Xmx1g', ...Object.entries(PROPERTIES).map(([key, value]) => `-D${key}=${value}`)].join(' ');
const SETTINGS = {
  ...apacheDefaults,
  ...GENEROUS_LIMITS,
  reconfigEnabled: 'true',
  serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
  'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
  sslQuorum: 'true',
  'quorum.auth.enableSasl': 'true',
  'quorum.auth.learnerRequireSasl': 'true',
  'quorum.auth.serverRequireSasl': 'true',
};
const PROFILES: readonly CertManagerProfile[] = ['LegacyRC2', 'LegacyDES', 'Modern2023', 'LegacyRC2'];
const CLIENT_TLS = {
  ...loadKeyStore(certManagerKeyStore('LegacyRC2'), CERT_MANAGER_PASSWORD)[0],
  ca: loadTrustStore(certManagerTrustStore('LegacyRC2'), CERT_MANAGER_PASSWORD),
};

test('a secured ensemble refuses anonymous writes, and keeps its data and a new membership across restarts', () =>
  runSecuredEnsemble(null));

describeWithPeers([peers.apacheServer, peers.jdk], 'a secured ensemble', () => {
  test("does the same with Apache's server as a member", async () => {
    const source = projectPath('tests/peers/PlainLoginModule.java');
    expect(await runJava(['com.sun.tools.javac.Main', '-d', dir, source])).toMatchObject({ exitCode: 0 });
    await runSecuredEnsemble(1);
    proves('TS-09');
  });
});

/** Starts servers 1 to 3, replaces a follower with 4, and restarts the members one by one and then all at once. */
async function runSecuredEnsemble(apacheId: number | null): Promise<void> {
  await using zoo = await EnsembleUnderTest.plan([1, 2, 3, 4], [], SETTINGS, [4]);
  const files = new Map<number, ZooCfg>();
  for (const id of zoo.members.keys()) files.set(id, await writeZooCfg(zoo, id));
  const start = (id: number): Promise<unknown> =>
    id === apacheId
      ? zoo.startApache(id, { properties: PROPERTIES, classPath: [dir] })
      : zoo.startZoowalk(id, { env: { SERVER_JVMFLAGS } });
  const connectTo = (id: number, username?: string) =>
    connect(`localhost:${files.get(id)?.securePort}`, {
      tls: CLIENT_TLS,
      ...(username && { sasl: { username, password: `${username}-secret` } }),
    });
  const written: string[] = [];
  const writeThrough = async (id: number): Promise<void> => {
    await zoo.waitUntilServing();
    await using anonymous = await connectTo(id);
    await expect(anonymous.create('/anonymous', '')).rejects.toMatchObject({
      code: ErrorCode.SessionClosedRequireSaslAuth,
    });
    await using kafka = await connectTo(id, 'kafka');
    const name = `topic-${written.length}`;
    await kafka.create(`/${name}`, name);
    written.push(name);
  };

  await Promise.all([1, 2, 3].map(start));
  for (const id of [1, 2, 3]) await writeThrough(id);
  await start(4);
  const leaderId = await zoo.waitUntilServing();
  // Removing the leader could leave the request without a reply.
  const removedId = leaderId === 2 ? 3 : 2;
  const memberIds = [1, 2, 3, 4].filter((id) => id !== removedId);
  const admin = await connectTo(leaderId, 'admin');
  const { data: membership } = await admin.reconfigure({ joining: [zoo.serverSpecOf(4)], leaving: [removedId] });
  await admin.close();
  expect(String(membership).match(/(?<=^server\.)\d/gm)).toEqual(memberIds.map(String));
  await zoo.stop(removedId);
  const expectIntact = async (): Promise<void> => {
    await zoo.waitUntilServing();
    for (const id of memberIds) {
      await using kafka = await connectTo(id, 'kafka');
      await kafka.sync('/');
      expect((await kafka.getChildren('/')).children.sort()).toEqual([...written, 'zookeeper']);
      expect(String((await kafka.getConfig()).data), `server ${id}`).toBe(String(membership));
    }
  };

  for (const id of memberIds) {
    await zoo.stop(id);
    await writeThrough(memberIds.find((other) => other !== id) as number);
    await start(id);
    await expectIntact();
  }
  await Promise.all(memberIds.map((id) => zoo.stop(id)));
  await Promise.all(memberIds.map(start));
  await expectIntact();
  for (const [id, { text }] of files) {
    // Apache's server replaces the file if its directory is writable.
    if (id !== apacheId) expect(readFileSync(zoo.configFileOf(id), 'utf8')).toBe(text);
  }
}

interface ZooCfg {
  readonly text: string;
  readonly securePort: number;
}

async function writeZooCfg(zoo: EnsembleUnderTest, id: number): Promise<ZooCfg> {
  const { dataDir, clientPort } = zoo.member(id);
  const profile = PROFILES[id - 1] as CertManagerProfile;
  const stores = ['ssl', 'ssl.quorum'].flatMap((prefix) => [
    [`${prefix}.keyStore.location`, certManagerKeyStore(profile)],
    [`${prefix}.keyStore.password`, CERT_MANAGER_PASSWORD],
    [`${prefix}.trustStore.location`, certManagerTrustStore(profile)],
    [`${prefix}.trustStore.password`, CERT_MANAGER_PASSWORD],
  ]);
  const securePort = await freePort();
  const ports = { clientPort: String(clientPort), secureClientPort: String(securePort) };
  const text = formatProperties({ ...zoo.configOf(id), ...Object.fromEntries(stores), ...ports, dataDir });
  writeFileSync(zoo.configFileOf(id), text);
  chmodSync(zoo.configFileOf(id), 0o444);
  return { text, securePort };
}
