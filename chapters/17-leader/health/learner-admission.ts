/**
 * Decides whether a server that has sent FOLLOWERINFO or OBSERVERINFO may join. Apache's leader checks the versions too.
 * The limit on unknown servers and the check for a duplicate `myid` are Zoowalk's own.
 */
import type { Connection } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import { isResponding, isSilent } from '#17-leader/health/duplicate-learner.js';
import type { LearnerProgress } from '#17-leader/learner-handler.js';
import { leaderTimeouts } from '#17-leader/lifecycle/leader-timeouts.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { type LearnerInfoPacket, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';

/** The limit on learners that are not in the configuration. */
const MAX_NON_MEMBERS = 100;

export class LearnerAdmission {
  private readonly member: EnsembleMember;
  /** In monotonic milliseconds. */
  private readonly admittedMs = new WeakMap<LearnerProgress, number>();
  private lastAssignedId = serverId(0n);

  constructor(member: EnsembleMember) {
    this.member = member;
  }

  /**
   * @returns the learner's ID; a learner without one is assigned a negative ID
   * @throws {ChannelError} if the learner may not join
   */
  identify(connection: Connection, { info }: LearnerInfoPacket, others: readonly LearnerProgress[]): ServerId {
    if (info === null) {
      this.lastAssignedId = serverId(this.lastAssignedId - 1n);
      return this.lastAssignedId;
    }
    const { serverId: id, protocolVersion, configVersion } = info;
    const { latest, allMembers } = this.member.membership;
    if (protocolVersion < PROTOCOL_VERSION)
      throw new ChannelError(`uses protocol version 0x${protocolVersion.toString(16)}, from before ZooKeeper 3.4`);
    if (configVersion > latest.version)
      throw new ChannelError(`has a newer configuration: 0x${hex(configVersion)}, not 0x${hex(latest.version)}`);
    if (!acceptClaim(connection, id))
      throw new ChannelError(`claims to be server ${id}, but its certificate does not name that server`);
    if (!allMembers.has(id) && others.filter((other) => !allMembers.has(other.id)).length >= MAX_NON_MEMBERS)
      throw new ChannelError('is not in the configuration, and too many such servers are already connected');
    if (id === this.member.id) throw duplicateIdError(id, 'which is this server');
    return id;
  }

  /** The connection with the same ID that may belong to another running server, if there is one. */
  findIncumbent(id: ServerId, synced: readonly LearnerProgress[]): LearnerProgress | null {
    const incumbent = synced.find((other) => other.id === id && !other.channel.isClosed);
    return incumbent === undefined || this.isAbandoned(incumbent) ? null : incumbent;
  }

  /** @throws {ChannelError} (as a rejection) if the incumbent keeps answering pings */
  async waitUntilGone({ id, channel }: LearnerProgress): Promise<void> {
    if (await isResponding(this.member.world.clock, leaderTimeouts(this.member).staleConnectionMs, channel))
      throw duplicateIdError(id, `which is connected from ${channel.remoteText} and responding`);
  }

  onAdmitted(learner: LearnerProgress): void {
    this.admittedMs.set(learner, this.member.world.clock.monotonicMs());
  }

  /**
   * A server votes only while it has no leader. If the one at the configured address has voted since this connection was
   * admitted, the connection is stale or belongs to a clone.
   */
  private isAbandoned(incumbent: LearnerProgress): boolean {
    const { world, lastVerifiedVotesMs } = this.member;
    const { voteToConnectMs, staleConnectionMs } = leaderTimeouts(this.member);
    const sinceMs = Math.max(this.admittedMs.get(incumbent) ?? 0, world.clock.monotonicMs() - voteToConnectMs);
    const hasVoted = (lastVerifiedVotesMs?.get(incumbent.id) ?? Number.NEGATIVE_INFINITY) > sinceMs;
    return hasVoted || isSilent(world.clock, staleConnectionMs, incumbent.channel);
  }
}

/** Why a server's older connection is closed. */
export const replacedError = ({ remoteText }: QuorumChannel): ChannelError =>
  new ChannelError(`opened a new connection from ${remoteText}`);

const duplicateIdError = (id: ServerId, detail: string): ChannelError =>
  new ChannelError(`claims to be server ${id}, ${detail}; two servers may have the same myid`);
