/**
 * The TLS settings for client connections (`ssl.*`) and for connections between servers (`ssl.quorum.*`).
 *
 * @apache common.ClientX509Util, common.QuorumX509Util
 */

import { type ConfigEntries, type ParsedSettings, readSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError, invalidValueError, quoteValue } from '#07-standalone-startup/config/config-entry.js';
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
  securitySwitch,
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

/** The values as configured, from which `TlsConfig` is built. */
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
  allowed: 'TLSv1.2, TLSv1.3 or both, separated by a comma; older versions are insecure',
  parse(text) {
    const names = commaList.parse(text) ?? [];
    const supported = TLS_PROTOCOLS.filter((protocol) => names.includes(protocol));
    // Falling back to the default here would enable a version that the list excludes.
    return supported.length > 0 || names.length === 0 ? supported : undefined;
  },
  fallback: TLS_PROTOCOLS.join(),
};

/** For client connections. */
export const CLIENT_TLS_SETTINGS = createTlsSettings(
  'ssl.',
  keyOrProperty(
    'client.certReload',
    trueOrFalse,
    'false',
    'Whether to reload the ssl.* key store and trust store when the files change.',
  ),
  keyOrProperty(
    'ssl.clientHostnameVerification',
    securitySwitch,
    'false',
    'Whether a client certificate must match the IP address that the client connects from.',
  ),
);

/** For connections between servers. */
export const QUORUM_TLS_SETTINGS = createTlsSettings(
  'ssl.quorum.',
  fileKey(
    'sslQuorumReloadCertFiles',
    trueOrFalse,
    'false',
    'Whether to reload the ssl.quorum.* key store and trust store when the files change.',
  ),
  keyOrProperty(
    'ssl.quorum.clientHostnameVerification',
    securitySwitch,
    'true',
    'Whether a peer certificate must match the host in a server line. Ignored if ssl.quorum.hostnameVerification is false.',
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
      "File with this server's private key and certificate: PEM, PKCS12 or JKS. Required for TLS.",
    ),
    keyStorePassword: text('keyStore.password', 'Password of the key store.'),
    keyStorePasswordPath: text(
      'keyStore.passwordPath',
      'File that contains the key store password, to keep it out of zoo.cfg.',
    ),
    trustStorePath: text(
      'trustStore.location',
      'File with the trusted CA certificates: PEM, PKCS12 or JKS. Required unless clientAuth is none.',
    ),
    trustStorePassword: text('trustStore.password', 'Password of the trust store.'),
    trustStorePasswordPath: text('trustStore.passwordPath', 'File that contains the trust store password.'),
    highestProtocol: keyOrProperty(
      `${prefix}protocol`,
      enumOf(TLS_PROTOCOLS),
      'TLSv1.3',
      prefix === 'ssl.'
        ? 'The only TLS version to use, unless enabledProtocols is set. If neither is set, both versions are enabled.'
        : 'Highest TLS version to use, unless enabledProtocols is set.',
    ),
    protocols: {
      ...keyOrProperty(`${prefix}enabledProtocols`, protocolList, '', 'Enabled TLS versions. Overrides protocol.'),
      resolve: (value, config) =>
        value.length > 0 ? value : TLS_PROTOCOLS.slice(0, TLS_PROTOCOLS.indexOf(config.highestProtocol) + 1),
    },
    cipherSuites: keyOrProperty(
      `${prefix}ciphersuites`,
      commaList,
      '',
      'Comma-separated cipher suites, by their standard names. Default: a secure selection.',
    ),
    clientAuth: {
      ...keyOrProperty(
        `${prefix}clientAuth`,
        enumOf(CLIENT_AUTH),
        'need',
        'Whether a client certificate is required (need), optional (want) or not requested (none).',
      ),
      fallback: null,
    },
    verifiesServerHost: keyOrProperty(
      `${prefix}hostnameVerification`,
      securitySwitch,
      'true',
      'Whether a server certificate must match the host name used to connect.',
    ),
    verifiesClientHost,
    isReloaded,
    handshakeTimeoutMs: keyOrProperty(
      `${prefix}handshakeDetectionTimeoutMillis`,
      javaInteger(1),
      '5000',
      'Timeout in milliseconds for completing the TLS handshake.',
    ),
  };
}

export function allTlsSettings(): readonly SettingSpec<unknown>[] {
  return [...Object.values(CLIENT_TLS_SETTINGS), ...Object.values(QUORUM_TLS_SETTINGS)];
}

/** Reads the TLS settings without opening the files that they name. */
export function readTlsConfig(
  table: SettingsTable<TlsFields>,
  entries: ConfigEntries,
  absolutePath: (path: string) => string,
): { readonly tls: TlsConfig; readonly parsed: ParsedSettings<TlsFields> } {
  const parsed = readSettings(table, entries);
  const fields = resolveSettings(table, parsed.values);
  const { cipherSuites, clientAuth, verifiesServerHost, verifiesClientHost } = fields;
  // On the client port, Apache enables only the version that ssl.protocol names.
  const protocol = table.highestProtocol.type.parse(parsed.entries.get('highestProtocol')?.value ?? '');
  const isExact = table === CLIENT_TLS_SETTINGS && protocol !== undefined && !parsed.values.protocols?.length;
  const protocols = isExact ? [protocol] : fields.protocols;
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
  return { tls, parsed: { ...parsed, warnings: [...parsed.warnings, ...skippedProtocolWarnings(parsed)] } };
}

function skippedProtocolWarnings({ entries }: ParsedSettings<TlsFields>): string[] {
  const entry = entries.get('protocols');
  const supported = entry && protocolList.parse(entry.value);
  if (!entry || !supported || supported.length === new Set(commaList.parse(entry.value)).size) return [];
  return [
    `${entry.label} is ${quoteValue(entry.value)}, but should be ${protocolList.allowed}; using ${supported.join()}`,
  ];
}

/**
 * A list of obsolete versions falls back to newer ones. A misspelled list may be meant to exclude one of those.
 * @throws {ConfigError} if enabledProtocols names no known version
 */
export function requireKnownProtocols({ entries }: ParsedSettings<TlsFields>): void {
  const entry = entries.get('protocols');
  if (entry === undefined || protocolList.parse(entry.value) !== undefined) return;
  const isObsolete = commaList.parse(entry.value)?.every((name) => /^(SSLv\w+|TLSv1(\.[01])?)$/.test(name));
  if (!isObsolete) throw invalidValueError(entry, protocolList.allowed);
}

/** @throws {ConfigError} if the setting `label` enables TLS but a required key store or trust store is not set */
export function requireKeyStores(
  table: SettingsTable<TlsFields>,
  { keyStore, trustStore, clientAuth }: TlsConfig,
  label: string,
): void {
  if (keyStore.path === '') {
    throw new ConfigError(
      `${label} is set, but ${table.keyStorePath.key} is not: set it to a file with the server's key and certificate`,
    );
  }
  if (trustStore.path === '' && clientAuth !== 'none') {
    throw new ConfigError(
      `${label} is set, but ${table.trustStorePath.key} is not: set it to a file with the trusted CA certificates, ` +
        `or set ${table.clientAuth.key}=none to disable client certificates`,
    );
  }
}
