/** Where the admin server listens. */
import type { Address } from '#00-introduction/world.js';
import { NO_PORT, type ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { QuorumPeerView } from '#26-monitoring/admin/ensemble-commands.js';
import { isWildcard } from '#runtime/network-error.js';

export const DEFAULT_ADMIN_PORT = 8080;

export const requestedAddress = ({ adminServerAddress: host, adminServerPort: port }: ServerConfig): Address => ({
  host,
  port: port === -1 ? DEFAULT_ADMIN_PORT : port,
});

/** Unless it was requested, the admin server listens only on an interface that clients can reach already. */
export function defaultAddress(
  config: ServerConfig,
  { membership }: QuorumPeerView,
  port: number | null,
): Address | null {
  if (port === null || config.adminEnableServer === false) return null;
  // A quorum port may not be bound yet, and must stay free.
  const addresses = [...(membership?.committed.allMembers.values() ?? [])].flatMap((member) => member.addresses);
  if (addresses.some(({ quorum, election }) => quorum.port === port || election.port === port)) return null;
  const clientHost = config.clientPort === NO_PORT ? config.secureClientPortAddress : config.clientPortAddress;
  return { host: isWildcard(config.adminServerAddress) ? clientHost : config.adminServerAddress, port };
}
