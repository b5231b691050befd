/** Tests the JVM flags in java.env and zookeeper-env.sh. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type Environment, SERVER_FLAG_VARIABLES } from '#07-standalone-startup/config/jvm-flags.js';
import { loadJvmProperties, loadServerJvmProperties } from '#commands/jvm-environment.node.js';
import { createTempDirectory, removeTempDirectory } from '#runtime/node/temp-directory.node.js';
import { sendFourLetterWord } from '#testing/clients/four-letter-word.node.js';
import { startZoowalkProcess } from '#testing/processes/zoowalk-process.node.js';

function configDirWith(files: Record<string, string>): string {
  const dir = createTempDirectory();
  onTestFinished(() => removeTempDirectory(dir));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text);
  return dir;
}

function load(configDir: string | null, environment: Environment = {}, overridden: string[] = []) {
  const warnings: string[] = [];
  const options = { environment, variables: SERVER_FLAG_VARIABLES, configDir, overridden };
  const properties = loadJvmProperties(options, { warn: (message) => warnings.push(message) });
  return { values: Object.fromEntries([...properties].map(([name, { value }]) => [name, value])), warnings };
}

test('java.env follows zookeeper-env.sh, and ZOOCFGDIR overrides the directory of zoo.cfg', () => {
  const dir = configDirWith({
    'zookeeper-env.sh': 'SERVER_JVMFLAGS="-Da=1 -Db=1"\nCLIENT_JVMFLAGS=-Dzookeeper.ssl.crl=$(x)',
    'java.env': 'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Db=$ZOOCFGDIR -Djava.rmi.server.hostname=$(hostname)"',
  });
  const expected = { values: { a: '1', b: dir, c: '3' }, warnings: [] };
  expect(load(dir, { JVMFLAGS: '-Dc=3' })).toEqual(expected);
  expect(load(configDirWith({}), { JVMFLAGS: '-Dc=3', ZOOCFGDIR: dir })).toEqual(expected);
});

test('a value that needs a shell is refused if it protects, unless it is also set elsewhere', () => {
  const name = 'zookeeper.sessionRequireClientSASLAuth';
  const dir = configDirWith({ 'java.env': `if x; then JVMFLAGS="-Dzookeeper.snapCount=5 -D${name}=true"; fi` });
  expect(() => load(dir)).toThrow(
    `JVMFLAGS in ${join(dir, 'java.env')}: -D${name} depends on a command or a condition`,
  );
  expect(load(dir, {}, [name])).toEqual({
    values: {},
    warnings: [expect.stringContaining('-Dzookeeper.snapCount depends')],
  });
  expect(load(dir, { SERVER_JVMFLAGS: `-D${name}=true` }).values).toEqual({ [name]: 'true' });
});

test.each(['auditlog.file', 'sasl.client.username'])('%s protects nothing, so it may need a shell', (name) => {
  const dir = configDirWith({ 'java.env': `JVMFLAGS="-Dzookeeper.${name}=$(whoami)"` });
  expect(load(dir).warnings).toEqual([expect.stringContaining(`${name} depends`)]);
});

test("a server reads Kafka's EXTRA_ARGS, and JAVA_OPTS only in Debian's layout", () => {
  const names = (files: Record<string, string>): string[] => {
    const environment = { JAVA_OPTS: '-Dinherited=1', EXTRA_ARGS: '-name zookeeper -Dextra=1' };
    const configFile = join(configDirWith(files), 'zoo.cfg');
    return [...loadServerJvmProperties({ environment, configFile, overridden: [] }, { warn() {} }).keys()].sort();
  };
  expect(names({})).toEqual(['extra']);
  expect(names({ environment: 'JAVA_OPTS="-Dassigned=1"' })).toEqual(['assigned', 'extra', 'inherited']);
});

test('flags that come from a command cause a warning', () => {
  const dir = configDirWith({ 'java.env': 'JVMFLAGS="-Da=1 $(cat flags)"' });
  expect(load(dir)).toEqual({ values: { a: '1' }, warnings: [expect.stringContaining('takes flags from a command')] });
});

test('a server reads the java.env next to its zoo.cfg', async () => {
  const dir = configDirWith({ 'java.env': 'SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.ssl.crl=true"' });
  await using server = await startZoowalkProcess({ configFile: join(dir, 'zoo.cfg') });
  expect(server.logText()).toContain(`SERVER_JVMFLAGS in ${join(dir, 'java.env')}: -Dzookeeper.ssl.crl has no effect`);
  expect(await sendFourLetterWord(server.port, 'ruok')).toBe('imok');
});
