/**
 * Tracks the servers that have lost their disk and have not synchronized since.
 *
 * - `an-empty-server-elects-no-stale-leader`: its leader has everything that was committed before the loss.
 */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { ReportViolation, ZabChecker } from '#simulator/checkers/zab-checker.js';
import type { DurableState } from '#simulator/cluster/ensemble/durable-state.js';
import type { SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { intercept } from '#simulator/cluster/ensemble/with-overrides.js';

interface Loss {
  /** Several, if the server lost a disk again before it had synchronized. */
  readonly disks: readonly DurableState[];
  /** The last commit at the time of the loss. */
  readonly committedZxid: Zxid;
}

export class LostDisks {
  /** How often a server lost a commit that no quorum of the others had. */
  riskyCount = 0;
  private readonly zoo: SimulatedEnsemble;
  private readonly checker: ZabChecker;
  private readonly fail: ReportViolation;
  private readonly losses = new Map<ServerId, Loss>();

  constructor(zoo: SimulatedEnsemble, checker: ZabChecker, fail: ReportViolation) {
    this.zoo = zoo;
    this.checker = checker;
    this.fail = fail;
  }

  /** What the server had promised and acknowledged. It still counts toward the quorums that it was part of. */
  of(id: ServerId): readonly DurableState[] {
    return this.losses.get(id)?.disks ?? [];
  }

  /** @param holders the servers that had the last commit */
  add(id: ServerId, disk: DurableState, holders: ReadonlySet<ServerId>): void {
    const { verifier } = this.zoo;
    this.losses.set(id, { disks: [...this.of(id), disk], committedZxid: this.checker.history.lastZxid });
    if (holders.has(id) && !this.zoo.isQuorum(verifier, new Set([...holders].filter((other) => other !== id))))
      this.riskyCount++;
  }

  watch(peer: QuorumPeer): void {
    const { id } = peer;
    intercept(peer.missingData, 'onSynchronized', (onSynchronized) => {
      this.losses.delete(id);
      onSynchronized();
    });
    intercept(peer, 'elected', (elected, { leader }) => {
      // The others may still hold the vote that it cast before the loss. Discovery then rejects it as their leader.
      if (leader !== id && peer.role === 'participant') this.checkLeader(id, leader);
      elected();
    });
  }

  private checkLeader(id: ServerId, leader: ServerId): void {
    const wanted = this.losses.get(id)?.committedZxid;
    const last = this.zoo.member(leader).database?.lastAppendedZxid;
    if (wanted === undefined || last === undefined || this.checker.includes(last, wanted)) return;
    this.fail(
      'an-empty-server-elects-no-stale-leader',
      `server ${id} elects server ${leader}, which lacks 0x${hex(wanted)}`,
    );
  }
}
