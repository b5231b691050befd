/** Tests that a setting that protects is refused if it cannot be enforced, and accepted if it is harmless. */
import { Buffer } from 'node:buffer';
import { expect, test } from 'vitest';
import { readJvmProperties, SERVER_FLAG_VARIABLES } from '#07-standalone-startup/config/jvm-flags.js';
import { type Configuration, readConfiguration } from '#08-cluster-startup/config/configuration.js';
import { Simulation } from '#simulator/world/simulation.js';

const stores = (prefix: string): string => `${prefix}keyStore.location=/k\n${prefix}trustStore.location=/t\n`;
const TLS = `secureClientPort=2281\n${stores('ssl.')}`;
const MEMBER = 'initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n';
const QUORUM_TLS = `${MEMBER}sslQuorum=true\n${stores('ssl.quorum.')}`;
const METRICS = 'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n';
const AUDIT = 'audit.enable=true\n';

function read(lines: string, flags = ''): Configuration {
  const { disk } = new Simulation({ seed: 1 }).machine('server').world;
  disk.makeDirectories('/data');
  const myId = disk.open('/data/myid', 'create');
  myId.writeNow(Buffer.from('1'), 0);
  myId.close();
  const file = { name: '/zoo.cfg', text: `dataDir=/data\nclientPort=2181\n${lines}` };
  const jvmProperties = readJvmProperties({ JVMFLAGS: flags }, SERVER_FLAG_VARIABLES);
  return readConfiguration({ file, jvmProperties }, { disk, absolutePath: String });
}

test.each([
  ['ssl.authProvider=custom', TLS],
  ['ssl.context.supplier.class=com.example.Supplier', TLS],
  ['ssl.quorum.context.supplier.class=com.example.Supplier', QUORUM_TLS],
  ['authProvider.x509=com.example.Provider', TLS],
  ['metricsProvider.httpsPort=7443', METRICS],
  ['audit.impl.class=com.example.Logger', AUDIT],
  ['ssl.enabledProtocols=TLS1.3', TLS],
  ['ssl.quorum.enabledProtocols=TLS1.3', QUORUM_TLS],
])('%s is refused if the feature is in use, and is otherwise a warning', (line, feature) => {
  const [key] = line.split('=');
  expect(() => read(`${line}\n${feature}`)).toThrow(`/zoo.cfg, line 3: ${key} is `);
  expect(() => read(feature, `-Dzookeeper.${line}`)).toThrow(`JVMFLAGS: -Dzookeeper.${key} is `);
  expect(read(`${line}\n${MEMBER}`).warnings).toEqual([expect.stringContaining(`line 3: ${key} `)]);
});

test.each([
  ['zookeeper.ssl.crl', TLS],
  ['zookeeper.ssl.ocsp', TLS],
  ['zookeeper.ssl.quorum.crl', QUORUM_TLS],
  ['zookeeper.ssl.quorum.ocsp', QUORUM_TLS],
  ['com.sun.net.ssl.checkRevocation', TLS],
  ['com.sun.security.enableCRLDP', QUORUM_TLS],
])('the JVM flag %s is refused only with TLS', (name, feature) => {
  expect(() => read(feature, `-D${name}=true`)).toThrow('does not support certificate revocation checks');
  expect(() => read(MEMBER, `-D${name}=true`)).not.toThrow();
  expect(read(feature, `-D${name}=false`).warnings).toEqual([]);
});

test.each([
  'ssl.authProvider=x509',
  'ssl.context.supplier.class=',
  'authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider',
  'metricsProvider.httpsPort=-1',
  'audit.impl.class=org.apache.zookeeper.audit.Slf4jAuditLogger',
  'ssl.allowReverseDnsLookup=false',
])('%s is accepted without a warning', (line) => {
  expect(read(`${TLS}${METRICS}${AUDIT}${line}`).warnings).toEqual([]);
});

test('zoo.cfg can turn off what a JVM flag requests', () => {
  expect(() => read(`${TLS}ssl.crl=false`, '-Dzookeeper.ssl.crl=true')).not.toThrow();
});

test.each([
  ['sessionRequireClientSaslAuth=true', '', 'sessionRequireClientSASLAuth'],
  ['requireClientAuthScheme=sasl', '', 'sessionRequireClientSASLAuth'],
  ['', '-DsessionRequireClientSASLAuth=true', 'sessionRequireClientSASLAuth'],
  ['zookeeper.enforce.auth.enabled=true', '', 'enforce.auth.enabled'],
  ['clientPortAdress=127.0.0.1', '', 'clientPortAddress'],
  ['', '-Dzookeeper.clientPortAddress=127.0.0.1', 'clientPortAddress'],
  ['admin.enableserver=false', '', 'admin.enableServer'],
  [`${MEMBER}ssl.quorum=true`, '', 'sslQuorum'],
  [`${MEMBER}quorum.auth.serverRequiresSasl=true`, '', 'quorum.auth.serverRequireSasl'],
])('a protection that is misspelled or misplaced is refused: %j %s', (lines, flags, key) => {
  expect(() => read(lines, flags)).toThrow(`has no effect, so it protects nothing; set ${key} in zoo.cfg`);
});

test.each(['admin.enableserver=true', 'admin.enableserver=false\nadmin.enableServer=false', 'sslquorum=false'])(
  'a mistake that loses no protection is accepted: %j',
  (lines) => {
    expect(() => read(lines)).not.toThrow();
  },
);

test.each([
  'sessionRequireClientSASLAuth',
  'enforce.auth.enabled',
  'audit.enable',
  'admin.forceHttps',
  'admin.needClientAuth',
  'ssl.hostnameVerification',
  'ssl.clientHostnameVerification',
  'ssl.quorum.hostnameVerification',
  'ssl.quorum.clientHostnameVerification',
  'ssl.crl',
])('an invalid value does not turn off %s', (key) => {
  expect(() => read(`${key}=true # on\n${TLS}`)).toThrow(`/zoo.cfg, line 3: ${key} is `);
  expect(() => read(TLS, `-Dzookeeper.${key}=yes`)).toThrow(`JVMFLAGS: -Dzookeeper.${key} is `);
});

test.each([
  ['TLSv1.1,TLSv1.2', ['TLSv1.2']],
  ['TLSv1.1', ['TLSv1.2', 'TLSv1.3']],
])('enabledProtocols=%s starts with a warning and %j', (value, protocols) => {
  expect(read(`${TLS}ssl.enabledProtocols=${value}`)).toMatchObject({
    clientTls: { protocols },
    warnings: [expect.stringContaining(`; using ${protocols.join()}`)],
  });
});
