/**
 * A learner's side of dynamic reconfiguration. These packets change its configuration, besides their usual effect:
 *
 *     NEWLEADER                   proposes the leader's latest configuration, in place of any earlier proposal
 *     UPTODATE                    activates that one, unless it is a reconfig that is still waiting for its commit
 *     PROPOSAL of a reconfig      proposes the new configuration
 *     COMMITANDACTIVATE           activates it, and names the next leader
 *     INFORMANDACTIVATE           both steps at once, for an observer
 *
 * The reconfigs before NEWLEADER are only history, and its configuration is persisted before that history is.
 *
 * @apache server.quorum.Learner#syncWithLeader, server.quorum.Follower#processPacket, server.quorum.QuorumPeer#processReconfig
 */
import type { Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction, isReconfigTxn } from '#06-network-protocol/transactions/txn.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { hasSameQuorumAddresses } from '#25-production-ensemble/membership.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  type CommitAndActivatePacket,
  type CommitPacket,
  epochZxid,
  type InformAndActivatePacket,
  type InformPacket,
  type LeaderPacket,
  type NewLeaderPacket,
  PacketType,
  type ProposalPacket,
} from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** One instance per connection to a leader. */
export class LearnerReconfig {
  /** The leader under the committed configuration, if the packet that activated it named one. */
  designatedLeaderId: ServerId | null = null;
  private readonly member: EnsembleMember;
  private readonly leaderId: ServerId;
  /** This server's role when it connected. */
  private readonly role: PeerRole;
  /** The epoch of NEWLEADER; null until that has brought a configuration. */
  private epoch: bigint | null = null;
  /** The versions of the reconfigs before NEWLEADER. */
  private readonly replayedVersions: Zxid[] = [];
  /** The committed configuration at the last `checkConfiguration`. */
  private knownConfiguration: QuorumVerifier;

  constructor(member: EnsembleMember, leaderId: ServerId) {
    this.member = member;
    this.leaderId = leaderId;
    this.role = member.membership.roleOf(member.id);
    this.knownConfiguration = member.membership.committed;
  }

  /** Call this with every packet of the synchronization phase, before the packet is processed. @throws {ChannelError} */
  onSyncPacket(packet: LeaderPacket): void {
    if (packet.type === PacketType.newLeader) this.onNewLeader(packet);
    else if (this.epoch === null) {
      if ('txn' in packet && isReconfigTxn(packet.txn.bytes)) this.replayedVersions.push(packet.txn.zxid);
    } else if (packet.type === PacketType.proposal) this.onProposal(packet);
    else if (packet.type === PacketType.commitAndActivate) this.onCommit(packet);
    else if (packet.type === PacketType.informAndActivate) this.onInform(packet);
    else if (packet.type === PacketType.upToDate) this.onUpToDate();
  }

  /** @throws {ChannelError} if the configuration cannot be parsed */
  onProposal({ txn }: Pick<ProposalPacket, 'txn'>): void {
    const { membership } = this.member;
    const configuration = this.configurationIn(txn);
    if (configuration === null || configuration.version <= membership.latest.version) return;
    // A leader allows one change at a time, so NEWLEADER's configuration is committed even if UPTODATE is yet to come.
    this.activate(membership.latest, null);
    membership.propose(configuration);
  }

  onCommit(packet: CommitPacket | CommitAndActivatePacket): void {
    const { proposed } = this.member.membership;
    if (packet.type === PacketType.commitAndActivate && proposed?.version === packet.zxid)
      this.activate(proposed, packet.designatedLeaderId);
  }

  /** @throws {ChannelError} if the configuration cannot be parsed */
  onInform(packet: InformPacket | InformAndActivatePacket): void {
    if (packet.type === PacketType.inform) return;
    const configuration = this.configurationIn(packet.txn);
    if (configuration !== null) this.activate(configuration, packet.designatedLeaderId);
  }

  /** @throws {ChannelError} if a new configuration has changed the leader or this server's role, so that it must reconnect */
  checkConfiguration(): void {
    const { knownConfiguration, leaderId } = this;
    const { id, membership, designateLeader } = this.member;
    const { committed } = membership;
    if (committed === knownConfiguration) return;
    this.knownConfiguration = committed;
    const isLeaderUnchanged =
      committed.votingMembers.has(leaderId) && hasSameQuorumAddresses(leaderId, knownConfiguration, committed);
    const nextLeaderId = this.designatedLeaderId ?? (isLeaderUnchanged ? leaderId : null);
    if (nextLeaderId === leaderId && membership.roleOf(id) === this.role) return;
    if (nextLeaderId !== null) designateLeader(nextLeaderId);
    const nextStep =
      nextLeaderId === null ? 'starts an election' : `restarts its role with server ${nextLeaderId} as leader`;
    throw new ChannelError(`reconfigured the ensemble, so this server ${nextStep}`);
  }

  private onNewLeader({ configuration: text, epoch }: NewLeaderPacket): void {
    const { membership, quorumSettings } = this.member;
    if (text === null || !quorumSettings.reconfigEnabled) return;
    const latest = this.parseConfiguration(text);
    this.epoch = epoch;
    // Apache's leader lets a learner skip a configuration (see `configurationFor`), but a DIFF gives that away.
    const isSkipping = this.replayedVersions.some((each) => membership.version < each && each < latest.version);
    if (isSkipping && this.isFromThisLeader(latest)) throw new ChannelError('is two configurations ahead');
    membership.propose(latest);
  }

  /** A reconfig that this leader proposed itself may never commit. */
  private onUpToDate(): void {
    const { latest } = this.member.membership;
    const isApplied = latest.version <= this.member.database.tree.lastProcessedZxid;
    if (isApplied || !this.isFromThisLeader(latest)) this.activate(latest, null);
  }

  /** A configuration's version is the zxid of its reconfig. */
  private isFromThisLeader({ version }: QuorumVerifier): boolean {
    return epochOf(version as Zxid) === this.epoch && version > epochZxid(this.epoch);
  }

  private activate(configuration: QuorumVerifier, designatedLeaderId: ServerId | null): void {
    const { membership, world } = this.member;
    if (configuration.version <= membership.version) return;
    membership.activate(configuration);
    this.designatedLeaderId = designatedLeaderId;
    world.log.info(`activated a new configuration:\n${configuration.toText()}`);
  }

  /** @returns null if the transaction is not a reconfig, or `reconfigEnabled` is off on this server */
  private configurationIn({ bytes }: LoggedTxn): QuorumVerifier | null {
    if (!this.member.quorumSettings.reconfigEnabled || !isReconfigTxn(bytes)) return null;
    const { body } = decodeTransaction(bytes);
    return body.type === OpCode.reconfig ? this.parseConfiguration(body.record.data?.toString() ?? '') : null;
  }

  private parseConfiguration(text: string): QuorumVerifier {
    try {
      return parseQuorum(text, "the leader's configuration", this.member.quorumOptions);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      throw new ChannelError(`sent a configuration that this server cannot parse: ${error.message}`);
    }
  }
}
