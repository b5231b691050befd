/**
 * The changes that take effect when a leader establishes its epoch: a reconfiguration that an earlier leader left
 * pending, and, in Zoowalk only, the restore of a backup (`EnsembleRestore`). The leader calls the methods in this order.
 */

import type { Zxid } from '#06-network-protocol/ids.js';
import { withVersion } from '#14-leader-election/quorum-config.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { epochZxid } from '#29-zab/quorum-packets.js';
import { deferred } from '#runtime/deferred.js';

export class AdminChanges {
  /** Resolves when the leader's history is final, so that learners can be synchronized. */
  readonly backupInstalled: Promise<void>;
  private readonly member: EnsembleMember;
  private readonly installation = deferred();
  private isAborted = false;

  constructor(member: EnsembleMember) {
    this.member = member;
    this.backupInstalled = member.restore ? this.installation.promise : Promise.resolve();
  }

  /**
   * The epoch that a new one must exceed. This is usually the accepted epoch, with two exceptions. A configuration's
   * version is its zxid and must increase, but after a backup is restored, the epoch files are older than the
   * configuration, which is stored elsewhere. And a snapshot that is being restored may be from any epoch.
   */
  async raiseEpoch(acceptedEpoch: bigint): Promise<bigint> {
    const { configurationStore, membership, quorumSettings, restore } = this.member;
    // A configuration that was learned during the election must be durable before this server begins an epoch under it.
    await configurationStore.pending;
    // A version whose counter is 0 precedes all transactions of its epoch, so that epoch may be used again.
    const reconfigEpoch = quorumSettings.reconfigEnabled ? epochOf((membership.latest.version - 1n) as Zxid) : 0n;
    return [reconfigEpoch, restore?.lastEpoch ?? 0n].reduce((a, b) => (a > b ? a : b), acceptedEpoch);
  }

  /**
   * Gives the configuration from zoo.cfg its first version, the start of the epoch. It then takes precedence over the
   * unversioned configuration of a new server, which may list only some of the others.
   */
  async versionMembership(epoch: bigint): Promise<void> {
    const { configurationStore, membership, quorumSettings, quorumOptions } = this.member;
    if (quorumSettings.reconfigEnabled && membership.latest.version === 0n)
      membership.propose(withVersion(membership.committed, epochZxid(epoch), quorumOptions));
    await configurationStore.pending;
  }

  /** A quorum has accepted the epoch. */
  async installBackup(epoch: bigint): Promise<void> {
    await this.member.restore?.install(this.member.database, epoch);
    if (!this.isAborted) this.installation.resolve();
  }

  /** A quorum has acknowledged NEWLEADER. If a reconfiguration is pending, that was a joint quorum, which commits it. */
  commit(): void {
    const { membership, quorumSettings, restore } = this.member;
    restore?.commit();
    if (quorumSettings.reconfigEnabled && membership.proposed !== null) membership.activate(membership.proposed);
  }

  /** Does nothing after `commit`. Resolves when the data has stopped changing. */
  async abort(): Promise<void> {
    this.isAborted = true;
    await this.member.restore?.abort('This server is no longer the leader');
  }
}
