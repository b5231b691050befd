/**
 * What a configuration says of TLS: once for the connections of clients (`ssl.…`), and once more for those between servers
 * (`ssl.quorum.…`).
 *
 * @apache common.ClientX509Util, common.QuorumX509Util
 */

import { type ConfigEntries, type ParsedSettings, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import {
  fileKey,
  keyOrProperty,
  resolveSettings,
  type SettingSpec,
  type SettingsTable,
} from '#07-standalone-startup/config/setting.js';
import {
  anyText,
  commaList,
  enumOf,
  javaInteger,
  trueOrFalse,
  type ValueType,
} from '#07-standalone-startup/config/value-types.js';
import {
  CLIENT_AUTH,
  type ClientAuth,
  type StoreFile,
  TLS_PROTOCOLS,
  type TlsConfig,
  type TlsProtocol,
} from '#security/tls/tls-config.js';

/** Each as in the file; `TlsConfig` is made of them. */
interface TlsFields {
  readonly keyStorePath: string;
  readonly keyStorePassword: string;
  readonly keyStorePasswordPath: string;
  readonly trustStorePath: string;
  readonly trustStorePassword: string;
  readonly trustStorePasswordPath: string;
  readonly highestProtocol: TlsProtocol;
  readonly protocols: readonly TlsProtocol[];
  readonly cipherSuites: readonly string[];
  readonly clientAuth: ClientAuth;
  readonly verifiesServerHost: boolean;
  readonly verifiesClientHost: boolean;
  readonly isReloaded: boolean;
  readonly handshakeTimeoutMs: number;
}

const protocolList: ValueType<readonly TlsProtocol[]> = {
  allowed: 'TLSv1.2, TLSv1.3 or both, with a comma between them; older ones are not safe',
  parse(text) {
    const names = commaList.parse(text) ?? [];
    const supported = TLS_PROTOCOLS.filter((protocol) => names.includes(protocol));
    return supported.length === names.length ? supported : undefined;
  },
  fallback: TLS_PROTOCOLS.join(),
};

/** Of the connections of clients. */
export const CLIENT_TLS_SETTINGS = createTlsSettings(
  'ssl.',
  keyOrProperty(
    'client.certReload',
    trueOrFalse,
    'false',
    'Whether new files of ssl.… count as soon as they are there.',
  ),
  keyOrProperty(
    'ssl.clientHostnameVerification',
    trueOrFalse,
    'false',
    'Whether a client’s certificate must name the IP address that the client connects from.',
  ),
);

/** Of those between servers. */
export const QUORUM_TLS_SETTINGS = createTlsSettings(
  'ssl.quorum.',
  fileKey(
    'sslQuorumReloadCertFiles',
    trueOrFalse,
    'false',
    'Whether new files of ssl.quorum.… count as soon as they are there.',
  ),
  keyOrProperty(
    'ssl.quorum.clientHostnameVerification',
    trueOrFalse,
    'true',
    'Whether a peer’s certificate must name the host of a server line. Ignored if ssl.quorum.hostnameVerification is false.',
  ),
);

function createTlsSettings(
  prefix: string,
  isReloaded: SettingSpec<boolean>,
  verifiesClientHost: SettingSpec<boolean>,
): SettingsTable<TlsFields> {
  const text = (key: string, doc: string): SettingSpec<string> => keyOrProperty(`${prefix}${key}`, anyText, '', doc);
  return {
    keyStorePath: text(
      'keyStore.location',
      'The file with this server’s key and certificate: PEM, PKCS12 or JKS. Has to be set for TLS.',
    ),
    keyStorePassword: text('keyStore.password', 'The password of that file.'),
    keyStorePasswordPath: text('keyStore.passwordPath', 'A file that has the password in it, so that it is not here.'),
    trustStorePath: text(
      'trustStore.location',
      'The file with the certificates of those who sign for others: PEM, PKCS12 or JKS. Has to be set unless clientAuth is none.',
    ),
    trustStorePassword: text('trustStore.password', 'The password of that file.'),
    trustStorePasswordPath: text('trustStore.passwordPath', 'A file that has the password in it.'),
    highestProtocol: keyOrProperty(`${prefix}protocol`, enumOf(TLS_PROTOCOLS), 'TLSv1.3', 'The newest version of TLS.'),
    protocols: {
      ...keyOrProperty(
        `${prefix}enabledProtocols`,
        protocolList,
        '',
        'The versions of TLS. Default: TLSv1.2 up to protocol.',
      ),
      resolve: (value, config) =>
        value.length > 0 ? value : TLS_PROTOCOLS.slice(0, TLS_PROTOCOLS.indexOf(config.highestProtocol) + 1),
    },
    cipherSuites: keyOrProperty(
      `${prefix}ciphersuites`,
      commaList,
      '',
      'The cipher suites, by their names in the standards, with commas between them. Default: those that are safe.',
    ),
    clientAuth: {
      ...keyOrProperty(
        `${prefix}clientAuth`,
        enumOf(CLIENT_AUTH),
        'need',
        'Whether who connects must show a certificate (need), may (want), or is not asked (none).',
      ),
      fallback: null,
    },
    verifiesServerHost: keyOrProperty(
      `${prefix}hostnameVerification`,
      trueOrFalse,
      'true',
      'Whether the certificate of a server must name the host that was connected to.',
    ),
    verifiesClientHost,
    isReloaded,
    handshakeTimeoutMs: keyOrProperty(
      `${prefix}handshakeDetectionTimeoutMillis`,
      javaInteger(1),
      '5000',
      'Milliseconds after which somebody is disconnected who has not got through with TLS.',
    ),
  };
}

export function allTlsSettings(): readonly SettingSpec<unknown>[] {
  return [...Object.values(CLIENT_TLS_SETTINGS), ...Object.values(QUORUM_TLS_SETTINGS)];
}

/** What the entries say of TLS. Files are looked at by who uses it. */
export function readTlsConfig(
  table: SettingsTable<TlsFields>,
  entries: ConfigEntries,
  absolutePath: (path: string) => string,
): { readonly tls: TlsConfig; readonly parsed: ParsedSettings<TlsFields> } {
  const parsed = readSettings(table, entries);
  const fields = resolveSettings(table, parsed.values);
  const { protocols, cipherSuites, clientAuth, verifiesServerHost, verifiesClientHost } = fields;
  const pathOf = (path: string): string => (path === '' ? '' : absolutePath(path));
  const store = (path: string, password: string, passwordPath: string): StoreFile => ({
    path: pathOf(path),
    password,
    passwordPath: pathOf(passwordPath),
  });
  const tls = {
    keyStore: store(fields.keyStorePath, fields.keyStorePassword, fields.keyStorePasswordPath),
    trustStore: store(fields.trustStorePath, fields.trustStorePassword, fields.trustStorePasswordPath),
    protocols,
    cipherSuites,
    clientAuth,
    verifiesServerHost,
    verifiesClientHost,
    isReloaded: fields.isReloaded,
    handshakeTimeoutMs: fields.handshakeTimeoutMs,
  };
  return { tls, parsed };
}

/** @throws {ConfigError} nobody could connect by TLS, which `label` asks for */
export function requireKeyStores(
  table: SettingsTable<TlsFields>,
  { keyStore, trustStore, clientAuth }: TlsConfig,
  label: string,
): void {
  if (keyStore.path === '') {
    throw new ConfigError(
      `${label} is set, but ${table.keyStorePath.key} is not: it has to name a file with the server's key and certificate`,
    );
  }
  if (trustStore.path === '' && clientAuth !== 'none') {
    throw new ConfigError(
      `${label} is set, but ${table.trustStorePath.key} is not: it has to name a file with the certificates that others are ` +
        `known by; or set ${table.clientAuth.key}=none to ask nobody who he is`,
    );
  }
}
