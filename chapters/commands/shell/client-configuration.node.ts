/**
 * Reads the shell's TLS and SASL settings and `jute.maxbuffer` from `-Dkey=value` options and from the Java properties
 * file given with `-client-configuration`, and from the JVM flags in the environment that `zkCli.sh` uses.
 *
 * @apache client.ZKClientConfig
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { decodeConfigFile, parseConfigFile } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import type { Environment, JvmProperty } from '#07-standalone-startup/config/jvm-flags.js';
import { JAVA_REVOCATION_PROPERTIES } from '#07-standalone-startup/config/unsupported-protections.js';
import { javaInteger } from '#07-standalone-startup/config/value-types.js';
import type { NodeConnectOptions } from '#10-client-cnxn/api/connect.node.js';
import { loadJvmProperties } from '#commands/jvm-environment.node.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import type { Credentials } from '#security/sasl/digest-md5.js';
import { credentialsOf, JaasError, jaasFilePath, parseJaasFile } from '#security/sasl/jaas-file.js';
import { type StoreFile, TLS_PROTOCOLS } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';

const MAX_BUFFER_KEY = 'jute.maxbuffer';
const JAAS_FILE_KEY = 'java.security.auth.login.config';

type Warn = (message: string) => void;
type PropertyMap = ReadonlyMap<string, string>;

/**
 * @param path the properties file, or null if there is none
 * @param overrides take precedence over the file, which takes precedence over the environment
 * @returns options for `connect`
 * @throws {Error} if the file, or a file that it refers to, cannot be read, or if a value is invalid
 */
export function readClientConfiguration(
  path: string | null,
  overrides: PropertyMap,
  environment: Environment = {},
  warn: Warn = () => {},
): Required<Pick<NodeConnectOptions, 'tls'>> & Pick<NodeConnectOptions, 'sasl' | 'maxFrameBytes'> {
  const file = path === null ? new Map<string, string>() : readProperties(path);
  const from = (source: string, properties: PropertyMap): [string, JvmProperty][] =>
    [...properties].map(([key, value]) => [key, { value, source }]);
  const explicit = new Map([...from(`${path}`, file), ...from('the command line', overrides)]);
  const overridden = [...explicit.keys()];
  const inherited = loadJvmProperties({ environment, program: 'client', configFile: null, overridden }, { warn });
  const properties = new Map([...inherited, ...explicit]);
  const values = new Map([...properties].map(([key, { value }]) => [key, value]));
  const maxFrameBytes = readMaxBuffer(properties.get(MAX_BUFFER_KEY));
  const sasl = readCredentials(values, explicit.has(JAAS_FILE_KEY) || values.has('zookeeper.sasl.clientconfig'));
  return { tls: readTls(values, warn), ...(sasl && { sasl }), ...(maxFrameBytes !== null && { maxFrameBytes }) };
}

function readMaxBuffer(property: JvmProperty | undefined): number | null {
  if (property === undefined) return null;
  const { value, source } = property;
  const type = javaInteger(1);
  const bytes = type.parse(value.trim());
  if (bytes !== undefined) return bytes;
  throw new CommandLineError(`${MAX_BUFFER_KEY} from ${source} is "${value}", but must be ${type.allowed}.`);
}

/**
 * @param isSectionRequired false if the file may be a server's, because JVMFLAGS applies to servers too
 * @returns null if SASL is not configured or is disabled
 */
function readCredentials(values: PropertyMap, isSectionRequired: boolean): Credentials | null {
  const path = jaasFilePath(values.get(JAAS_FILE_KEY) ?? '');
  if (path === '' || values.get('zookeeper.sasl.client')?.toLowerCase() === 'false') return null;
  const section = values.get('zookeeper.sasl.clientconfig') ?? 'Client';
  try {
    const contexts = parseJaasFile(readFileSync(path, 'utf8'), path, (name) => values.get(name));
    const modules = contexts.get(section);
    if (modules === undefined && !isSectionRequired) return null;
    if (modules === undefined) throw new JaasError(`${path} has no ${section} section with the client's credentials`);
    if (isTrue(values.get('zookeeper.fips-mode'))) {
      throw new JaasError(
        `zookeeper.fips-mode is true, which disables the DIGEST-MD5 login in ${path}; set it to false`,
      );
    }
    return credentialsOf(modules);
  } catch (error) {
    if (error instanceof JaasError) throw new CommandLineError(error.message);
    const origin = 'the JAAS file in the JVM flags; -Dzookeeper.sasl.client=false skips it';
    throw unreadableFileError(isSectionRequired ? path : `${path} (${origin})`, error);
  }
}

