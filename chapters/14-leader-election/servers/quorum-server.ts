/** The ID, addresses and role of one ensemble member. */
import type { Address } from '#00-introduction/world.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

/**
 * Participants vote and can become the leader. Observers do neither and only receive committed transactions.
 *
 * @apache server.quorum.QuorumPeer.LearnerType
 */
export type PeerRole = 'participant' | 'observer';

/**
 * A parsed `server.N=…` line.
 *
 * @apache server.quorum.QuorumPeer.QuorumServer
 */
export interface QuorumServer {
  readonly id: ServerId;
  /** At least one; several if the server is reachable over several networks. */
  readonly addresses: readonly ServerAddress[];
  /** The address for clients; null if the line omits it. */
  readonly clientAddress: Address | null;
  readonly role: PeerRole;
}

/** A server's address on one network: one host with two ports. */
export interface ServerAddress {
  /** Where a leader accepts connections from its learners. */
  readonly quorum: Address;
  /** Where the server receives election notifications. */
  readonly election: Address;
}

/**
 * Formats the value of a server line in canonical form: an explicit role, addresses sorted by host, and IPv6 in
 * brackets.
 */
export function formatQuorumServer(server: QuorumServer): string {
  const addresses = [...server.addresses]
    .sort((a, b) => (a.quorum.host < b.quorum.host ? -1 : Number(a.quorum.host > b.quorum.host)))
    .map(({ quorum, election }) => `${formatHost(quorum.host)}:${quorum.port}:${election.port}`);
  return `${addresses.join('|')}:${server.role}${server.clientAddress ? `;${formatAddress(server.clientAddress)}` : ''}`;
}

/** Formats `host:port`, or `[host]:port` for an IPv6 address. */
export const formatAddress = (address: Address): string => `${formatHost(address.host)}:${address.port}`;

const formatHost = (host: string): string => (host.includes(':') ? `[${host}]` : host);
