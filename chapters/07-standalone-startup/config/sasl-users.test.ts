/** What a configuration says of SASL: who may log in, and what stops the start or is worth a warning. */
import { Buffer } from 'node:buffer';
import { describe, expect, test } from 'vitest';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { type Configuration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { Simulation } from '#simulator/world/simulation.js';

const PROVIDER = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n';
const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule';
const FILE = `Server { ${MODULE} required user_super="s" user_w1="TOPSECRET"; };\nOther { ${MODULE} required user_w2="x"; };\n`;
const LOGIN = 'java.security.auth.login.config';

function read(lines: string, properties: Readonly<Record<string, string>> = {}, jaas = FILE): Configuration {
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  disk.makeDirectories('/etc');
  const file = disk.open('/etc/jaas.conf', 'create');
  file.writeNow(Buffer.from(jaas), 0);
  file.close();
  return readConfiguration(
    { file: { name: 'zoo.cfg', text: `dataDir=/data\nclientPort=2181\n${lines}` }, properties },
    { disk, absolutePath: (path) => (path.startsWith('/') ? path : `/etc/${path}`) },
  );
}
const WITH_FILE = { [LOGIN]: '/etc/jaas.conf' };
const usersOf = (lines: string, properties = {}) =>
  Object.fromEntries(read(lines, { ...WITH_FILE, ...properties }).server.saslUsers ?? []);

function errorOf(lines: string, properties = {}, jaas = FILE): string {
  try {
    read(lines, { ...WITH_FILE, ...properties }, jaas);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    expect(error.message).not.toContain('TOPSECRET');
    return error.message;
  }
  throw new Error('it was accepted');
}

test('the users are those of the section Server, or of another one that is named', () => {
  expect(usersOf(PROVIDER)).toEqual({ super: 's', w1: 'TOPSECRET' });
  expect(usersOf(PROVIDER, { 'zookeeper.sasl.serverconfig': 'Other' })).toEqual({ w2: 'x' });
  expect(usersOf(`${PROVIDER}sasl.serverconfig=Other\n`)).toEqual({ w2: 'x' });
  expect(usersOf(PROVIDER, { 'zookeeper.SASLAuthenticationProvider.superPassword': 'new' })).toMatchObject({
    super: 'new',
  });
  expect(read(PROVIDER).server.saslUsers).toBeNull();
});

test.each(['jaas.conf', '=/etc/jaas.conf', 'file:/etc/jaas.conf', 'file:///etc/jaas.conf'])(
  'the file can be named as for Java: %s',
  (name) => expect(usersOf(PROVIDER, { [LOGIN]: name })).toHaveProperty('w1'),
);

test('superUser names one, and superUser.1 and the like more of them', () => {
  const { saslSuperUsers } = read(`${PROVIDER}superUser=a\nsuperUser.1=b\n`, {
    ...WITH_FILE,
    'zookeeper.superUser.2': 'c',
    'zookeeper.superUser.1': 'gives way to zoo.cfg',
  }).server;
  expect([...saslSuperUsers].sort()).toEqual(['a', 'b', 'c']);
});

describe('the server does not start', () => {
  test.each([
    ['without the file', PROVIDER, { [LOGIN]: '/none' }, `-D${LOGIN} is "/none", but there is no such file`],
    [
      'without users when everybody has to be one',
      `${PROVIDER}sessionRequireClientSASLAuth=true\n`,
      { [LOGIN]: '' },
      `nobody can log in by SASL: -D${LOGIN} names no file with users`,
    ],
    [
      'without the section that is named',
      PROVIDER,
      { 'zookeeper.sasl.serverconfig': 'Srever' },
      'nobody can log in by SASL: /etc/jaas.conf has no section "Srever" with user_NAME="password"',
    ],
    [
      'in FIPS mode, which has no DIGEST-MD5',
      `${PROVIDER}fips-mode=true\n`,
      {},
      'fips-mode is true, and then nobody can log in by DIGEST-MD5, as /etc/jaas.conf has it; set it to false',
    ],
  ])('%s', (_, lines, properties, message) => expect(errorOf(lines, properties)).toBe(message));

  test('with a file that can not be read, or that wants Kerberos', () => {
    expect(errorOf(PROVIDER, {}, `Server { ${MODULE} required user_w1="TOPSECRET" };`)).toMatch(
      /^\/etc\/jaas\.conf, line 1: something else stands where there must be/,
    );
    const kerberos = 'Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };';
    expect(errorOf(PROVIDER, {}, kerberos)).toMatch(/Kerberos \(GSSAPI\) is not spoken here\. Use .* or TLS/);
  });
});

describe('a warning says', () => {
  test.each([
    ['that nobody can log in', PROVIDER, {}, 'nobody can log in by SASL: '],
    [
      'that no list can name who has',
      '',
      WITH_FILE,
      'no access list can name the users of /etc/jaas.conf; set authPro',
    ],
    [
      'what people mean with a key that does nothing',
      `${PROVIDER}requireClientAuthScheme=sasl\n`,
      WITH_FILE,
      'zoo.cfg, line 4: requireClientAuthScheme has no effect: sessionRequireClientSASLAuth=true is what refuses clients',
    ],
    [
      'that the file is not named in zoo.cfg',
      `${PROVIDER}${LOGIN}=/etc/jaas.conf\n`,
      WITH_FILE,
      `zoo.cfg, line 4: ${LOGIN} has no effect`,
    ],
  ])('%s', (_, lines, properties, warning) => {
    const { warnings } = read(lines, properties);
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain(warning);
  });

  test('nothing when all is as it should be', () => {
    expect(read(PROVIDER, WITH_FILE).warnings).toEqual([]);
    expect(
      read(PROVIDER, { ...WITH_FILE, 'zookeeper.superUser.1': 'w1', 'zookeeper.superUser': 'w2' }).warnings,
    ).toEqual([]);
    const stands = { ...WITH_FILE, 'w1.password': 'x' };
    expect(read(PROVIDER, stands, FILE.replace('TOPSECRET', `\${w1.password}`)).warnings).toEqual([]);
  });
});
