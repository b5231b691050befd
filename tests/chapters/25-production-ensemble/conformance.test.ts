/** Conformance tests of hostname verification between servers. The test connects to server 1's election port as server 2. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serverId } from '#14-leader-election/servers/server-id.js';
import { encodeInitialMessage } from '#15-fast-leader-election/connections/initial-message.js';
import { ConnectionClosedError, connectRaw } from '#tests/clients/raw-connection.node.js';
import { CertificateAuthority } from '#tests/fixtures/certificates.node.js';
import { describeServers } from '#tests/harness/describe-servers.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { EnsembleUnderTest } from '#tests/processes/ensemble-under-test.node.js';

const ADDRESS = '127.0.0.1';
const REVERSE_NAME = 'localhost';
const OTHER_NAME = 'other.example';

const dir = suiteDirectory();
const authority = new CertificateAuthority();
const { key, cert } = authority.issue('CN=server 1');
writeFileSync(join(dir, 'server.pem'), key + cert);
writeFileSync(join(dir, 'ca.pem'), authority.cert);
// Replaces the JVM's resolver, so that the reverse name does not depend on the machine.
writeFileSync(join(dir, 'hosts'), `${ADDRESS} ${REVERSE_NAME}\n`);

describeServers("the host in a quorum peer's certificate", (server) => {
  test.runIf(server.has('3.9.5')).each<[Record<string, string>, string[], string[]]>([
    [{}, [ADDRESS, REVERSE_NAME, OTHER_NAME], ['TS-07', 'DV-15']],
    [{ 'fips-mode': 'false' }, [ADDRESS, REVERSE_NAME], ['TS-05']],
    [{ 'fips-mode': 'false', 'ssl.quorum.allowReverseDnsLookup': 'false' }, [ADDRESS], ['TS-05']],
  ])('with %j, Apache accepts %j, and Zoowalk only that of the server line', async (settings, byApache, facts) => {
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
      sslQuorum: 'true',
      'ssl.quorum.keyStore.location': join(dir, 'server.pem'),
      'ssl.quorum.trustStore.location': join(dir, 'ca.pem'),
      ...settings,
    });
    const properties = { 'jdk.net.hosts.file': join(dir, 'hosts') };
    await (server.name === 'apache' ? zoo.startApache(1, { properties }) : zoo.startZoowalk(1));
    await eventually('the election port is open', () => receivesVote(zoo, ADDRESS).catch(() => false));

    const accepted: string[] = [];
    for (const host of [ADDRESS, REVERSE_NAME, OTHER_NAME]) if (await receivesVote(zoo, host)) accepted.push(host);
    expect(accepted).toEqual(server.name === 'apache' ? byApache : [ADDRESS]);
    proves(...facts);
  });
});

async function receivesVote(zoo: EnsembleUnderTest, certifiedHost: string): Promise<boolean> {
  const identity = authority.issue('CN=server 2', { hosts: [certifiedHost] });
  using connection = await connectRaw(zoo.member(1).electionPort, ADDRESS, { ...identity, ca: authority.cert });
  connection.sendBytes(
    encodeInitialMessage(serverId(2n), [{ host: ADDRESS, port: zoo.member(2).electionPort }], false),
  );
  try {
    await connection.receive();
    return true;
  } catch (error) {
    if (error instanceof ConnectionClosedError) return false;
    throw error;
  }
}
