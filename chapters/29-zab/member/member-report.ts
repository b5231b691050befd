/**
 * What an ensemble member reports to the monitoring commands (chapter 26), in addition to what every server reports.
 */
import type { NamedSummary, RoleReport } from '#12-request-processors/request-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';

export interface RoleStats {
  readonly state: 'looking' | 'leading' | 'following' | 'observing';
  readonly metrics?: readonly (readonly [name: string, value: number | string])[];
  readonly statistics?: readonly string[];
  readonly resetStatistics?: () => void;
  readonly summaries?: readonly NamedSummary[];
  readonly observers?: RoleReport['observers'];
}

/** @apache server.quorum.QuorumZooKeeperServer#dumpConf */
export function createMemberReport(
  member: EnsembleMember,
  { state, metrics = [], statistics = [], resetStatistics, summaries = [], observers = [] }: RoleStats,
): RoleReport {
  const { id, verifier, quorumSettings, metrics: memberMetrics } = member;
  const self = verifier.allMembers.get(id);
  const relayedObservers = memberMetrics.listObservers?.();
  const formatPorts = (portKind: 'quorum' | 'election'): string =>
    self?.addresses.map((address) => address[portKind].port).join('|') ?? '-1';
  return {
    metrics: new Map<string, number | string>([
      ['peer_state', state === 'looking' ? state : `${state} - broadcast`],
      ['quorum_size', verifier.votingMembers.size],
      ...(relayedObservers ? [['synced_observers', relayedObservers.length] as const] : []),
      ...metrics,
    ]),
    statistics,
    resetStatistics,
    observers: relayedObservers ?? observers,
    counters: memberMetrics.counters,
    resetCounters: () => memberMetrics.resetCounters(),
    summaries: [...summaries, ...memberMetrics.summaries],
    configuration: [
      `initLimit=${quorumSettings.initLimitTicks}`,
      `syncLimit=${quorumSettings.syncLimitTicks}`,
      'electionAlg=3',
      `electionPort=${formatPorts('election')}`,
      `quorumPort=${formatPorts('quorum')}`,
      `peerType=${self?.role === 'observer' ? 1 : 0}`,
      'membership: ',
      ...verifier.toText().trimEnd().split('\n'),
    ],
  };
}
