/** Tests quorum TLS between Apache and Zoowalk servers in one ensemble. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { loadKeyStore } from '#security/tls/key-store.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { keytool } from '#tests/peers/java.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const dir = suiteDirectory();
const PASSWORD = 'password';

describeWithPeers([peers.apacheServer], "TLS between Apache's servers and ours", () => {
  test("writes replicate with the self-signed certificates of Apache's keytool guide, all with one subject", async () => {
    const keyStoreOf = (id: number): string => join(dir, `keystore${id}.jks`);
    const trustStore = join(dir, 'truststore.jks');
    for (const id of [1, 2, 3]) {
      const common = ['-alias', `host${id}`, '-storepass', PASSWORD, '-noprompt'];
      await keytool('-genkeypair', '-keyalg', 'RSA', '-dname', 'cn=127.0.0.1', '-keystore', keyStoreOf(id), ...common);
      writeFileSync(join(dir, 'host.cer'), loadKeyStore(keyStoreOf(id), PASSWORD)[0].cert);
      await keytool('-importcert', '-file', join(dir, 'host.cer'), '-keystore', trustStore, ...common);
    }
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
      ...GENEROUS_LIMITS,
      sslQuorum: 'true',
      'ssl.quorum.keyStore.password': PASSWORD,
      'ssl.quorum.trustStore.location': trustStore,
      'ssl.quorum.trustStore.password': PASSWORD,
    });
    zoo.settingsFor = (id) => ({ 'ssl.quorum.keyStore.location': keyStoreOf(id) });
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
