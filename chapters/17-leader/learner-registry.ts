/**
 * All who have come to a leader, or to a follower that looks after observers: from their first word until their connection
 * ends.
 */
import type { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import type { LearnerCounts, LearnerSet } from '#17-leader/leader-zookeeper-server.js';
import { LearnerHandler, type LearnerMaster } from '#17-leader/learner-handler.js';
import { ChannelError, QuorumChannel } from '#29-zab/quorum-channel.js';
import { peekPacket } from '#29-zab/quorum-packets.js';

/** Connections that have not said yet who they are; and learners that this configuration does not know. */
const MAX_UNKNOWN_LEARNERS = 100;

interface LearnerRegistryCallbacks {
  /** A server is gone, and has not connected again. */
  onDisconnect(id: ServerId): void;
  /** It is this server that can't go on. */
  onFailure(error: unknown): void;
}

export class LearnerRegistry implements LearnerSet {
  private readonly learnerMaster: LearnerMaster;
  private readonly callbacks: LearnerRegistryCallbacks;
  private readonly handlers = new Set<LearnerHandler>();
  /** Those who are sent what happens. */
  private readonly forwarding = new Set<LearnerHandler>();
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
    // A server says at once who it is; who has said nothing for the longest time is none.
    const unidentified = [...this.handlers].filter(({ id }) => id === null);
    if (unidentified.length > MAX_UNKNOWN_LEARNERS) unidentified[0]?.channel.close('has not said who it is');
  }

  /** @throws {ChannelError} there are too many of its kind */
  register(learner: LearnerHandler, id: ServerId | null): ServerId {
    if (id === null) {
      this.lastAssignedId = serverId(this.lastAssignedId - 1n);
      return this.lastAssignedId;
    }
    if (!acceptClaim(learner.connection, id)) {
      throw new ChannelError(`claims to be server ${id}, which its certificate does not name`);
    }
    const { allMembers } = this.learnerMaster.member.verifier;
    const nonMembers = [...this.handlers].filter((other) => other.id !== null && !allMembers.has(other.id));
    if (!allMembers.has(id) && nonMembers.length >= MAX_UNKNOWN_LEARNERS) {
      throw new ChannelError('is not in the configuration, as too many others');
    }
    for (const other of this.handlers) {
      if (other !== learner && other.id === id) other.channel.close('has connected again');
    }
    return id;
  }

  private remove(learner: LearnerHandler, error: unknown): void {
    const { id, channel } = learner;
    channel.close();
    this.handlers.delete(learner);
    this.forwarding.delete(learner);
    const isReplaced = [...this.handlers].some((other) => other.id === id);
    if (id !== null && !isReplaced) this.callbacks.onDisconnect(id);
    if (this.isClosed) return;
    const label = id === null ? `a server at ${channel.remoteText}` : `server ${id}`;
    if (error instanceof ChannelError) {
      this.learnerMaster.member.world.log.warn(`${label} is no longer with this server: it ${error.message}`);
    } else this.callbacks.onFailure(error);
  }

  /** All of them have to go, and whoever comes after them. */
  close(reason: string): void {
    this.isClosed = true;
    for (const { channel } of this.handlers) channel.close(reason);
  }

  // ------------------------------------------------------------------------------- what they are told

  /** Sends a PING to the learners that are synchronized. */
  ping(packet: Uint8Array): void {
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
   * The quorum needs its followers, however many come at once; observers can come later.
   * @throws {ChannelError} an observer, and too many servers are being brought up to date
   * @apache server.quorum.LearnerSyncThrottler
   */
  startForwarding(learner: LearnerHandler): void {
    const { maxConcurrentSnapSyncs, maxConcurrentDiffSyncs } = this.learnerMaster.member.quorumConfig;
    const limit = learner.needsSnapshot ? maxConcurrentSnapSyncs : maxConcurrentDiffSyncs;
    const syncing = [...this.forwarding].filter(
      ({ isSynced, needsSnapshot }) => !isSynced && needsSnapshot === learner.needsSnapshot,
    );
    if (!learner.isFollower && syncing.length >= limit) {
      throw new ChannelError(`has to come again: ${syncing.length} others are being brought up to date`);
    }
    this.forwarding.add(learner);
  }

  sendToFollowers(packet: Uint8Array): void {
    for (const { isFollower, channel } of this.forwarding) if (isFollower) channel.send(packet);
  }

  sendToObservers(packet: Buffer): void {
    let zxid: LearnerHandler['lastInformedZxid'] = null;
    for (const learner of this.forwarding) {
      if (learner.isFollower) continue;
      learner.channel.send(packet);
      zxid ??= peekPacket(packet).zxid;
      learner.lastInformedZxid = zxid;
    }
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
