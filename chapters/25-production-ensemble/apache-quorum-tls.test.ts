/** Tests quorum TLS between Apache and Zoowalk servers in one ensemble. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/connect.node.js';
import { CertificateAuthority } from '#testing/fixtures/certificates.node.js';
import { describeWithPeers } from '#testing/harness/describe-servers.js';
import { proves } from '#testing/harness/proves.js';
import { peers } from '#testing/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#testing/processes/ensemble-under-test.node.js';

const dir = mkdtempSync(join(tmpdir(), 'zoowalk-quorum-tls-'));
afterAll(() => rmSync(dir, { recursive: true }));

describeWithPeers([peers.apacheServer], "TLS between Apache's servers and ours", () => {
  test('with self-signed certificates that share a subject, writes replicate to all servers', async () => {
    const credentials = [1, 2, 3].map(() => new CertificateAuthority().issue('CN=a server', { isSelfSigned: true }));
    for (const [index, { key, cert }] of credentials.entries())
      writeFileSync(join(dir, `${index + 1}.pem`), key + cert);
    writeFileSync(join(dir, 'trusted.pem'), credentials.map(({ cert }) => cert).join(''));
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
      ...GENEROUS_LIMITS,
      sslQuorum: 'true',
      'ssl.quorum.trustStore.location': join(dir, 'trusted.pem'),
    });
    zoo.settingsFor = (id) => ({ 'ssl.quorum.keyStore.location': join(dir, `${id}.pem`) });
    await Promise.all([zoo.startApache(1), zoo.startZoowalk(2), zoo.startZoowalk(3)]);
    await zoo.waitUntilServing();
    const write = async (path: string): Promise<void> => {
      const client = await connect(zoo.connectString);
      await client.create(path, 'for alice');
      await client.close();
    };
    await write('/payout');
    // With one Zoowalk server down, the quorum needs both Apache and Zoowalk.
    await zoo.kill(3);
    await zoo.waitUntilServing();
    await write('/payout-2');
    for (const id of [1, 2]) {
      const client = await connect(`127.0.0.1:${zoo.member(id).clientPort}`);
      await client.sync('/');
      expect((await client.getChildren('/')).children.sort()).toEqual(['payout', 'payout-2', 'zookeeper']);
      await client.close();
    }
    proves('TS-04', 'TS-08');
    proves('QC-16');
  });
});