function readTls(values: PropertyMap, warn: Warn): ConnectionOptions | false {
  const getString = (key: string): string => values.get(`zookeeper.${key}`) ?? '';
  const getBoolean = (key: string, defaultValue: boolean): boolean => {
    const text = getString(key).trim();
    if (!/^(true|false|)$/i.test(text))
      throw new CommandLineError(`zookeeper.${key} is "${text}", but must be true or false.`);
    return text === '' ? defaultValue : isTrue(text);
  };
  if (!getBoolean('client.secure', false)) return false;
  rejectUnsupportedProtections(values);
  const getPath = (key: string): string => (getString(key) === '' ? '' : resolve(getString(key)));
  const store = (name: string): StoreFile => ({
    path: getPath(`ssl.${name}.location`),
    password: getString(`ssl.${name}.password`),
    passwordPath: getPath(`ssl.${name}.passwordPath`),
  });
  const getList = (key: string): string[] =>
    getString(key)
      .split(/[\s,]+/)
      .filter((item) => item !== '');
  const enabledProtocols = getList('ssl.enabledProtocols');
  const requestedProtocols = enabledProtocols.length > 0 ? enabledProtocols : getList('ssl.protocol');
  const protocols = TLS_PROTOCOLS.filter(
    (protocol) => requestedProtocols.length === 0 || requestedProtocols.includes(protocol),
  );
  const { forClient } = new TlsKeys(
    {
      keyStore: store('keyStore'),
      trustStore: getPath('ssl.trustStore.location') === '' ? javaTrustStore(values) : store('trustStore'),
      protocols,
      cipherSuites: getList('ssl.ciphersuites'),
      isReloaded: false,
    },
    { info() {}, warn, error: warn },
  );
  const verifyHostname = getBoolean('ssl.hostnameVerification', true);
  return { ...forClient, ...(!verifyHostname && { checkServerIdentity: () => undefined }) };
}

/** Java's default trust store. Without it, the shell would trust all the public CAs that Node.js knows. */
function javaTrustStore(values: PropertyMap): StoreFile {
  const path = values.get('javax.net.ssl.trustStore') ?? '';
  return {
    path: path && resolve(path),
    password: values.get('javax.net.ssl.trustStorePassword') ?? '',
    passwordPath: '',
  };
}

/** @throws {CommandLineError} if a property requests a check of the server that the shell cannot make */
function rejectUnsupportedProtections(values: PropertyMap): void {
  const revocation = ['zookeeper.ssl.crl', 'zookeeper.ssl.ocsp', ...JAVA_REVOCATION_PROPERTIES].find((key) =>
    isTrue(values.get(key)),
  );
  if (revocation !== undefined) {
    throw new CommandLineError(
      `${revocation} is true, but the shell does not support certificate revocation checks; pass -D${revocation}=false to connect without them.`,
    );
  }
  const supplier = 'zookeeper.ssl.context.supplier.class';
  if (values.get(supplier)) {
    throw new CommandLineError(
      `${supplier} is set, but the shell cannot load Java classes; remove it, and set zookeeper.ssl.keyStore.location and zookeeper.ssl.trustStore.location.`,
    );
  }
}

const isTrue = (text = ''): boolean => text.trim().toLowerCase() === 'true';

function readProperties(path: string): PropertyMap {
  try {
    const entries = parseConfigFile({ name: path, text: decodeConfigFile(readFileSync(path)) });
    return new Map([...entries].map(([key, { value }]) => [key, value]));
  } catch (error) {
    if (error instanceof ConfigError) throw new CommandLineError(error.message);
    throw unreadableFileError(`-client-configuration ${path}`, error);
  }
}

function unreadableFileError(description: string, error: unknown): CommandLineError {
  const { code } = error as NodeJS.ErrnoException;
  return new CommandLineError(`Cannot read ${description}${code ? ` (${code})` : ''}.`);
}
