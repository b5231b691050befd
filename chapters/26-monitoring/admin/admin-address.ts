/** Whether and where the admin server listens. */
import type { Address } from '#00-introduction/world.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { QuorumPeerView } from '#26-monitoring/admin/ensemble-commands.js';

export const DEFAULT_ADMIN_PORT = 8080;

/**
 * @param defaultPort where to listen if the configuration neither enables nor disables it; null to stay off
 * @returns null if the admin server stays off
 */
export function adminAddress(
  config: ServerConfig,
  { membership }: QuorumPeerView,
  defaultPort: number | null,
): Address | null {
  if (config.adminEnableServer === false) return null;
  const host = config.adminServerAddress ?? clientHost(config);
  if (config.adminServerPort !== -1) return { host, port: config.adminServerPort };
  if (config.adminEnableServer) return { host, port: DEFAULT_ADMIN_PORT };
  if (defaultPort === null) return null;
  // A quorum port may not be bound yet, and must stay free.
  const addresses = [...(membership?.committed.allMembers.values() ?? [])].flatMap((member) => member.addresses);
  if (addresses.some(({ quorum, election }) => quorum.port === defaultPort || election.port === defaultPort))
    return null;
  return { host, port: defaultPort };
}

/** The interface that clients can reach already. A member that only votes has none. */
function clientHost(config: ServerConfig): string {
  if (config.clientPort !== NO_PORT) return config.clientPortAddress;
  return config.secureClientPort === NO_PORT ? '127.0.0.1' : config.secureClientPortAddress;
}
