/**
 * Whether and how the servers of an ensemble log in to each other: from zoo.cfg, and from the JAAS file with their passwords.
 *
 * @apache server.quorum.auth.QuorumAuth
 */

import type { Found } from '#07-standalone-startup/config/config-entries.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { inConfiguration, type JaasFile, NO_JAAS_FILE } from '#07-standalone-startup/config/sasl-users.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { PeerConfig } from '#08-cluster-startup/config/peer-config.js';
import type { QuorumSasl } from '#08-cluster-startup/network/sasl-network.js';
import { credentialsOf, type LoginModule, usersOf } from '#security/sasl/jaas-file.js';

/** In each line, the first key makes sense only with the second one. */
const NEEDS = [
  ['quorumServerRequiresSasl', 'quorumSaslEnabled', 'quorum.auth.enableSasl'],
  ['quorumLearnerRequiresSasl', 'quorumSaslEnabled', 'quorum.auth.enableSasl'],
  ['quorumServerRequiresSasl', 'quorumLearnerRequiresSasl', 'quorum.auth.learnerRequireSasl'],
] as const;

/**
 * @returns null when they do not
 * @throws {ConfigError} they should, and can't
 */
export function readQuorumSasl(
  { peer, found }: { readonly peer: PeerConfig; readonly found: Found<PeerConfig> },
  file: JaasFile | null,
  { fipsMode }: Pick<ServerConfig, 'fipsMode'>,
): QuorumSasl | null {
  for (const [asking, needed, key] of NEEDS) {
    if (peer[asking] && !peer[needed]) {
      throw new ConfigError(`${found.entries.get(asking)?.label} is true, but ${key} is not; set it to true as well`);
    }
  }
  if (!peer.quorumSaslEnabled) return null;
  const asked = found.entries.get('quorumSaslEnabled')?.label;
  if (fipsMode) throw new ConfigError(`${asked} is true, but so is fips-mode, and then there is no DIGEST-MD5`);
  const section = (name: string, has: string): readonly LoginModule[] => {
    const modules = file?.contexts.get(name) ?? [];
    if (modules.length > 0) return modules;
    const why = file === null ? NO_JAAS_FILE : `${file.name} has no section ${name} with ${has}`;
    throw new ConfigError(`${asked} is true, but ${why}`);
  };
  const ofServer = section(peer.quorumServerLoginContext, 'user_NAME="password"');
  const ofLearner = section(peer.quorumLearnerLoginContext, 'username="…" and password="…"');
  const credentials = inConfiguration(() => credentialsOf(ofLearner));
  return {
    credentials: peer.quorumLearnerRequiresSasl ? credentials : null,
    users: inConfiguration(() => usersOf(ofServer)),
    isRequired: peer.quorumServerRequiresSasl,
    timeoutMs: peer.connectionTimeoutMs,
  };
}
