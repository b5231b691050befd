/** Tests a server and a shell whose security settings come from the environment, as with Apache's scripts. */
import { expect, test } from 'vitest';
import { testDirectory, writeFileIn } from '#tests/harness/temp-directories.node.js';
import { runZoowalk, startZoowalkProcess } from '#tests/processes/zoowalk-process.node.js';

const MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
const JAAS = '-Djava.security.auth.login.config';

test('a JAAS file and required SASL in the JVM flags keep anonymous clients out', async () => {
  const dir = testDirectory();
  const serverFile = writeFileIn(dir, 'server.conf', `Server { ${MODULE} required user_kafka="\${kafka.password}"; };`);
  writeFileIn(dir, 'client.conf', `Client { ${MODULE} required username="kafka" password="secret"; };`);
  await using server = await startZoowalkProcess({
    config: { 'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider' },
    env: {
      // The path may have a space, and only Java's own variables allow quotes.
      JAVA_TOOL_OPTIONS: `${JAAS}="${serverFile}"`,
      SERVER_JVMFLAGS: '-Xmx1g -Dkafka.password=secret',
      JVMFLAGS: '-Dzookeeper.sessionRequireClientSASLAuth=true',
    },
  });
  const create = (env: Record<string, string>) =>
    runZoowalk(['cli', '-server', `127.0.0.1:${server.port}`, 'create', '/a'], { env, cwd: dir });

  // A server's JAAS file has no Client section, so this shell connects without SASL.
  const anonymous = await create({ JVMFLAGS: `${JAAS}=server.conf -Dkafka.password=secret` });
  expect(anonymous).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/SessionClosedRequireSasl|SASL/i) });
  expect(await create({ CLIENT_JVMFLAGS: `${JAAS}=client.conf` })).toMatchObject({ exitCode: 0 });
});
