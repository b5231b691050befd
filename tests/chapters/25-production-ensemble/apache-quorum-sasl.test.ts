/** Tests SASL authentication between Apache and Zoowalk servers in one ensemble. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect } from '#10-client-cnxn/api/connect.node.js';
import { describeWithPeers } from '#tests/harness/describe-servers.js';
import { proves } from '#tests/harness/proves.js';
import { suiteDirectory } from '#tests/harness/temp-directories.node.js';
import { peers } from '#tests/peers/peers.node.js';
import { EnsembleUnderTest, GENEROUS_LIMITS } from '#tests/processes/ensemble-under-test.node.js';

const dir = suiteDirectory();
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';

describeWithPeers([peers.apacheServer], "SASL between Apache's servers and ours", () => {
  test('either implementation can lead, and writes replicate to all servers', async () => {
    const properties = { 'java.security.auth.login.config': join(dir, 'jaas.conf'), 'zookeeper.fips-mode': 'false' };
    writeFileSync(
      join(dir, 'jaas.conf'),
      `QuorumServer { ${MODULE} required user_zoo="secret"; };
QuorumLearner { ${MODULE} required username="zoo" password="secret"; };\n`,
    );
    await using zoo = await EnsembleUnderTest.plan([1, 2, 3], [], {
      ...GENEROUS_LIMITS,
      ...properties,
      'quorum.auth.enableSasl': 'true',
      'quorum.auth.learnerRequireSasl': 'true',
      'quorum.auth.serverRequireSasl': 'true',
    });
    const write = async (path: string): Promise<void> => {
      const client = await connect(zoo.connectString);
      await client.create(path, 'for alice');
      await client.close();
    };
    const childrenAt = async (id: number): Promise<string[]> => {
      const client = await connect(`127.0.0.1:${zoo.member(id).clientPort}`);
      await client.sync('/');
      const { children } = await client.getChildren('/');
      await client.close();
      return children.sort();
    };
    await Promise.all([zoo.startApache(2, { properties }), zoo.startZoowalk(3)]);
    expect(await zoo.waitUntilServing(), 'Zoowalk leads because it has the higher ID').toBe(3);
    await zoo.startZoowalk(1);
    await zoo.waitUntilServing();
    await write('/payout');
    // Once both have all transactions, the higher ID wins the next election.
    for (const id of [1, 2]) expect(await childrenAt(id)).toEqual(['payout', 'zookeeper']);
    await zoo.kill(3);
    expect(await zoo.waitUntilServing(), 'Apache leads').toBe(2);
    await write('/payout-2');
    for (const id of [1, 2]) expect(await childrenAt(id)).toEqual(['payout', 'payout-2', 'zookeeper']);
    proves('QS-1', 'QS-3', 'CF-35');
  });
});
