/**
 * Binds the server id that a peer claims in its first message to the identity that the transport has authenticated. Without
 * quorum TLS the transport knows no identity, and every claim is accepted.
 */
import type { Connection } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

export interface AuthenticatedConnection extends Connection {
  /** @returns whether the peer may act as this server. A refusal is logged with its reason */
  acceptClaim(id: ServerId): boolean;
}

/** To be called when a peer states its id, before the id is used. The caller closes the connection if the result is false. */
export function acceptClaim(connection: Connection | AuthenticatedConnection, id: ServerId): boolean {
  return !('acceptClaim' in connection) || connection.acceptClaim(id);
}
