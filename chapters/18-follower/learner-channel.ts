/**
 * The connection to a leader, as a learner reads it. What the leader says of who is in the ensemble comes with packets that say
 * something else besides. Here that is heard; what is left of them is for those who know nothing of configurations.
 *
 *     PROPOSAL of a change        there may be another configuration: remembered before the proposal is logged
 *     COMMIT, COMMITANDACTIVATE   it is in force; the second names who leads from now on, and is passed on as the first
 *     INFORM, INFORMANDACTIVATE   the same for observers
 *     NEWLEADER                   what the leader goes by: remembered before this server says that it knows all
 *     UPTODATE                    a quorum has remembered that, so it is in force; but a change that is under way waits for its commit
 *
 * @apache server.quorum.Learner#syncWithLeader, server.quorum.Follower#processPacket, server.quorum.QuorumPeer#processReconfig
 */
import type { Buffer } from 'node:buffer';
import type { BinaryInputArchive } from '#04-serialization/binary-archive.js';
import { QuorumPacket } from '#05-jute/records/quorum.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { decodeTransaction } from '#06-network-protocol/txn.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { PeerRole } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { PROGRESS_INTERVAL_BYTES } from '#16-leader-follower-sync/sync-progress.js';
import { hasSameQuorumAddresses } from '#25-production-ensemble/membership.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';

type LearnerChannelDependencies = Pick<
  EnsembleMember,
  'id' | 'world' | 'membership' | 'quorumOptions' | 'quorumConfig' | 'database' | 'designateLeader'
>;

export class LearnerChannel extends QuorumChannel {
  private readonly member: LearnerChannelDependencies;
  private readonly leaderId: ServerId;
  private readonly role: PeerRole;
  /** What the leader went by when this server came, and the zxid before its first transaction. */
  private newLeaderInfo: { readonly configuration: QuorumVerifier; readonly epochStartZxid: Zxid } | null = null;
  /** The configuration in which this server has learned from this leader so far. */
  private knownConfiguration: QuorumVerifier;
  /** Who leads in the one in force, if that was said. */
  designatedLeaderId: ServerId | null = null;
  /** The bytes received since the last progress report; null while the leader expects none. */
  private unreportedBytes: number | null = null;

  constructor(member: LearnerChannelDependencies, leaderId: ServerId) {
    super(member.world.clock);
    this.member = member;
    this.leaderId = leaderId;
    this.role = member.membership.roleOf(member.id);
    this.knownConfiguration = member.membership.committed;
  }

  /** Sends progress reports from now until NEWLEADER. */
  startProgressReports(): void {
    this.unreportedBytes = 0;
  }

  override data(chunk: Buffer): void {
    super.data(chunk);
    if (this.unreportedBytes === null) return;
    this.unreportedBytes += chunk.length;
    if (this.unreportedBytes < PROGRESS_INTERVAL_BYTES) return;
    this.unreportedBytes = 0;
    this.send(encodePacket(PacketType.ping));
  }

  override readUntil<T>(
    read: (archive: BinaryInputArchive) => T,
    onValue: (value: T) => boolean,
    onBatchEnd?: () => void,
  ): Promise<void> {
    if ((read as unknown) !== QuorumPacket.read) return super.readUntil(read, onValue, onBatchEnd);
    const onPacket = (value: T): boolean => onValue(this.interceptReconfig(value as QuorumPacket) as T);
    if (!onBatchEnd) return super.readUntil(read, onPacket);
    return super.readUntil(read, onPacket, () => {
      // First: the client that wanted this is answered.
      onBatchEnd();
      this.checkConfiguration();
    });
  }

