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
import { PROGRESS_STEP_BYTES } from '#16-leader-follower-sync/sync-progress.js';
import { isWhereItWas } from '#25-production-ensemble/membership.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError, QuorumChannel } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType } from '#29-zab/quorum-packets.js';

type Listening = Pick<
  EnsembleMember,
  'id' | 'world' | 'membership' | 'quorumOptions' | 'limits' | 'database' | 'designate'
>;

export class LearnerChannel extends QuorumChannel {
  private readonly member: Listening;
  private readonly leader: ServerId;
  private readonly role: PeerRole;
  /** What the leader went by when this server came, and the zxid before its first transaction. */
  private ofLeader: { readonly configuration: QuorumVerifier; readonly epochBegins: Zxid } | null = null;
  /** The configuration in which this server has learned from this leader so far. */
  private known: QuorumVerifier;
  /** Who leads in the one in force, if that was said. */
  named: ServerId | null = null;
  /** The bytes received since the last progress report; null while the leader expects none. */
  private unreportedBytes: number | null = null;

  constructor(member: Listening, leader: ServerId) {
    super(member.world.clock);
    this.member = member;
    this.leader = leader;
    this.role = member.membership.roleOf(member.id);
    this.known = member.membership.inForce;
  }

  /** Sends progress reports from now until NEWLEADER. */
  reportProgress(): void {
    this.unreportedBytes = 0;
  }

  override data(chunk: Buffer): void {
    super.data(chunk);
    if (this.unreportedBytes === null) return;
    this.unreportedBytes += chunk.length;
    if (this.unreportedBytes < PROGRESS_STEP_BYTES) return;
    this.unreportedBytes = 0;
    this.send(encodePacket(PacketType.ping));
  }

  override readUntil<T>(
    read: (archive: BinaryInputArchive) => T,
    take: (value: T) => boolean,
    caughtUp?: () => void,
  ): Promise<void> {
    if ((read as unknown) !== QuorumPacket.read) return super.readUntil(read, take, caughtUp);
    const takeRest = (value: T): boolean => take(this.hear(value as QuorumPacket) as T);
    if (!caughtUp) return super.readUntil(read, takeRest);
    return super.readUntil(read, takeRest, () => {
      // First: the client that wanted this is answered.
      caughtUp();
      this.goOn();
    });
  }

  /** @throws {ChannelError} another configuration is in force, and this server has to begin anew in it */
  goOn(): void {
    const { known, leader } = this;
    const { id, membership, designate } = this.member;
    const { inForce } = membership;
    if (inForce === known) return;
    this.known = inForce;
    const isLeaderStill = inForce.votingMembers.has(leader) && isWhereItWas(leader, known, inForce);
    const next = this.named ?? (isLeaderStill ? leader : null);
    if (next === leader && membership.roleOf(id) === this.role) return;
    if (next !== null) designate(next);
    const how = next === null ? 'and looks for a leader' : `under server ${next}`;
    throw new ChannelError(`has changed the ensemble: this server begins anew, ${how}`);
  }

  /** @throws {ChannelError} */
  private hear(packet: QuorumPacket): QuorumPacket {
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.proposal:
        if (isChange(data)) this.proposed(this.changeIn(data));
        return packet;
      case PacketType.commit:
        this.committed(zxid, null);
        return packet;
      case PacketType.commitAndActivate:
        this.committed(zxid, leaderIn(data));
        return { ...packet, type: PacketType.commit, data: null };
      case PacketType.inform:
        if (isChange(data)) this.inForce(this.changeIn(data), null);
        return packet;
      case PacketType.informAndActivate: {
        const txn = data?.subarray(LEADER_BYTES) ?? null;
        if (isChange(txn)) this.inForce(this.changeIn(txn), leaderIn(data));
        return { ...packet, type: PacketType.inform, data: txn };
      }
      case PacketType.newLeader:
        this.unreportedBytes = null;
        if (data !== null && data.length > 1 && this.member.limits.reconfigEnabled) {
          const configuration = this.parse(data.toString());
          this.member.membership.propose(configuration);
          this.ofLeader = { configuration, epochBegins: zxid };
        }
        return packet;
      case PacketType.upToDate:
        this.upToDate();
        return packet;
      default:
        return packet;
    }
  }

  /** The version of a change is its zxid. One that this very leader has proposed may never be agreed to. */
  private upToDate(): void {
    if (this.ofLeader === null) return;
    const { configuration, epochBegins } = this.ofLeader;
    const { version } = configuration;
    const isOfThisLeader = version > epochBegins && epochOf(version as Zxid) === epochOf(epochBegins);
    const isUnderWay = isOfThisLeader && version > this.member.database.tree.lastProcessedZxid;
    if (!isUnderWay) this.inForce(configuration, null);
  }

  /** History may come once more that this server knows better already. */
  private proposed(configuration: QuorumVerifier | null): void {
    const { membership } = this.member;
    if (configuration !== null && configuration.version > membership.newest.version) membership.propose(configuration);
  }

  private committed(zxid: bigint, nextLeader: ServerId | null): void {
    const { proposed } = this.member.membership;
    if (proposed?.version === zxid) this.inForce(proposed, nextLeader);
  }

  private inForce(configuration: QuorumVerifier | null, named: ServerId | null): void {
    const { membership, world } = this.member;
    if (configuration === null || configuration.version <= membership.version) return;
    membership.activate(configuration);
    this.named = named;
    world.log.info(`another configuration is in force:\n${configuration.toText()}`);
  }

  /** @returns null when this server does not go by what clients change */
  private changeIn(txn: NonNullable<QuorumPacket['data']>): QuorumVerifier | null {
    if (!this.member.limits.reconfigEnabled) return null;
    const { body } = decodeTransaction(txn);
    return body.type === OpCode.reconfig ? this.parse(body.record.data?.toString() ?? '') : null;
  }

  private parse(text: string): QuorumVerifier {
    try {
      return parseQuorum(text, 'the configuration of the leader', this.member.quorumOptions);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      throw new ChannelError(`goes by servers that this one can't read: ${error.message}`);
    }
  }
}

/** Before the transaction of an INFORMANDACTIVATE. */
const LEADER_BYTES = 8;
/** Where a transaction says what it is: behind session, cxid, zxid and time. */
const TYPE_POSITION = 28;

/** Whether a transaction changes who is in the ensemble. */
export const isChange = (txn: QuorumPacket['data']): txn is NonNullable<QuorumPacket['data']> =>
  txn !== null && txn.length >= TYPE_POSITION + 4 && txn.readInt32BE(TYPE_POSITION) === OpCode.reconfig;

function leaderIn(data: QuorumPacket['data']): ServerId {
  if (data === null || data.length < LEADER_BYTES) throw new ChannelError('has not said who leads from now on');
  return serverId(data.readBigInt64BE());
}
