/** What a member of an ensemble has to say of itself, beside what every server says (chapter 26). */
import type { NamedSummary, RoleReport } from '#12-request-processors/request-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export interface RoleNumbers {
  readonly state: 'looking' | 'leading' | 'following' | 'observing';
  readonly metrics?: readonly (readonly [name: string, value: number | string])[];
  readonly statistics?: readonly string[];
  readonly counters?: RoleReport['counters'];
  readonly summaries?: readonly NamedSummary[];
  readonly observers?: RoleReport['observers'];
}

/** @apache server.quorum.QuorumZooKeeperServer#dumpConf */
export function memberReport(
  member: EnsembleMember,
  { state, metrics = [], statistics = [], counters = [], summaries = [], observers = [] }: RoleNumbers,
): RoleReport {
  const { id, verifier, limits, metrics: lived } = member;
  const self = verifier.allMembers.get(id);
  const ofFollower = lived.listObservers?.();
  const ports = (of: 'quorum' | 'election'): string =>
    self?.addresses.map((address) => address[of].port).join('|') ?? '-1';
  return {
    metrics: new Map<string, number | string>([
      ['peer_state', state === 'looking' ? state : `${state} - broadcast`],
      ['quorum_size', verifier.votingMembers.size],
      ...(ofFollower ? [['synced_observers', ofFollower.length] as const] : []),
      ...metrics,
    ]),
    statistics,
    observers: ofFollower ?? observers,
    counters: [...counters, ...lived.counters],
    summaries: [...summaries, ...lived.summaries],
    configuration: [
      `initLimit=${limits.initLimitTicks}`,
      `syncLimit=${limits.syncLimitTicks}`,
      'electionAlg=3',
      `electionPort=${ports('election')}`,
      `quorumPort=${ports('quorum')}`,
      `peerType=${self?.role === 'observer' ? 1 : 0}`,
      'membership: ',
      ...verifier.toText().trimEnd().split('\n'),
    ],
  };
}
