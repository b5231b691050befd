/** Tests the system properties that come from the environment, and their precedence. */
import { expect, test } from 'vitest';
import { type Environment, readJvmProperties, SERVER_FLAG_VARIABLES } from '#07-standalone-startup/config/jvm-flags.js';
import { readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { Simulation } from '#simulator/world/simulation.js';
import { proves } from '#tests/harness/proves.js';

function read(environment: Environment, lines = '', properties: Record<string, string> = {}) {
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  const file = { name: '/zoo.cfg', text: `dataDir=/data\nclientPort=2181\n${lines}` };
  const jvmProperties = readJvmProperties(environment, SERVER_FLAG_VARIABLES);
  return readConfiguration({ file, properties, jvmProperties }, { disk, absolutePath: String });
}

test('each source overrides the ones before it', () => {
  const environment: Record<string, string> = {};
  const order = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', 'KAFKA_OPTS', 'SERVER_JVMFLAGS', 'JVMFLAGS', '_JAVA_OPTIONS'];
  for (const [i, name] of order.entries()) {
    environment[name] = `-Xmx1g -Dzookeeper.snapCount=5\n\t-Dzookeeper.snapCount=${10 + i} `;
    expect(read(environment).server.snapCount).toBe(10 + i);
  }
  expect(read(environment, '', { 'zookeeper.snapCount': '20' }).server.snapCount).toBe(20);
  expect(read(environment, 'snapCount=30').server.snapCount).toBe(30);
  expect(read({ CLIENT_JVMFLAGS: '-Dzookeeper.snapCount=5' }).server.snapCount).toBe(100_000);
  proves('CF-81');
});

test('quotes group words only in the variables that the JVM reads itself', () => {
  const environment = { JAVA_TOOL_OPTIONS: `-Da="x y" '-Db=x=y'`, JVMFLAGS: `-Dc="x y" -Dd` };
  const values = [...readJvmProperties(environment, SERVER_FLAG_VARIABLES)].map(([name, { value }]) => [name, value]);
  expect(Object.fromEntries(values)).toEqual({ a: 'x y', b: 'x=y', c: '"x', d: '' });
});

test('flags for Java are ignored silently, and zoo.cfg keys with a warning', () => {
  const { server, warnings } = read({
    JVMFLAGS: '-Dcom.sun.management.jmxremote -Dserver.1=x -DdataDir=/other -DskipACL=yes -Djute.maxbuffer=4096',
  });
  expect(server).toMatchObject({ dataDir: '/data', skipAcl: false, juteMaxBufferBytes: 4096 });
  expect(warnings).toEqual([
    'JVMFLAGS: -DdataDir has no effect: set it in zoo.cfg',
    'JVMFLAGS: -DskipACL has no effect: write -Dzookeeper.skipACL',
  ]);
});

test("a flag that restricts Java's own TLS causes a warning", () => {
  const { warnings } = read({ JVMFLAGS: '-Djdk.tls.server.protocols=TLSv1.3' });
  expect(warnings).toEqual([expect.stringContaining('-Djdk.tls.server.protocols has no effect')]);
});

test('an error names the variable', () => {
  expect(() => read({ KAFKA_OPTS: '-Djava.security.auth.login.config=/none' })).toThrow(
    'KAFKA_OPTS: -Djava.security.auth.login.config is "/none", but the file does not exist',
  );
});
