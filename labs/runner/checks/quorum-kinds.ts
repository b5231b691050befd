/** Ensembles for the labs that count votes. In most of them, a quorum is not the same as a majority of the servers. */
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { withDisplayName } from '../report/format-value.js';

export const sid = (id: number): ServerId => serverId(BigInt(id));

export const isQuorum = (verifier: QuorumVerifier, ids: Iterable<number>): boolean =>
  verifier.containsQuorum(new Set([...ids].map(sid)));

export const serversUpTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index + 1);

const DESCRIPTIONS = new WeakMap<QuorumVerifier, string>();

/** A phrase that completes "an ensemble with". */
export const describeEnsemble = (verifier: QuorumVerifier): string => DESCRIPTIONS.get(verifier) ?? '';

/** Gives a verifier the name that reports use for it. */
export function described(verifier: QuorumVerifier, description: string): QuorumVerifier {
  DESCRIPTIONS.set(verifier, description);
  return withDisplayName(verifier, description);
}

/** Builds a configuration with these voters, and an observer with the next ID. */
export function configurationOf(voters: readonly number[], ...extraLines: string[]): QuorumVerifier {
  const line = (id: number, role: string): string => `server.${id}=zoo${id}:2888:3888:${role}`;
  const servers = [...voters.map((id) => line(id, 'participant')), line(Math.max(...voters) + 1, 'observer')];
  return parseQuorum([...servers, ...extraLines].join('\n'), 'the check');
}

export const majorityOf = (voters: number): QuorumVerifier =>
  described(configurationOf(serversUpTo(voters)), `${voters} ${voters === 1 ? 'voter' : 'voters'} and an observer`);

/** Servers 1, 2 and 3 vote, server 4 does not. */
export const THREE_VOTERS = majorityOf(3);

/** @param weights of servers 1, 2, 3 and so on */
export function weighted(...weights: number[]): QuorumVerifier {
  const voters = serversUpTo(weights.length);
  const lines = weights.map((weight, index) => `weight.${index + 1}=${weight}`);
  const verifier = configurationOf(voters, `group.1=${voters.join(':')}`, ...lines);
  return described(verifier, `voters with the weights ${weights.join(', ')}`);
}

export const HIERARCHICAL = described(
  configurationOf(serversUpTo(5), 'group.1=1:2:3', 'group.2=4', 'group.3=5'),
  'the groups {1, 2, 3}, {4} and {5}',
);
