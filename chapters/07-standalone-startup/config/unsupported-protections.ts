/**
 * The settings that request a protection that this server cannot provide. Ignoring one would leave the server less
 * protected than its operator believes, so it prevents startup. A setting for a feature that is turned off is harmless.
 */
import type { AuthProviderConfig } from '#07-standalone-startup/config/auth-provider-config.js';
import type { ConfigEntries } from '#07-standalone-startup/config/config-entries.js';
import { type ConfigEntry, ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';

export interface ProtectionContext {
  readonly config: ServerConfig;
  readonly providers: Pick<AuthProviderConfig, 'unsupported'>;
  readonly isMember: boolean;
  readonly hasQuorumTls: boolean;
}

interface Protection {
  /** Also matches the system property `zookeeper.<key>`. */
  readonly key: string;
  /** Whether the server uses the feature that the setting would protect. */
  readonly isInUse: boolean;
  /** The values that request the protection. */
  readonly requests: RegExp;
  /** Completes "is set, but …". */
  readonly reason: string;
}

const NOT_FALSE = /^(?!false$)./i;
const NO_REVOCATION =
  'this server does not support certificate revocation checks; remove the key to run without that feature';
const NO_JAVA = 'this server cannot load Java classes';
const NO_X509_PROVIDER = `${NO_JAVA}; remove the key to admit every certificate that ssl.trustStore.location trusts, and restrict access with x509 ACLs`;

/**
 * @returns the entries that request only what the server does anyway, and so need no warning
 * @throws {ConfigError} if an entry requests a protection that is not supported
 */
export function rejectUnsupportedProtections(entries: ConfigEntries, context: ProtectionContext): ConfigEntry[] {
  const { config, providers, hasQuorumTls } = context;
  const satisfied: ConfigEntry[] = [];
  for (const { key, isInUse, requests, reason } of protectionsOf(entries, context)) {
    const entry = findEntry(entries, key);
    if (entry === undefined) continue;
    if (isInUse && requests.test(entry.value)) throw refusal(entry, reason);
    if (requests !== NOT_FALSE && !requests.test(entry.value)) satisfied.push(entry);
  }
  // On a TLS port, Apache's server consults the provider of the x509 scheme for every connection.
  const x509 = providers.unsupported.find(({ key, value }) => /x509/i.test(`${key} ${value}`));
  if (x509 && hasClientTls(config)) throw refusal(x509, NO_X509_PROVIDER);
  for (const name of JAVA_REVOCATION_PROPERTIES) {
    const entry = entries.options.get(name) ?? entries.jvmFlags.get(name);
    if (entry && NOT_FALSE.test(entry.value) && (hasClientTls(config) || hasQuorumTls))
      throw refusal(entry, NO_REVOCATION);
  }
  return satisfied;
}

/** The system properties that turn on revocation checks in Java itself. */
export const JAVA_REVOCATION_PROPERTIES = ['com.sun.net.ssl.checkRevocation', 'com.sun.security.enableCRLDP'];

function protectionsOf(entries: ConfigEntries, { config, isMember, hasQuorumTls }: ProtectionContext): Protection[] {
  return [
    ...tlsProtections(entries, 'ssl.', true, hasClientTls(config)),
    ...tlsProtections(entries, 'ssl.quorum.', isMember, hasQuorumTls),
    { key: 'ssl.authProvider', isInUse: hasClientTls(config), requests: /^(?!x509$)./, reason: NO_X509_PROVIDER },
    {
      key: 'metricsProvider.httpsPort',
      isInUse: config.metricsProviderClass.endsWith('PrometheusMetricsProvider'),
      requests: /^(?!-1$)./,
      reason:
        'this server exports metrics only over plain HTTP; remove the key, set metricsProvider.httpHost=127.0.0.1 and put a TLS proxy in front',
    },
    {
      key: 'audit.impl.class',
      isInUse: config.auditEnabled,
      requests: /^(?!org\.apache\.zookeeper\.audit\.(Slf4j|Log4j)AuditLogger$)./,
      reason: `${NO_JAVA}; remove the key, and collect the lines that start with AUDIT from the server's log`,
    },
  ];
}

/** @param isRelevant whether the keys apply to this kind of server */
function tlsProtections(entries: ConfigEntries, prefix: string, isRelevant: boolean, hasTls: boolean): Protection[] {
  const revocation = (key: string): Protection => {
    // JVMFLAGS is shared with the shell, so a flag there does not show that this server is meant to use TLS.
    const isJvmFlag = findEntry(entries, key) === entries.jvmFlags.get(`zookeeper.${key}`);
    return { key, isInUse: isJvmFlag ? hasTls : isRelevant, requests: NOT_FALSE, reason: NO_REVOCATION };
  };
  return [
    revocation(`${prefix}crl`),
    revocation(`${prefix}ocsp`),
    {
      key: `${prefix}context.supplier.class`,
      isInUse: hasTls,
      requests: /./,
      reason: `${NO_JAVA}; remove the key, and set ${prefix}keyStore.location and ${prefix}trustStore.location`,
    },
  ];
}

const hasClientTls = (config: ServerConfig): boolean =>
  config.secureClientPort !== NO_PORT || config.clientPortUnification;

/** The entry with the highest precedence. */
const findEntry = ({ all }: ConfigEntries, key: string): ConfigEntry | undefined =>
  all.get(key) ?? all.get(`zookeeper.${key}`);

const refusal = ({ label }: ConfigEntry, reason: string): ConfigError =>
  new ConfigError(`${label} is set, but ${reason}`);
