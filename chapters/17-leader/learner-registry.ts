/**
 * The learners that are connected to a leader or an observer master, from the moment they connect until they
 * disconnect.
 *
 * @apache server.quorum.Leader#learners, server.quorum.Leader#forwardingFollowers
 */
import type { Buffer } from 'node:buffer';
import { invariant } from '#00-introduction/invariant.js';
import type { Connection } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import { isResponding, isSilent } from '#17-leader/health/duplicate-learner.js';
import type { LearnerCounts, LearnerSet } from '#17-leader/leader-zookeeper-server.js';
import { LearnerHandler, type LearnerMaster } from '#17-leader/learner-handler.js';
import { encodePacket } from '#29-zab/packet-codec.js';
import { ChannelError, QuorumChannel } from '#29-zab/quorum-channel.js';
import { PacketType } from '#29-zab/quorum-packets.js';

/**
 * The limit on connections that have not identified themselves, and separately on learners that are not in the
 * configuration.
 */
const MAX_UNKNOWN_LEARNERS = 100;

/** How long after its last vote a server may take to connect to the leader that it has found. */
const VOTE_TO_CONNECT_MS = 5000;

interface LearnerRegistryCallbacks {
  /** A learner has disconnected and has no newer connection. */
  onDisconnect(id: ServerId): void;
  /** A handler failed because of this server, not because of its learner. */
  onFailure(error: unknown): void;
}

export class LearnerRegistry implements LearnerSet {
  private readonly learnerMaster: LearnerMaster;
  private readonly callbacks: LearnerRegistryCallbacks;
  private readonly handlers = new Set<LearnerHandler>();
  /** The learners that receive the broadcast, including those that are still synchronizing. */
  private readonly forwarding = new Set<LearnerHandler>();
  /** In monotonic milliseconds. */
  private readonly admittedMs = new WeakMap<LearnerHandler, number>();
  private lastAssignedId = serverId(0n);
  private isClosed = false;

  constructor(learnerMaster: LearnerMaster, callbacks: LearnerRegistryCallbacks) {
    this.learnerMaster = learnerMaster;
    this.callbacks = callbacks;
  }

  accept(connection: Connection): void {
    const channel = new QuorumChannel(this.learnerMaster.member.world.clock);
    channel.attach(connection);
    if (this.isClosed) {
      channel.close();
      return;
    }
    const learner = new LearnerHandler(connection, channel, this.learnerMaster);
    this.handlers.add(learner);
    learner.run().catch((error) => this.remove(learner, error));
    // A real server identifies itself immediately, so the oldest silent connection is the least likely to be one.
    const unidentified = [...this.handlers].filter(({ id }) => id === null);
    if (unidentified.length > MAX_UNKNOWN_LEARNERS) unidentified[0]?.channel.close('did not identify itself');
  }

  /**
   * Admits a learner that has identified itself, and closes any older connection from the same server.
   * @returns its id; a learner without one is assigned a negative id
   * @throws {ChannelError} if its certificate does not match, another running server has its id, or too many learners
   * are not in the configuration
   */
  register(learner: LearnerHandler, id: ServerId | null): ServerId | Promise<ServerId> {
    if (id === null) {
      this.lastAssignedId = serverId(this.lastAssignedId - 1n);
      return this.lastAssignedId;
    }
    if (!acceptClaim(learner.connection, id)) {
      throw new ChannelError(`claims to be server ${id}, but its certificate does not name that server`);
    }
    const { allMembers } = this.learnerMaster.member.verifier;
    const nonMembers = [...this.handlers].filter((other) => other.id !== null && !allMembers.has(other.id));
    if (!allMembers.has(id) && nonMembers.length >= MAX_UNKNOWN_LEARNERS) {
      throw new ChannelError('is not in the configuration, and too many such servers are already connected');
    }
    if (id === this.learnerMaster.member.id) throw duplicateIdError(id, 'which is this server');
    const incumbent = [...this.handlers].find((other) => other.id === id && other.isSynced && !other.channel.isClosed);
    if (incumbent === undefined || this.isAbandoned(incumbent, id)) return this.admit(learner, id);
    return this.admitUnlessDuplicate(learner, id, incumbent);
  }

  /**
   * A server votes only while it has no leader. If the one at the configured address has voted since this connection was
   * admitted, the connection is stale or belongs to a clone.
   */
  private isAbandoned(incumbent: LearnerHandler, id: ServerId): boolean {
    const { world, serverConfig, lastVerifiedVotesMs } = this.learnerMaster.member;
    const sinceMs = Math.max(this.admittedMs.get(incumbent) ?? 0, world.clock.monotonicMs() - VOTE_TO_CONNECT_MS);
    const hasVoted = (lastVerifiedVotesMs?.get(id) ?? Number.NEGATIVE_INFINITY) > sinceMs;
    return hasVoted || isSilent(world.clock, serverConfig.tickTimeMs, incumbent.channel);
  }

  private async admitUnlessDuplicate(
    learner: LearnerHandler,
    id: ServerId,
    incumbent: LearnerHandler,
  ): Promise<ServerId> {
    const { world, serverConfig } = this.learnerMaster.member;
    if (await isResponding(world.clock, serverConfig.tickTimeMs, incumbent.channel))
      throw duplicateIdError(id, `which is connected from ${incumbent.channel.remoteText} and responding`);
    if (learner.channel.isClosed) throw new ChannelError('closed the connection');
    return this.admit(learner, id);
  }

