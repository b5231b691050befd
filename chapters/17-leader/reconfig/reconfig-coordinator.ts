/**
 * The leader's side of dynamic reconfiguration. A reconfiguration is a transaction like any other, except that while it
 * is outstanding, `membership` requires a joint quorum of the old and the new configuration. Its commit activates the
 * new configuration and names the next leader, because the current one may be leaving.
 *
 *     PROPOSAL            as usual
 *     COMMITANDACTIVATE   in place of COMMIT, with the designated leader
 *     INFORMANDACTIVATE   in place of INFORM, with the designated leader
 *
 * @apache server.quorum.Leader#commitAndActivate, server.quorum.Leader#informAndActivate
 */
import type { Buffer } from 'node:buffer';
import type { DiskError } from '#00-introduction/world.js';
import type { ReconfigRequest } from '#05-jute/records/proto.js';
import { ErrorCode, KeeperException } from '#06-network-protocol/error-codes.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { NextConfiguration } from '#12-request-processors/replica-state.js';
import { withVersion } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { resolveReconfigRequest } from '#25-production-ensemble/reconfig-request.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { decodePacket, encodePacket, peekRecord } from '#29-zab/packet-codec.js';
import { epochZxid, PacketType } from '#29-zab/quorum-packets.js';

export class ReconfigCoordinator {
  private readonly member: EnsembleMember;
  private readonly followers: () => ReadonlySet<ServerId>;
  /** What each server has acknowledged since the reconfiguration was proposed. */
  private readonly ackedZxids = new Map<ServerId, Zxid>();

  /** @param followers returns the followers that are synchronized */
  constructor(member: EnsembleMember, followers: () => ReadonlySet<ServerId>) {
    this.member = member;
    this.followers = followers;
  }

  /**
   * Validates a reconfig request and computes the new configuration.
   * @param diskError why this server could not persist a configuration now
   * @throws {KeeperException}
   */
  prepare(request: ReconfigRequest, zxid: Zxid, diskError: DiskError | null = null): NextConfiguration {
    const { id, membership, quorumSettings, quorumOptions, world } = this.member;
    const rules = { ...quorumOptions, standaloneEnabled: quorumSettings.standaloneEnabled };
    // A follower that has been demoted to observer stops acknowledging as soon as it learns of that.
    const participantIds = [id, ...this.followers()].filter(
      (participantId) => membership.roleOf(participantId) === 'participant',
    );
    try {
      const configuration = membership.validateReconfig(request.curConfigId, new Set(participantIds), (current) =>
        resolveReconfigRequest(request, current, zxid, rules),
      );
      return { text: configuration.toText(), propose: () => this.propose(configuration, diskError) };
    } catch (error) {
      // The client only gets an error code.
      if (error instanceof KeeperException) world.log.warn(`reconfig rejected: ${error.message}`);
      throw error;
    }
  }

  private propose(configuration: QuorumVerifier, diskError: DiskError | null): void {
    const { membership, world } = this.member;
    if (diskError !== null && !configuration.equals(membership.committed)) {
      world.log.error('reconfig rejected: this server cannot write the dynamic configuration file', diskError);
      throw KeeperException.of(ErrorCode.SystemError);
    }
    membership.propose(configuration);
    world.log.info(`proposed a new configuration:\n${configuration.toText()}`);
    this.ackedZxids.clear();
  }

  /** A server has logged a transaction. */
  processAck(id: ServerId, ackedZxid: Zxid): void {
    if (this.member.membership.proposed !== null) this.ackedZxids.set(id, ackedZxid);
  }

  /** @returns the packet to broadcast: the same one, unless it is the COMMIT or INFORM of the pending reconfiguration */
  withActivation(encoded: Buffer): Buffer {
    const { proposed } = this.member.membership;
    if (proposed === null) return encoded;
    const packet = decodePacket(peekRecord(encoded), 'leader');
    if (packet.type === PacketType.commit && packet.zxid === proposed.version) {
      return encodePacket({
        ...packet,
        type: PacketType.commitAndActivate,
        designatedLeaderId: this.designatedLeader(),
      });
    }
    if (packet.type === PacketType.inform && packet.txn.zxid === proposed.version) {
      return encodePacket({
        ...packet,
        type: PacketType.informAndActivate,
        designatedLeaderId: this.designatedLeader(),
      });
    }
    return encoded;
  }

  /**
   * Call this after a commit has been broadcast. If another server is designated, this one leads until its followers
   * have left.
   */
  onCommit(zxid: Zxid): void {
    const { id, membership, world, designateLeader } = this.member;
    const { proposed } = membership;
    if (proposed?.version !== zxid) return;
    const leaderId = this.designatedLeader();
    membership.activate(proposed);
    world.log.info(`activated a new configuration, with server ${leaderId} as leader:\n${proposed.toText()}`);
    if (leaderId !== id) designateLeader(leaderId);
  }

  private designatedLeader(): ServerId {
    const followers = this.followers();
    const followerAcks = new Map([...this.ackedZxids].filter(([id]) => followers.has(id)));
    return this.member.membership.designatedLeader(this.member.id, followerAcks);
  }
}

/**
 * Gives the configuration from zoo.cfg its first version, the start of the epoch. It then takes precedence over the
 * unversioned configuration of a new server, which may list only some of the others.
 */
export function versionInitialConfiguration(
  { membership, quorumSettings, quorumOptions }: EnsembleMember,
  epoch: bigint,
): void {
  if (!quorumSettings.reconfigEnabled || membership.latest.version !== 0n) return;
  membership.propose(withVersion(membership.committed, epochZxid(epoch), quorumOptions));
}

/**
 * The epoch that a new one must exceed. This is usually the accepted epoch, with two exceptions. A configuration's
 * version is its zxid and must increase, but after a backup is restored, the epoch files are older than the
 * configuration, which is stored elsewhere. And a snapshot that is being restored may be from any epoch.
 */
export function lastUsedEpoch({ epochs, membership, quorumSettings, restore }: EnsembleMember): bigint {
  // A version whose counter is 0 precedes all transactions of its epoch, so that epoch may be used again.
  const reconfigEpoch = quorumSettings.reconfigEnabled ? epochOf((membership.latest.version - 1n) as Zxid) : 0n;
  return [reconfigEpoch, restore?.lastEpoch ?? 0n].reduce((a, b) => (a > b ? a : b), epochs.accepted);
}
