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
import type { NextConfiguration } from '#12-request-processors/operations/replica-state.js';
import type { PrimaryChainDependencies } from '#12-request-processors/primary-chain.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import { ReconfigGate } from '#17-leader/reconfig/reconfig-gate.js';
import { resolveReconfigRequest } from '#25-production-ensemble/reconfig/reconfig-request.js';
import { decodePacket, encodePacket, peekRecord } from '#29-zab/channel/packet-codec.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { PacketType } from '#29-zab/quorum-packets.js';

interface Learners {
  readonly synced: readonly Pick<LearnerProgress, 'id' | 'isFollower'>[];
}

export class ReconfigCoordinator {
  /** Null until the leader's chain has been built with `chainHooks`. */
  gate: ReconfigGate | null = null;
  readonly chainHooks: Pick<PrimaryChainDependencies, 'reconfigure' | 'beforePrep'>;
  private readonly member: EnsembleMember;
  private readonly learners: Learners;
  /** Each connected server's highest ACK. */
  private readonly ackedZxids: () => ReadonlyMap<ServerId, Zxid>;

  constructor(
    member: EnsembleMember,
    learners: Learners,
    ackedZxids: () => ReadonlyMap<ServerId, Zxid>,
    onFailure: (error: unknown) => void,
  ) {
    this.member = member;
    this.learners = learners;
    this.ackedZxids = ackedZxids;
    this.chainHooks = {
      reconfigure: (request, zxid) => this.prepare(request, zxid, this.gate?.diskError),
      beforePrep: (prep) => {
        this.gate = new ReconfigGate(member, prep, onFailure);
        return this.gate;
      },
    };
  }

  /**
   * Validates a reconfig request and computes the new configuration.
   * @param diskError why this server could not persist a configuration now
   * @throws {KeeperException}
   */
  prepare(request: ReconfigRequest, zxid: Zxid, diskError: DiskError | null = null): NextConfiguration {
    const { id, membership, quorumSettings, quorumOptions, world } = this.member;
    const rules = { ...quorumOptions, standaloneEnabled: quorumSettings.standaloneEnabled };
    const followerIds = this.learners.synced.filter(({ isFollower }) => isFollower).map((follower) => follower.id);
    // A follower that has been demoted to observer stops acknowledging as soon as it learns of that.
    const participantIds = [id, ...followerIds].filter((each) => membership.roleOf(each) === 'participant');
    // Quorum TLS admits only members, so a new server must start as an observer. `AckQuorumCheck` completes its promotion.
    const observerIds = this.learners.synced
      .map((learner) => learner.id)
      .filter((each) => membership.roleOf(each) === 'observer');
    const availableIds = new Set([...participantIds, ...(quorumSettings.sslQuorum ? observerIds : [])]);
    try {
      const configuration = membership.validateReconfig(request.curConfigId, availableIds, (current) =>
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
  }

  /** @returns the packet to broadcast: the same one, unless it is the COMMIT or INFORM of the pending reconfiguration */
  withActivation(encoded: Buffer): Buffer {
    const { proposed } = this.member.membership;
    if (proposed === null) return encoded;
    const packet = decodePacket(peekRecord(encoded), 'leader');
    const designatedLeaderId = this.designatedLeader(proposed);
    if (packet.type === PacketType.commit && packet.zxid === proposed.version)
      return encodePacket({ ...packet, type: PacketType.commitAndActivate, designatedLeaderId });
    if (packet.type === PacketType.inform && packet.txn.zxid === proposed.version)
      return encodePacket({ ...packet, type: PacketType.informAndActivate, designatedLeaderId });
    return encoded;
  }

  /** Call this after a commit has been broadcast. If another server is designated, this one waits for its followers to leave. */
  onCommit(zxid: Zxid): void {
    const { id, membership, world, designateLeader } = this.member;
    const { proposed } = membership;
    this.gate?.onCommit();
    if (proposed?.version !== zxid) return;
    const leaderId = this.designatedLeader(proposed);
    membership.activate(proposed);
    world.log.info(`activated a new configuration, with server ${leaderId} as leader:\n${proposed.toText()}`);
    if (leaderId === id) return;
    if (this.gate) this.gate.isClosed = membership.weightOf(id) > 0;
    designateLeader(leaderId);
  }

  /** Only a follower that has logged the reconfiguration can succeed this server. */
  private designatedLeader({ version }: QuorumVerifier): ServerId {
    const { id, membership } = this.member;
    const successors = [...this.ackedZxids()].filter(([follower, acked]) => follower !== id && acked >= version);
    return membership.designatedLeader(id, new Map(successors));
  }
}
