/** The leader that a server runs: `Leader` with the steps that Zab does not have. By default, none of them does anything. */
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { LaterEpochCheck } from '#17-leader/health/later-epoch-check.js';
import { type Discovery, Leader, type Synchronization } from '#17-leader/leader.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import type { DiscoveryResult, HandshakeChannel } from '#17-leader/learner-handler.js';
import { AdminChanges } from '#17-leader/reconfig/admin-changes.js';

export class ExtendedLeader extends Leader {
  /**
   * What an operator has asked for, if anything: a new membership, or in Zoowalk a backup to restore. It becomes part of the
   * leader's history, and so commits with NEWLEADER.
   */
  private readonly adminChanges = new AdminChanges(this.member);
  /** Zoowalk only: steps down for a learner that has promised a later epoch, and so could never join this one. */
  private readonly laterEpoch = new LaterEpochCheck(this.member, this.leadership);

  override async run(): Promise<void> {
    await super.run(await this.adminChanges.raiseEpoch(this.member.epochs.accepted));
  }

  protected override async discover(discovery: Discovery): Promise<Synchronization> {
    const { leadership, adminChanges } = this;
    const epoch = await leadership.unlessEnded(discovery.proposedEpoch);
    await leadership.unlessEnded(adminChanges.versionMembership(epoch));
    const synchronization = await super.discover(discovery);
    await leadership.unlessEnded(adminChanges.installBackup(epoch));
    return synchronization;
  }

  protected override createBroadcast(epoch: bigint): LeaderBroadcast {
    this.adminChanges.commit();
    return super.createBroadcast(epoch);
  }

  protected override async keepLoggedProposals(): Promise<void> {
    await this.adminChanges.abort();
    await super.keepLoggedProposals();
    this.laterEpoch.persist();
  }

  override async negotiateEpoch(
    channel: HandshakeChannel,
    id: ServerId,
    acceptedEpoch: bigint,
  ): Promise<DiscoveryResult> {
    if (this.state.phase === 'broadcast') this.laterEpoch.check(id, acceptedEpoch);
    const result = await super.negotiateEpoch(channel, id, acceptedEpoch);
    await this.adminChanges.backupInstalled;
    return result;
  }
}
