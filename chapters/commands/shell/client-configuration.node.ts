/**
 * Reads the shell's TLS and SASL settings from the same sources as `zkCli.sh`: `-Dkey=value` options and the Java
 * properties file given with `-client-configuration`.
 *
 * @apache client.ZKClientConfig
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import type { ConnectionOptions } from 'node:tls';
import { Properties } from 'properties-file/parser';
import type { NodeConnectOptions } from '#10-client-cnxn/connect.node.js';
import { CommandLineError } from '#commands/shell/command-line.js';
import type { Credentials } from '#security/sasl/digest-md5.js';
import { credentialsOf, JaasError, parseJaasFile } from '#security/sasl/jaas-file.js';
import { KeyStoreError } from '#security/tls/key-store-contents.js';
import { type StoreFile, TLS_PROTOCOLS } from '#security/tls/tls-config.js';
import { TlsKeys } from '#security/tls/tls-keys.node.js';

const SILENT_LOG = { info() {}, warn() {}, error() {} };

type PropertyMap = ReadonlyMap<string, string>;

/**
 * @param path the properties file, or null if there is none
 * @param overrides take precedence over the file
 * @returns options for `connect`
 * @throws {CommandLineError} if the file, or a file that it refers to, cannot be read
 */
export function readClientConfiguration(
  path: string | null,
  overrides: PropertyMap,
): Required<Pick<NodeConnectOptions, 'tls'>> & Pick<NodeConnectOptions, 'sasl'> {
  const values = new Map([...(path === null ? [] : readProperties(path)), ...overrides]);
  const sasl = readCredentials(values);
  return { tls: readTls(values), ...(sasl && { sasl }) };
}

/** @returns null if SASL is not configured or is disabled */
function readCredentials(values: PropertyMap): Credentials | null {
  const path = values.get('java.security.auth.login.config') ?? '';
  if (path === '' || values.get('zookeeper.sasl.client')?.toLowerCase() === 'false') return null;
  const section = values.get('zookeeper.sasl.clientconfig') ?? 'Client';
  try {
    const contexts = parseJaasFile(readFileSync(path, 'utf8'), path, (name) => values.get(name));
    const modules = contexts.get(section);
    if (modules === undefined) throw new JaasError(`${path} has no ${section} section with the client's credentials`);
    return credentialsOf(modules);
  } catch (error) {
    if (error instanceof JaasError) throw new CommandLineError(error.message);
    throw unreadableFileError(path, error);
  }
}

function readTls(values: PropertyMap): ConnectionOptions | false {
  const getString = (key: string): string => values.get(`zookeeper.${key}`) ?? '';
  if (getString('client.secure').toLowerCase() !== 'true') return false;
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
  const requestedProtocols = [...getList('ssl.protocol'), ...getList('ssl.enabledProtocols')];
  const protocols = TLS_PROTOCOLS.filter(
    (protocol) => requestedProtocols.length === 0 || requestedProtocols.includes(protocol),
  );
  try {
    const { current } = new TlsKeys(
      {
        keyStore: store('keyStore'),
        trustStore: store('trustStore'),
        protocols,
        cipherSuites: getList('ssl.ciphersuites'),
        isReloaded: false,
      },
      SILENT_LOG,
    );
    const verifyHostname = (getString('ssl.hostnameVerification') || 'true').toLowerCase() === 'true';
    return { ...current, ...(!verifyHostname && { checkServerIdentity: () => undefined }) };
  } catch (error) {
    if (error instanceof KeyStoreError) throw new CommandLineError(error.message);
    throw error;
  }
}

function readProperties(path: string): PropertyMap {
  try {
    const lines = new Properties(readFileSync(path, 'latin1')).getProperties();
    return new Map(lines.map(({ key, value }) => [key.trim(), value.trim()]));
  } catch (error) {
    throw unreadableFileError(`-client-configuration ${path}`, error);
  }
}

function unreadableFileError(description: string, error: unknown): CommandLineError {
  const { code } = error as NodeJS.ErrnoException;
  return new CommandLineError(`Cannot read ${description}${code ? ` (${code})` : ''}.`);
}
