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
import { requestedConfiguration } from '#25-production-ensemble/reconfig-request.js';
import { epochOf } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { encodePacket, epochZxid, headOf, PacketType } from '#29-zab/quorum-packets.js';

export class ConfigurationChange {
  private readonly member: EnsembleMember;
  private readonly followers: () => ReadonlySet<ServerId>;
  /** What each server has acknowledged since the change was proposed. */
  private readonly acknowledged = new Map<ServerId, Zxid>();

  /** @param followers those that log what is proposed, and have all that came before */
  constructor(member: EnsembleMember, followers: () => ReadonlySet<ServerId>) {
    this.member = member;
    this.followers = followers;
  }

  /**
   * @param diskError why this server could not write another configuration now
   * @throws {KeeperException}
   */
  decide(request: ReconfigRequest, zxid: Zxid, diskError: DiskError | null = null): NextConfiguration {
    const { id, membership, limits, quorumOptions, world } = this.member;
    const rules = { ...quorumOptions, standaloneEnabled: limits.standaloneEnabled };
    // One that has yet to hear that it observes will cease to log as soon as it does.
    const logging = [id, ...this.followers()].filter((server) => membership.roleOf(server) === 'participant');
    try {
      const configuration = membership.decide(request.curConfigId, new Set(logging), (inForce) =>
        requestedConfiguration(request, inForce, zxid, rules),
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
    if (diskError !== null && !configuration.equals(membership.inForce)) {
      world.log.error('the ensemble stays as it is: this server can’t write down another list of servers', diskError);
      throw KeeperException.of(ErrorCode.SystemError);
    }
    membership.propose(configuration);
    world.log.info(`another configuration is proposed:\n${configuration.toText()}`);
    this.acknowledged.clear();
  }

  /** A server has a transaction on disk. */
  hears(id: ServerId, last: Zxid): void {
    if (this.member.membership.proposed !== null) this.acknowledged.set(id, last);
  }

  /** @returns a packet as it is sent: the commit of the change says more than others */
  announce(packet: Buffer): Buffer {
    const { proposed } = this.member.membership;
    if (proposed === null) return packet;
    const { type, zxid, data } = headOf(packet);
    if (zxid !== proposed.version || (type !== PacketType.commit && type !== PacketType.inform)) return packet;
    const leader = Buffer.alloc(8);
    leader.writeBigInt64BE(this.nextLeader());
    if (type === PacketType.commit) return encodePacket(PacketType.commitAndActivate, zxid, leader);
    return encodePacket(PacketType.informAndActivate, zxid, Buffer.concat([leader, data]));
  }

  /** All have been told. If another server leads from now on, this one goes on until its followers have gone there. */
  committed(zxid: Zxid): void {
    const { id, membership, world, designate } = this.member;
    const { proposed } = membership;
    if (proposed?.version !== zxid) return;
    const leader = this.nextLeader();
    membership.activate(proposed);
    world.log.info(`another configuration is in force, under server ${leader}:\n${proposed.toText()}`);
    if (leader !== id) designate(leader);
  }

  private nextLeader(): ServerId {
    const followers = this.followers();
    const present = new Map([...this.acknowledged].filter(([id]) => followers.has(id)));
    return this.member.membership.nextLeader(this.member.id, present);
  }
}

/**
 * The servers of a zoo.cfg have no version until somebody leads. With the epoch as theirs, they go before those of a server that
 * is new and may know only some of the others.
 */
export function numberFirstConfiguration({ membership, limits, quorumOptions }: EnsembleMember, epoch: bigint): void {
  if (!limits.reconfigEnabled || membership.newest.version !== 0n) return;
  membership.propose(withVersion(membership.inForce, epochZxid(epoch), quorumOptions));
}

/**
 * A new epoch has to be later than this one. The version of a change is its zxid, and only a later version counts; but after the
 * way back to a backup, the data and their epochs are older than the configuration, which lies elsewhere. A snapshot that is
 * being restored may be of any epoch.
 */
export function lastUsedEpoch({ epochs, membership, limits, restore }: EnsembleMember): bigint {
  // The first configuration of an epoch is before all of its transactions.
  const ofChange = limits.reconfigEnabled ? epochOf((membership.newest.version - 1n) as Zxid) : 0n;
  return [ofChange, restore?.lastEpoch ?? 0n].reduce((a, b) => (a > b ? a : b), epochs.accepted);
}
