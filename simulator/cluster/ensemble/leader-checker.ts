/**
 * Checks the steps by which a leader takes over, and what its predecessors may still do:
 *
 * - `a-new-epoch-exceeds-all-reported-ones`, of the servers that the leader has heard from before it chose that epoch.
 * - `one-discovery-per-epoch`: of the prospective leaders that propose an epoch, at most one completes discovery.
 * - `a-quorum-of-disks-holds-the-epoch`: when discovery ends, as accepted by servers that are in no later epoch than the
 *   leader, and as current when the broadcast starts.
 * - `learners-keep-their-promise`: they synchronize only in their accepted epoch, and not with a rival of its winner.
 * - `a-diff-ends-at-the-last-commit`, and skips nothing on its way there. A learner that notices a gap synchronizes
 *   again, which would hide the bug.
 * - `deposed-leaders-answer-no-sync` and `deposed-leaders-resume-no-session`. A client rarely asks in time, so the
 *   checker does, once there is a new leader.
 */

import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LearnerThrottle, ThrottledLearner } from '#17-leader/health/learner-throttle.js';
import type { Leader } from '#17-leader/leader.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import type { NewEpoch } from '#29-zab/new-epoch.js';
import { PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { lowerInt } from '#runtime/long-halves.js';
import type { ReportViolation } from '#simulator/checkers/zab-checker.js';
import type { DurableState } from '#simulator/cluster/ensemble/durable-state.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { intercept } from '#simulator/cluster/ensemble/with-overrides.js';

type DiskTest = (disk: DurableState) => boolean;
type DiskQuery = (holds: DiskTest) => Set<ServerId>;

export class LeaderChecker {
  /** The number of DIFFs from the log during whose read a transaction committed. */
  overlappedReadCount = 0;
  heldRevalidateCount = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly serversWhere: DiskQuery;
  private readonly fail: ReportViolation;
  private readonly leadersByEpoch = new Map<bigint, ServerId>();
  /** The transaction before the first one of each epoch, as the servers have committed them. */
  private readonly epochBoundaries = new Map<Zxid, Zxid>();

  constructor(zoo: SimulatedEnsemble, serversWhere: DiskQuery, fail: ReportViolation) {
    this.zoo = zoo;
    this.serversWhere = serversWhere;
    this.fail = fail;
  }

  watch(peer: QuorumPeer): void {
    const { id, epochs } = peer;
    const breach = (epoch: bigint): void =>
      this.fail('learners-keep-their-promise', `server ${id} joins epoch ${epoch}`);
    intercept(epochs, 'prepareCurrent', (prepareCurrent, epoch) => {
      if (epoch !== epochs.accepted) breach(epoch);
      prepareCurrent();
    });
    intercept(epochs, 'setCurrent', (setCurrent, epoch) => {
      const hasOtherWinner =
        this.leadersByEpoch.has(epoch) && this.leadersByEpoch.get(epoch) !== peer.currentVote?.leader;
      if (peer.state === 'following' && epoch === epochs.accepted && hasOtherWinner) breach(epoch);
      if (peer.state === 'leading') this.onDiscoveryEnd(id, epoch, epochs.current);
      setCurrent();
    });
    this.watchHistory(peer);
  }

  private watchHistory({ id, database: { history, committedLog } }: QuorumPeer): void {
    let lastBeforeRead = committedLog.last;
    // Each read of the log begins with a subscription.
    intercept(committedLog, 'subscribe', (subscribe) => {
      lastBeforeRead = committedLog.last;
      return subscribe();
    });
    intercept(committedLog, 'add', (add, { zxid }) => {
      if (lowerInt(zxid) === 1 && committedLog.last) this.epochBoundaries.set(zxid, committedLog.last.zxid);
      add();
    });
    intercept(history, 'from', (from) => {
      const txns = from();
      const { last, length } = committedLog;
      if (txns && last && txns.at(-1)?.zxid !== last.zxid)
        this.fail('a-diff-ends-at-the-last-commit', `server ${id} leaves out 0x${hex(last.zxid)}`);
      if (txns) this.checkForGap(id, txns);
      if (txns && txns.length > length && last !== lastBeforeRead) this.overlappedReadCount++;
      return txns;
    });
  }

  private checkForGap(id: ServerId, txns: readonly LoggedTxn[]): void {
    for (const [index, { zxid }] of txns.entries()) {
      const previous = txns[index - 1]?.zxid;
      const expected = lowerInt(zxid) > 1 ? zxid - 1n : (this.epochBoundaries.get(zxid) ?? previous);
      if (previous !== undefined && previous !== expected)
        this.fail('a-diff-ends-at-the-last-commit', `server ${id} skips from 0x${hex(previous)} to 0x${hex(zxid)}`);
    }
  }

  watchThrottle(broadcast: LeaderBroadcast): void {
    intercept(
      Reflect.get(broadcast, 'throttle') as LearnerThrottle<ThrottledLearner>,
      'holdBack',
      (call, _, { type }) => {
        const isHeld = call();
        if (isHeld && type === PacketType.revalidate) this.heldRevalidateCount++;
        return isHeld;
      },
    );
  }

  watchDiscovery(leader: Leader): void {
    const { id, epochs } = leader.member;
    const previousEpoch = epochs.accepted;
    const reported: bigint[] = [];
    intercept(Reflect.get(leader, 'newEpoch') as NewEpoch, 'getEpochToPropose', (call, _, acceptedEpoch) => {
      if (epochs.accepted === previousEpoch) reported.push(acceptedEpoch);
      const result = call();
      if (epochs.accepted > previousEpoch && reported.some((each) => each >= epochs.accepted))
        this.fail('a-new-epoch-exceeds-all-reported-ones', `server ${id} chose ${epochs.accepted} after ${reported}`);
      return result;
    });
  }

  private onDiscoveryEnd(id: ServerId, epoch: bigint, previousEpoch: bigint): void {
    const rival = this.leadersByEpoch.get(epoch);
    if (rival !== undefined) this.fail('one-discovery-per-epoch', `servers ${rival} and ${id} claim epoch ${epoch}`);
    this.leadersByEpoch.set(epoch, id);
    const hasPromised: DiskTest = ({ acceptedEpoch, currentEpoch }) =>
      acceptedEpoch > epoch || (acceptedEpoch === epoch && (currentEpoch <= previousEpoch || currentEpoch === epoch));
    this.checkDisks(id, `claims epoch ${epoch}`, hasPromised);
  }

  /** @param others the servers that still act as leaders */
  onBroadcastStart(id: ServerId, others: ReadonlyMap<ServerId, LeaderBroadcast>): void {
    const epochOf = (each: ServerId): bigint => this.zoo.member(each).peer?.epochs.current ?? 0n;
    this.checkDisks(id, `broadcasts in epoch ${epochOf(id)}`, (disk) => disk.currentEpoch >= epochOf(id));
    for (const [other, { server }] of others) {
      if (epochOf(other) >= epochOf(id)) continue;
      const details = `server ${other} has answered after server ${id} took over`;
      for (const [sessionId, timeoutMs] of [...server.zkServer.database.sessionTimeoutsMs].slice(0, 1)) {
        const packet = { type: PacketType.revalidate, sessionId, timeoutMs };
        server.sessions.revalidateSession(other, packet, () => this.fail('deposed-leaders-resume-no-session', details));
      }
      server.readBarrier(() => this.fail('deposed-leaders-answer-no-sync', details));
    }
  }

  private checkDisks(id: ServerId, step: string, holds: DiskTest): void {
    const holders = this.serversWhere(holds);
    const { peer } = this.zoo.member(id);
    if (peer === null || this.zoo.isQuorum(peer.membership.committed, holders)) return;
    this.fail('a-quorum-of-disks-holds-the-epoch', `server ${id} ${step} with only {${[...holders].join(', ')}}`);
  }
}