  private admit(learner: LearnerHandler, id: ServerId): ServerId {
    const reason = `opened a new connection from ${learner.channel.remoteText}. If this repeats, two servers may have the same myid`;
    for (const other of this.handlers) if (other !== learner && other.id === id) other.channel.close(reason);
    this.admittedMs.set(learner, this.learnerMaster.member.world.clock.monotonicMs());
    return id;
  }

  private remove(learner: LearnerHandler, error: unknown): void {
    const { id, channel } = learner;
    channel.close();
    this.handlers.delete(learner);
    this.forwarding.delete(learner);
    this.learnerMaster.throttle?.remove(learner);
    const isReplaced = [...this.handlers].some((other) => other.id === id);
    if (id !== null && !isReplaced) this.callbacks.onDisconnect(id);
    if (this.isClosed) return;
    const label = id === null ? `a server at ${channel.remoteText}` : `server ${id}`;
    if (error instanceof ChannelError) {
      this.learnerMaster.member.world.log.warn(`${label} is disconnected: it ${error.message}`);
    } else this.callbacks.onFailure(error);
  }

  /** Disconnects all learners and refuses new ones. */
  close(reason: string): void {
    this.isClosed = true;
    for (const { channel } of this.handlers) channel.close(reason);
  }

  // --------------------------------------------------------------------------------------- broadcast

  /** Sends a PING to the learners that are synchronized. */
  ping(zxid: Zxid): void {
    const packet = encodePacket({ type: PacketType.ping, zxid });
    for (const { isSynced, channel } of this.handlers) if (isSynced) channel.send(packet);
  }

  /** Disconnects the followers that have left a proposal unacknowledged for `syncLimit`. */
  disconnectLaggingFollowers(lastProposedZxid: Zxid): void {
    for (const learner of this.handlers) learner.enforceSyncLimit(lastProposedZxid);
  }

  get syncedIds(): ServerId[] {
    return [...this.handlers].flatMap(({ isSynced, id }) => (isSynced && id !== null ? [id] : []));
  }

  /** When the synchronization of any follower last made progress, in monotonic milliseconds. */
  get lastFollowerTransferMs(): number {
    const followers = [...this.handlers].filter(({ isFollower }) => isFollower);
    return Math.max(...followers.map(({ channel }) => channel.lastTransferMs));
  }

  /**
   * Adds a learner to the broadcast. Only observers are throttled, because the quorum needs every follower.
   * @throws {ChannelError} if the learner is an observer and too many servers are already synchronizing
   * @apache server.quorum.LearnerSyncThrottler
   */
  startForwarding(learner: LearnerHandler): void {
    invariant('forwarding-starts-during-synchronization', learner.phase === 'synchronization');
    const { maxConcurrentSnapSyncs, maxConcurrentDiffSyncs } = this.learnerMaster.member.quorumSettings;
    const limit = learner.needsSnapshot ? maxConcurrentSnapSyncs : maxConcurrentDiffSyncs;
    const syncing = [...this.forwarding].filter(
      ({ isSynced, needsSnapshot }) => !isSynced && needsSnapshot === learner.needsSnapshot,
    );
    if (!learner.isFollower && syncing.length >= limit) {
      throw new ChannelError(
        `must retry later: the limit of concurrent synchronizations is reached (${syncing.length} in progress)`,
      );
    }
    this.forwarding.add(learner);
    const { inflightSnaps, inflightDiffs } = this.learnerMaster.member.metrics;
    (learner.needsSnapshot ? inflightSnaps : inflightDiffs).add(syncing.length + 1);
  }

  sendToFollowers(packet: Uint8Array): void {
    for (const { isFollower, channel } of this.forwarding) if (isFollower) channel.send(packet);
  }

  sendToObservers(packet: Buffer): void {
    for (const { isFollower, channel } of this.forwarding) if (!isFollower) channel.send(packet);
  }

  get syncedFollowerIds(): ReadonlySet<ServerId> {
    const synced = [...this.handlers].filter(({ isFollower, isSynced }) => isFollower && isSynced);
    return new Set(synced.flatMap(({ id }) => id ?? []));
  }

  get syncedObservers(): readonly LearnerHandler[] {
    return [...this.handlers].filter(({ isFollower, isSynced }) => !isFollower && isSynced);
  }

  get counts(): LearnerCounts {
    const { votingMembers } = this.learnerMaster.member.verifier;
    const synced = [...this.handlers].filter(({ isSynced }) => isSynced);
    const allFollowers = synced.filter(({ isFollower }) => isFollower);
    const followers = allFollowers.filter(({ id }) => id !== null && votingMembers.has(id)).length;
    const observers = synced.length - allFollowers.length;
    return { followers, nonVotingFollowers: allFollowers.length - followers, observers };
  }
}

const duplicateIdError = (id: ServerId, detail: string): ChannelError =>
  new ChannelError(`claims to be server ${id}, ${detail}; two servers may have the same myid`);
