/** Tests the SASL configuration: the users that it defines, and its errors and warnings. */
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
  throw new Error('expected a ConfigError, but the configuration was accepted');
}

test('reads users from the Server section, or from the configured section', () => {
  expect(usersOf(PROVIDER)).toEqual({ super: 's', w1: 'TOPSECRET' });
  expect(usersOf(PROVIDER, { 'zookeeper.sasl.serverconfig': 'Other' })).toEqual({ w2: 'x' });
  expect(usersOf(`${PROVIDER}sasl.serverconfig=Other\n`)).toEqual({ w2: 'x' });
  expect(usersOf(PROVIDER, { 'zookeeper.SASLAuthenticationProvider.superPassword': 'new' })).toMatchObject({
    super: 'new',
  });
  expect(read(PROVIDER).server.saslUsers).toBeNull();
});

test.each(['jaas.conf', '=/etc/jaas.conf', 'file:/etc/jaas.conf', 'file:///etc/jaas.conf'])(
  "accepts Java's syntax for the JAAS file location: %s",
  (name) => expect(usersOf(PROVIDER, { [LOGIN]: name })).toHaveProperty('w1'),
);

test('collects superusers from superUser and superUser.N', () => {
  const { saslSuperUsers } = read(`${PROVIDER}superUser=a\nsuperUser.1=b\n`, {
    ...WITH_FILE,
    'zookeeper.superUser.2': 'c',
    'zookeeper.superUser.1': 'gives way to zoo.cfg',
  }).server;
  expect([...saslSuperUsers].sort()).toEqual(['a', 'b', 'c']);
});

describe('the server fails to start', () => {
  test.each([
    [
      'if the JAAS file is missing',
      PROVIDER,
      { [LOGIN]: '/none' },
      `-D${LOGIN} is "/none", but the file does not exist`,
    ],
    [
      'if SASL is required but there are no users',
      `${PROVIDER}sessionRequireClientSASLAuth=true\n`,
      { [LOGIN]: '' },
      `no client can authenticate with SASL: -D${LOGIN} is not set to a JAAS file`,
    ],
    [
      'if the configured section is missing',
      PROVIDER,
      { 'zookeeper.sasl.serverconfig': 'Srever' },
      'no client can authenticate with SASL: /etc/jaas.conf has no section "Srever" with user_NAME="password"',
    ],
  ])('%s', (_, lines, properties, message) => expect(errorOf(lines, properties)).toBe(message));

  test('if the JAAS file is malformed or uses Kerberos', () => {
    expect(errorOf(PROVIDER, {}, `Server { ${MODULE} required user_w1="TOPSECRET" };`)).toMatch(
      /^\/etc\/jaas\.conf, line 1: expected /,
    );
    const kerberos = 'Server { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true; };';
    expect(errorOf(PROVIDER, {}, kerberos)).toMatch(/Kerberos \(GSSAPI\) is not supported\. Use .* or TLS/);
  });
});

describe('the server warns', () => {
  test.each([
    ['if no client can authenticate', PROVIDER, {}, 'no client can authenticate with SASL: '],
    ['that FIPS mode does not stop DIGEST-MD5 logins', `${PROVIDER}fips-mode=true\n`, WITH_FILE, 'despite fips-mode'],
    [
      'if ACLs cannot refer to SASL users',
      '',
      WITH_FILE,
      'ACLs cannot refer to the users in /etc/jaas.conf; set authPro',
    ],
    [
      'about requireClientAuthScheme, and suggests the key that works',
      `${PROVIDER}requireClientAuthScheme=sasl\nsessionRequireClientSASLAuth=false\n`,
      WITH_FILE,
      'zoo.cfg, line 4: requireClientAuthScheme has no effect: set sessionRequireClientSASLAuth=true to reject clients',
    ],
    [
      'if the JAAS file is set in zoo.cfg instead of as a property',
      `${PROVIDER}${LOGIN}=/etc/jaas.conf\n`,
      WITH_FILE,
      `zoo.cfg, line 4: ${LOGIN} has no effect`,
    ],
  ])('%s', (_, lines, properties, warning) => {
    const { warnings } = read(lines, properties);
    expect(warnings).toHaveLength(1);
    expect(warnings[0]).toContain(warning);
  });

  test('about nothing if the configuration is valid', () => {
    expect(read(PROVIDER, WITH_FILE).warnings).toEqual([]);
    expect(
      read(PROVIDER, { ...WITH_FILE, 'zookeeper.superUser.1': 'w1', 'zookeeper.superUser': 'w2' }).warnings,
    ).toEqual([]);
    const withPasswordProperty = { ...WITH_FILE, 'w1.password': 'x' };
    expect(read(PROVIDER, withPasswordProperty, FILE.replace('TOPSECRET', `\${w1.password}`)).warnings).toEqual([]);
  });
});
