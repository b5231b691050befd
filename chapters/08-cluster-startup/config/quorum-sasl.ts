/**
 * Reads the settings for SASL authentication between servers from zoo.cfg and the JAAS file.
 *
 * @apache server.quorum.auth.QuorumAuth
 */

import type { ParsedSettings } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { type JaasFile, NO_JAAS_FILE, rethrowAsConfigError } from '#07-standalone-startup/config/sasl-users.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { type PeerConfig, quorumHandshakeTimeoutMs } from '#08-cluster-startup/config/peer-config.js';
import type { QuorumSasl } from '#08-cluster-startup/network/sasl-network.js';
import { credentialsOf, type LoginModule, usersOf } from '#security/sasl/jaas-file.js';

/** In each row, the first setting requires the second. */
const PREREQUISITES = [
  ['quorumServerRequiresSasl', 'quorumSaslEnabled', 'quorum.auth.enableSasl'],
  ['quorumLearnerRequiresSasl', 'quorumSaslEnabled', 'quorum.auth.enableSasl'],
  ['quorumServerRequiresSasl', 'quorumLearnerRequiresSasl', 'quorum.auth.learnerRequireSasl'],
] as const;

/**
 * @returns null if SASL between servers is disabled
 * @throws {ConfigError} if it is enabled but misconfigured
 */
export function readQuorumSasl(
  { peer, parsed }: { readonly peer: PeerConfig; readonly parsed: ParsedSettings<PeerConfig> },
  file: JaasFile | null,
  { fipsMode, tickTimeMs }: Pick<ServerConfig, 'fipsMode' | 'tickTimeMs'>,
): QuorumSasl | null {
  for (const [dependent, prerequisite, key] of PREREQUISITES) {
    if (peer[dependent] && !peer[prerequisite]) {
      throw new ConfigError(
        `${parsed.entries.get(dependent)?.label} is true, but ${key} is not; set it to true as well`,
      );
    }
  }
  if (!peer.quorumSaslEnabled) return null;
  const label = parsed.entries.get('quorumSaslEnabled')?.label;
  if (fipsMode) throw new ConfigError(`${label} is true, but fips-mode is enabled, which rules out DIGEST-MD5`);
  const requireSection = (name: string, expectedOptions: string): readonly LoginModule[] => {
    const modules = file?.contexts.get(name) ?? [];
    if (modules.length > 0) return modules;
    const reason = file === null ? NO_JAAS_FILE : `${file.name} has no section ${name} with ${expectedOptions}`;
    throw new ConfigError(`${label} is true, but ${reason}`);
  };
  const serverModules = requireSection(peer.quorumServerLoginContext, 'user_NAME="password"');
  const learnerModules = requireSection(peer.quorumLearnerLoginContext, 'username="…" and password="…"');
  const credentials = rethrowAsConfigError(() => credentialsOf(learnerModules));
  return {
    credentials: peer.quorumLearnerRequiresSasl ? credentials : null,
    users: rethrowAsConfigError(() => usersOf(serverModules)),
    isRequired: peer.quorumServerRequiresSasl,
    // The timer starts before the TCP connect.
    timeoutMs: peer.connectionTimeoutMs + quorumHandshakeTimeoutMs(peer, tickTimeMs),
  };
}
