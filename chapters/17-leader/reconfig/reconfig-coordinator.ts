/**
 * How a leader changes who is in the ensemble. The change is a transaction like others; while it is under way, `membership`
 * asks two configurations for a quorum. With its commit it takes effect, and everybody is told who leads from then on: a leader
 * may be among those who leave.
 *
 *     PROPOSAL            as always
 *     COMMITANDACTIVATE   in place of COMMIT: the same, and the next leader
 *     INFORMANDACTIVATE   in place of INFORM
 *
 * @apache server.quorum.Leader#commitAndActivate, server.quorum.Leader#informAndActivate
 */
import { Buffer } from 'node:buffer';
import type { DiskError } from '#00-introduction/world.js';
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { NextConfiguration } from '#12-request-processors/server-state.js';
import { withVersion } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { resolveReconfigRequest } from '#25-production-ensemble/reconfig-request.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { encodePacket, epochZxid, PacketType, peekPacket } from '#29-zab/quorum-packets.js';

export class ReconfigCoordinator {
  private readonly member: EnsembleMember;
  private readonly followers: () => ReadonlySet<ServerId>;
  /** What each server has acknowledged since the change was proposed. */
  private readonly ackedZxids = new Map<ServerId, Zxid>();

  /** @param followers those that log what is proposed, and have all that came before */
  constructor(member: EnsembleMember, followers: () => ReadonlySet<ServerId>) {
    this.member = member;
    this.followers = followers;
  }

  /**
   * @param diskError why this server could not write another configuration now
   * @throws {KeeperException}
   */
  prepare(request: ReconfigRequest, zxid: Zxid, diskError: DiskError | null = null): NextConfiguration {
    const { id, membership, quorumConfig, quorumOptions, world } = this.member;
    const rules = { ...quorumOptions, standaloneEnabled: quorumConfig.standaloneEnabled };
    // One that has yet to hear that it observes will cease to log as soon as it does.
    const participantIds = [id, ...this.followers()].filter(
      (participantId) => membership.roleOf(participantId) === 'participant',
    );
    try {
      const configuration = membership.validateReconfig(request.curConfigId, new Set(participantIds), (current) =>
        resolveReconfigRequest(request, current, zxid, rules),
      );
      return { text: configuration.toText(), propose: () => this.propose(configuration, diskError) };
    } catch (error) {
      // The client is told a number only.
      if (error instanceof KeeperException) world.log.warn(`the ensemble stays as it is: ${error.message}`);
      throw error;
    }
  }

  private propose(configuration: QuorumVerifier, diskError: DiskError | null): void {
    const { membership, world } = this.member;
    if (diskError !== null && !configuration.equals(membership.committed)) {
      world.log.error('the ensemble stays as it is: this server can’t write down another list of servers', diskError);
      throw KeeperException.of(ErrorCode.SystemError);
    }
    membership.propose(configuration);
    world.log.info(`another configuration is proposed:\n${configuration.toText()}`);
    this.ackedZxids.clear();
  }

  /** A server has a transaction on disk. */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    if (this.member.membership.proposed !== null) this.ackedZxids.set(id, ackedZxid);
  }

  /** @returns a packet as it is sent: the commit of the change says more than others */
  withActivation(packet: Buffer): Buffer {
    const { proposed } = this.member.membership;
    if (proposed === null) return packet;
    const { type, zxid, data } = peekPacket(packet);
    if (zxid !== proposed.version || (type !== PacketType.commit && type !== PacketType.inform)) return packet;
    const leaderIdBytes = Buffer.alloc(8);
    leaderIdBytes.writeBigInt64BE(this.designatedLeader());
    if (type === PacketType.commit) return encodePacket(PacketType.commitAndActivate, zxid, leaderIdBytes);
    return encodePacket(PacketType.informAndActivate, zxid, Buffer.concat([leaderIdBytes, data]));
  }

  /** All have been told. If another server leads from now on, this one goes on until its followers have gone there. */
  onCommit(zxid: Zxid): void {
    const { id, membership, world, designateLeader } = this.member;
    const { proposed } = membership;
    if (proposed?.version !== zxid) return;
    const leaderId = this.designatedLeader();
    membership.activate(proposed);
    world.log.info(`another configuration is in force, under server ${leaderId}:\n${proposed.toText()}`);
    if (leaderId !== id) designateLeader(leaderId);
  }

  private designatedLeader(): ServerId {
    const followers = this.followers();
    const followerAcks = new Map([...this.ackedZxids].filter(([id]) => followers.has(id)));
    return this.member.membership.designatedLeader(this.member.id, followerAcks);
  }
}

/**
 * The servers of a zoo.cfg have no version until somebody leads. With the epoch as theirs, they go before those of a server that
 * is new and may know only some of the others.
 */
export function versionInitialConfiguration(
  { membership, quorumConfig, quorumOptions }: EnsembleMember,
  epoch: bigint,
): void {
  if (!quorumConfig.reconfigEnabled || membership.latest.version !== 0n) return;
  membership.propose(withVersion(membership.committed, epochZxid(epoch), quorumOptions));
}

/**
 * A new epoch has to be later than this one. The version of a change is its zxid, and only a later version counts; but after the
 * way back to a backup, the data and their epochs are older than the configuration, which lies elsewhere. A snapshot that is
 * being restored may be of any epoch.
 */
export function lastUsedEpoch({ epochs, membership, quorumConfig, restore }: EnsembleMember): bigint {
  // The first configuration of an epoch is before all of its transactions.
  const reconfigEpoch = quorumConfig.reconfigEnabled ? epochOf((membership.latest.version - 1n) as Zxid) : 0n;
  return [reconfigEpoch, restore?.lastEpoch ?? 0n].reduce((a, b) => (a > b ? a : b), epochs.accepted);
}
