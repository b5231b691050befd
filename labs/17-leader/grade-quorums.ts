/** The ensembles that the checks use. In most of them, a quorum is not the same as a majority of the servers. */
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';

export interface Ensemble {
  readonly description: string;
  readonly verifier: QuorumVerifier;
}

export const toServerIds = (servers: Iterable<number>): Set<ServerId> =>
  new Set([...servers].map((server) => serverId(BigInt(server))));

export const serversUpTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

/** Builds a configuration with these voters, and an observer with the next ID. */
export function configurationOf(voters: readonly number[], ...extraLines: string[]): QuorumVerifier {
  const line = (id: number, role: string): string => `server.${id}=zoo${id}:2888:3888:${role}`;
  const servers = [...voters.map((id) => line(id, 'participant')), line(Math.max(...voters) + 1, 'observer')];
  return parseQuorum([...servers, ...extraLines].join('\n'), 'the check');
}

export const majorityOf = (voters: number): Ensemble => ({
  description: `an ensemble of ${voters} voters`,
  verifier: configurationOf(serversUpTo(voters)),
});

/** @param weights of servers 1, 2, 3 and so on */
export function weighted(...weights: number[]): Ensemble {
  const voters = serversUpTo(weights.length);
  const lines = weights.map((weight, index) => `weight.${index + 1}=${weight}`);
  return {
    description: `an ensemble whose voters have the weights ${weights.join(', ')}`,
    verifier: configurationOf(voters, `group.1=${voters.join(':')}`, ...lines),
  };
}

export const HIERARCHICAL: Ensemble = {
  description: 'an ensemble with the groups {1, 2, 3}, {4} and {5}',
  verifier: configurationOf(serversUpTo(5), 'group.1=1:2:3', 'group.2=4', 'group.3=5'),
};
