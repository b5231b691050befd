/** Every kind of quorum that an election can run under, for the checks of lab 15. */
import { zxid } from '#06-network-protocol/ids.js';
import { QuorumHierarchical } from '#14-leader-election/quorum-hierarchical.js';
import { QuorumMaj } from '#14-leader-election/quorum-maj.js';
import { QuorumOracleMaj } from '#14-leader-election/quorum-oracle-maj.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { QuorumServer } from '#14-leader-election/servers/quorum-server.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { Candidate } from '#15-fast-leader-election/election-round.js';
import { NO_CANDIDATE_ID } from '#15-fast-leader-election/reporting/vote-format.js';
import { withDisplayName } from '../runner/report/format-value.js';

/** The active configurations: the committed one, and a proposed one if there is any. */
export type Verifiers = readonly QuorumVerifier[];

/** The initial vote of a non-voter. */
export const PLACEHOLDER: Candidate = {
  leader: serverId(NO_CANDIDATE_ID),
  zxid: zxid(-(2n ** 63n)),
  peerEpoch: -(2n ** 63n),
};

function serversOf(voters: readonly bigint[], observers: readonly bigint[] = []): QuorumServer[] {
  return [...voters, ...observers].map((id) => ({
    id: serverId(id),
    addresses: [{ quorum: { host: `zk${id}`, port: 2888 }, election: { host: `zk${id}`, port: 3888 } }],
    clientAddress: null,
    role: voters.includes(id) ? 'participant' : 'observer',
  }));
}

export function majority(voters: readonly bigint[], observers: readonly bigint[] = []): QuorumVerifier {
  const suffix = observers.length > 0 ? ` and observer ${observers.join(', ')}` : '';
  return withDisplayName(new QuorumMaj(serversOf(voters, observers)), `voters ${voters.join(', ')}${suffix}`);
}

/** @param weights by server ID; the default is 1 */
export function hierarchical(
  groups: readonly (readonly bigint[])[],
  weights: Readonly<Record<number, number>> = {},
): QuorumVerifier {
  const entries = Object.entries(weights);
  const verifier = new QuorumHierarchical(serversOf(groups.flat()), {
    groups: new Map(groups.map((ids, index) => [BigInt(index + 1), ids.map(serverId)])),
    weights: new Map(entries.map(([id, weight]) => [serverId(BigInt(id)), weight])),
  });
  const groupTexts = groups.map((ids) => `group {${ids.join(', ')}}`);
  const weightTexts = entries.map(([id, weight]) => `server ${id} has weight ${weight}`);
  return withDisplayName(verifier, [...groupTexts, ...weightTexts].join(', '));
}

const withOracle = (): QuorumVerifier =>
  withDisplayName(
    new QuorumOracleMaj(serversOf([1n, 2n]), 0n, () => true),
    'voters 1, 2, with an oracle that lets this server continue alone',
  );

/** Simplest first. */
export const ENSEMBLES: readonly Verifiers[] = [
  [majority([1n, 2n, 3n])],
  [majority([1n, 2n, 3n], [4n])],
  [majority([1n, 2n, 3n, 4n])],
  [majority([1n, 2n, 3n, 4n, 5n])],
  [majority([1n, 2n], [3n])],
  [majority([1n], [2n])],
  [majority([0n, 9n, 10n])],
  [majority([2n, 2n ** 60n, 2n ** 60n + 1n])],
  [withOracle()],
  [hierarchical([[1n, 2n, 3n]], { 1: 3 })],
  [hierarchical([[1n, 2n, 3n, 4n]], { 4: 0 })],
  [hierarchical([[1n, 2n, 3n], [4n], [5n]])],
  [hierarchical([[1n, 2n], [3n]], { 3: 0 })],
  [majority([1n, 2n, 3n], [4n]), majority([1n, 2n, 3n, 4n])],
  [majority([1n, 2n, 3n]), majority([1n, 2n], [3n])],
  [majority([1n, 2n, 3n]), majority([3n, 4n, 5n])],
  [hierarchical([[1n, 2n, 3n]], { 3: 0 }), hierarchical([[1n, 2n, 3n]], { 1: 0 })],
];

export const membersOf = (verifiers: Verifiers): ServerId[] => [
  ...new Set(verifiers.flatMap(({ allMembers }) => [...allMembers.keys()])),
];

export const isVoter = (verifiers: Verifiers, id: ServerId): boolean =>
  verifiers.some(({ votingMembers }) => votingMembers.has(id));

export function isQuorum(verifiers: Verifiers, ids: Iterable<ServerId>): boolean {
  const supporters = new Set(ids);
  return verifiers.every((verifier) => verifier.containsQuorum(supporters));
}

/** Whether a candidate's log is at least as up to date as another's. */
export const isUpToDate = (one: Candidate, other: Candidate): boolean =>
  one.peerEpoch === other.peerEpoch ? one.zxid >= other.zxid : one.peerEpoch > other.peerEpoch;
