/**
 * Checks the steps by which a leader takes over, and what its predecessors may still do:
 *
 * - `one-discovery-per-epoch`: of the prospective leaders that propose an epoch, at most one completes discovery.
 * - `a-quorum-of-disks-holds-the-epoch`: as accepted when discovery ends, and as current when the broadcast starts.
 * - `deposed-leaders-answer-no-sync` and `deposed-leaders-resume-no-session`. A client rarely asks in time, so the
 *   checker does, once there is a new leader.
 */

import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';
import type { DurableState } from '#simulator/cluster/ensemble/durable-state.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { intercept } from '#simulator/cluster/ensemble/with-overrides.js';

type DiskQuery = (holds: (disk: DurableState) => boolean) => Set<ServerId>;

export class LeaderChecker {
  private readonly zoo: SimulatedEnsemble;
  private readonly serversWhere: DiskQuery;
  private readonly fail: ReportViolation;
  private readonly leadersByEpoch = new Map<bigint, ServerId>();

  constructor(zoo: SimulatedEnsemble, serversWhere: DiskQuery, fail: ReportViolation) {
    this.zoo = zoo;
    this.serversWhere = serversWhere;
    this.fail = fail;
  }

  /** A leader sets its current epoch at the end of discovery. */
  watch(peer: QuorumPeer): void {
    intercept(peer.epochs, 'setCurrent', (setCurrent, epoch) => {
      if (peer.state === 'leading') this.onDiscoveryEnd(peer.id, epoch);
      setCurrent();
    });
  }

  private onDiscoveryEnd(id: ServerId, epoch: bigint): void {
    const rival = this.leadersByEpoch.get(epoch);
    if (rival !== undefined) this.fail('one-discovery-per-epoch', `servers ${rival} and ${id} claim epoch ${epoch}`);
    this.leadersByEpoch.set(epoch, id);
    this.checkDisks(id, 'acceptedEpoch', epoch);
  }

  /** @param others the servers that still act as leaders */
  onBroadcastStart(id: ServerId, others: ReadonlyMap<ServerId, LeaderBroadcast>): void {
    const epochOf = (each: ServerId): bigint => this.zoo.member(each).peer?.epochs.current ?? 0n;
    this.checkDisks(id, 'currentEpoch', epochOf(id));
    for (const [other, { server }] of others) {
      if (epochOf(other) >= epochOf(id)) continue;
      const details = `server ${other} has answered after server ${id} took over`;
      for (const [sessionId, timeoutMs] of [...server.zkServer.database.sessionTimeoutsMs].slice(0, 1)) {
        const packet = { type: PacketType.revalidate, sessionId, timeoutMs };
        server.revalidateSession(other, packet, () => this.fail('deposed-leaders-resume-no-session', details));
      }
      server.readBarrier(() => this.fail('deposed-leaders-answer-no-sync', details));
    }
  }

  private checkDisks(id: ServerId, file: 'acceptedEpoch' | 'currentEpoch', epoch: bigint): void {
    const holders = this.serversWhere((disk) => disk[file] >= epoch);
    const { peer } = this.zoo.member(id);
    if (peer === null || this.zoo.isQuorum(peer.membership.committed, holders)) return;
    const details = `server ${id} relies on ${file} ${epoch}, which only {${[...holders].join(', ')}} have saved`;
    this.fail('a-quorum-of-disks-holds-the-epoch', details);
  }
}
