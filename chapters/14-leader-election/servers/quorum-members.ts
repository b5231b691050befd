/** Helpers that all quorum verifiers share: the members by ID, in the order in which Apache prints them. */

import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { formatQuorumServer, type PeerRole, type QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';

export interface Members {
  readonly all: ReadonlyMap<ServerId, QuorumServer>;
  readonly voting: ReadonlyMap<ServerId, QuorumServer>;
  readonly observing: ReadonlyMap<ServerId, QuorumServer>;
}

export function membersOf(servers: Iterable<QuorumServer>): Members {
  const all = inJavaHashMapOrder(new Map([...servers].map((server) => [server.id, server])));
  const withRole = (role: QuorumServer['role']): ReadonlyMap<ServerId, QuorumServer> =>
    new Map([...all].filter(([, server]) => server.role === role));
  return { all, voting: withRole('participant'), observing: withRole('observer') };
}

export function rolesOf(servers: ReadonlyMap<ServerId, QuorumServer>): ReadonlyMap<ServerId, PeerRole> {
  return new Map([...servers].map(([id, { role }]) => [id, role]));
}

/** Formats the `server.N=…` lines of a configuration. */
export function formatServerLines(config: Pick<QuorumVerifier, 'allMembers'>): string[] {
  return [...config.allMembers.values()].map((server) => `server.${server.id}=${formatQuorumServer(server)}`);
}

/** Whether two configurations have identical server lines. */
export function sameMembers(one: QuorumVerifier, other: QuorumVerifier): boolean {
  // The order of the lines depends only on the IDs.
  return formatServerLines(one).join('\n') === formatServerLines(other).join('\n');
}

/**
 * Sorts a map into the iteration order of Java's `HashMap<Long, …>`, which is ascending for IDs below 16. This makes
 * our configuration text identical to Apache's, byte for byte, for tools that compare the two.
 */
export function inJavaHashMapOrder<Id extends bigint, T>(map: ReadonlyMap<Id, T>): ReadonlyMap<Id, T> {
  let buckets = 16;
  while (map.size > buckets * 0.75) buckets *= 2;
  const bucketOf = (id: bigint): number => {
    const hash = Number(BigInt.asIntN(32, id ^ (BigInt.asUintN(64, id) >> 32n)));
    return (hash ^ (hash >>> 16)) & (buckets - 1);
  };
  return new Map([...map].sort(([a], [b]) => bucketOf(a) - bucketOf(b) || (a < b ? -1 : Number(a > b))));
}