  /** @throws {ChannelError} another configuration is in force, and this server has to begin anew in it */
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
    const nextStep = nextLeaderId === null ? 'and looks for a leader' : `under server ${nextLeaderId}`;
    throw new ChannelError(`has changed the ensemble: this server begins anew, ${nextStep}`);
  }

  /** @throws {ChannelError} */
  private interceptReconfig(packet: QuorumPacket): QuorumPacket {
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.proposal:
        if (isReconfigTxn(data)) this.onReconfigProposal(this.decodeConfiguration(data));
        return packet;
      case PacketType.commit:
        this.onCommit(zxid, null);
        return packet;
      case PacketType.commitAndActivate:
        this.onCommit(zxid, readDesignatedLeader(data));
        return { ...packet, type: PacketType.commit, data: null };
      case PacketType.inform:
        if (isReconfigTxn(data)) this.activateConfiguration(this.decodeConfiguration(data), null);
        return packet;
      case PacketType.informAndActivate: {
        const txn = data?.subarray(LEADER_ID_BYTES) ?? null;
        if (isReconfigTxn(txn)) this.activateConfiguration(this.decodeConfiguration(txn), readDesignatedLeader(data));
        return { ...packet, type: PacketType.inform, data: txn };
      }
      case PacketType.newLeader:
        this.unreportedBytes = null;
        if (data !== null && data.length > 1 && this.member.quorumConfig.reconfigEnabled) {
          const configuration = this.parseConfiguration(data.toString());
          this.member.membership.propose(configuration);
          this.newLeaderInfo = { configuration, epochStartZxid: zxid };
        }
        return packet;
      case PacketType.upToDate:
        this.onUpToDate();
        return packet;
      default:
        return packet;
    }
  }

  /** The version of a change is its zxid. One that this very leader has proposed may never be agreed to. */
  private onUpToDate(): void {
    if (this.newLeaderInfo === null) return;
    const { configuration, epochStartZxid } = this.newLeaderInfo;
    const { version } = configuration;
    const isFromCurrentEpoch = version > epochStartZxid && epochOf(version as Zxid) === epochOf(epochStartZxid);
    const isUncommitted = isFromCurrentEpoch && version > this.member.database.tree.lastProcessedZxid;
    if (!isUncommitted) this.activateConfiguration(configuration, null);
  }

  /** History may come once more that this server knows better already. */
  private onReconfigProposal(configuration: QuorumVerifier | null): void {
    const { membership } = this.member;
    if (configuration !== null && configuration.version > membership.latest.version) membership.propose(configuration);
  }

  private onCommit(zxid: bigint, designatedLeaderId: ServerId | null): void {
    const { proposed } = this.member.membership;
    if (proposed?.version === zxid) this.activateConfiguration(proposed, designatedLeaderId);
  }

  private activateConfiguration(configuration: QuorumVerifier | null, designatedLeaderId: ServerId | null): void {
    const { membership, world } = this.member;
    if (configuration === null || configuration.version <= membership.version) return;
    membership.activate(configuration);
    this.designatedLeaderId = designatedLeaderId;
    world.log.info(`another configuration is in force:\n${configuration.toText()}`);
  }

  /** @returns null when this server does not go by what clients change */
  private decodeConfiguration(txn: NonNullable<QuorumPacket['data']>): QuorumVerifier | null {
    if (!this.member.quorumConfig.reconfigEnabled) return null;
    const { body } = decodeTransaction(txn);
    return body.type === OpCode.reconfig ? this.parseConfiguration(body.record.data?.toString() ?? '') : null;
  }

  private parseConfiguration(text: string): QuorumVerifier {
    try {
      return parseQuorum(text, 'the configuration of the leader', this.member.quorumOptions);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      throw new ChannelError(`goes by servers that this one can't read: ${error.message}`);
    }
  }
}

/** Before the transaction of an INFORMANDACTIVATE. */
const LEADER_ID_BYTES = 8;
/** Where a transaction says what it is: behind session, cxid, zxid and time. */
const TXN_TYPE_OFFSET = 28;

/** Whether a transaction changes who is in the ensemble. */
export const isReconfigTxn = (txn: QuorumPacket['data']): txn is NonNullable<QuorumPacket['data']> =>
  txn !== null && txn.length >= TXN_TYPE_OFFSET + 4 && txn.readInt32BE(TXN_TYPE_OFFSET) === OpCode.reconfig;

function readDesignatedLeader(data: QuorumPacket['data']): ServerId {
  if (data === null || data.length < LEADER_ID_BYTES) throw new ChannelError('has not said who leads from now on');
  return serverId(data.readBigInt64BE());
}
