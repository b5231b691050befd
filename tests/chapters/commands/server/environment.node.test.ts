/** Tests a server and a shell whose security settings come from the environment, as with Apache's scripts. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '#tests/harness/temp-directories.node.js';
import { runZoowalk, startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';

test('a JAAS file and required SASL in the JVM flags keep anonymous clients out', async () => {
  const dir = testDirectory();
  const jaasFlag = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return `-Djava.security.auth.login.config=${join(dir, name)}`;
  };
  const serverFlag = jaasFlag('server.conf', `Server { ${MODULE} required user_kafka="\${kafka.password}"; };`);
  const clientFlag = jaasFlag('client.conf', `Client { ${MODULE} required username="kafka" password="secret"; };`);
  await using server = await startZoowalkProcess({
    config: { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' },
    env: {
      SERVER_JVMFLAGS: `-Xmx1g ${serverFlag} -Dkafka.password=secret`,
      JVMFLAGS: '-Dzookeeper.sessionRequireClientSASLAuth=true',
    },
  });
  const create = (env: Record<string, string>) =>
    runZoowalk(['cli', '-server', `127.0.0.1:${server.port}`, 'create', '/a'], { env });

  // A server's JAAS file has no Client section, so this shell connects without SASL.
  const anonymous = await create({ JVMFLAGS: `${serverFlag} -Dkafka.password=secret` });
  expect(anonymous).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/SessionClosedRequireSasl|SASL/i) });
  expect(await create({ CLIENT_JVMFLAGS: clientFlag })).toMatchObject({ exitCode: 0 });
});
