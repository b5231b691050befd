/**
 * All who have come to a leader, or to a follower that looks after observers: from their first word until their connection
 * ends.
 */
import type { Buffer } from 'node:buffer';
import type { Connection } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import { type ServerId, serverId } from '#14-leader-election/server-id.js';
import { acceptClaim } from '#15-fast-leader-election/connections/peer-identity.js';
import type { Audience, AudienceCounts } from '#17-leader/leader-zookeeper-server.js';
import { LearnerHandler, type MasterOfLearners } from '#17-leader/learner-handler.js';
import { ChannelError, QuorumChannel } from '#29-zab/quorum-channel.js';
import { headOf } from '#29-zab/quorum-packets.js';

/** Connections that have not said yet who they are; and learners that this configuration does not know. */
const MAX_UNKNOWN = 100;

interface Departures {
  /** A server is gone, and has not connected again. */
  left(id: ServerId): void;
  /** It is this server that can't go on. */
  failed(error: unknown): void;
}

export class Learners implements Audience {
  private readonly master: MasterOfLearners;
  private readonly departures: Departures;
  private readonly all = new Set<LearnerHandler>();
  /** Those who are sent what happens. */
  private readonly informed = new Set<LearnerHandler>();
  private lastGivenId = serverId(0n);
  private isOver = false;

  constructor(master: MasterOfLearners, departures: Departures) {
    this.master = master;
    this.departures = departures;
  }

  accept(connection: Connection): void {
    const channel = new QuorumChannel(this.master.member.world.clock);
    channel.attach(connection);
    if (this.isOver) {
      channel.close();
      return;
    }
    const learner = new LearnerHandler(connection, channel, this.master);
    this.all.add(learner);
    learner.run().catch((error) => this.gone(learner, error));
    // A server says at once who it is; who has said nothing for the longest time is none.
    const silent = [...this.all].filter(({ id }) => id === null);
    if (silent.length > MAX_UNKNOWN) silent[0]?.channel.close('has not said who it is');
  }

  /** @throws {ChannelError} there are too many of its kind */
  introduced(learner: LearnerHandler, id: ServerId | null): ServerId {
    if (id === null) {
      this.lastGivenId = serverId(this.lastGivenId - 1n);
      return this.lastGivenId;
    }
    if (!acceptClaim(learner.connection, id)) {
      throw new ChannelError(`claims to be server ${id}, which its certificate does not name`);
    }
    const { allMembers } = this.master.member.verifier;
    const strangers = [...this.all].filter((other) => other.id !== null && !allMembers.has(other.id));
    if (!allMembers.has(id) && strangers.length >= MAX_UNKNOWN) {
      throw new ChannelError('is not in the configuration, as too many others');
    }
    for (const other of this.all) {
      if (other !== learner && other.id === id) other.channel.close('has connected again');
    }
    return id;
  }

  private gone(learner: LearnerHandler, error: unknown): void {
    const { id, channel } = learner;
    channel.close();
    this.all.delete(learner);
    this.informed.delete(learner);
    const isReplaced = [...this.all].some((other) => other.id === id);
    if (id !== null && !isReplaced) this.departures.left(id);
    if (this.isOver) return;
    const who = id === null ? `a server at ${channel.remoteText}` : `server ${id}`;
    if (error instanceof ChannelError) {
      this.master.member.world.log.warn(`${who} is no longer with this server: it ${error.message}`);
    } else this.departures.failed(error);
  }

  /** All of them have to go, and whoever comes after them. */
  close(why: string): void {
    this.isOver = true;
    for (const { channel } of this.all) channel.close(why);
  }

  // ------------------------------------------------------------------------------- what they are told

  /** Sends a PING to the learners that are synchronized. */
  ping(packet: Uint8Array): void {
    for (const { isInStep, channel } of this.all) if (isInStep) channel.send(packet);
  }

  /** Disconnects the followers that have left a proposal unacknowledged for `syncLimit`. */
  dropLagging(lastProposed: Zxid): void {
    for (const learner of this.all) learner.enforceSyncLimit(lastProposed);
  }

  get syncedIds(): ServerId[] {
    return [...this.all].flatMap(({ isInStep, id }) => (isInStep && id !== null ? [id] : []));
  }

  /** When the synchronization of any follower last made progress, in monotonic milliseconds. */
  get lastFollowerTransferMs(): number {
    const followers = [...this.all].filter(({ isFollower }) => isFollower);
    return Math.max(...followers.map(({ channel }) => channel.lastTransferMs));
  }

  /**
   * The quorum needs its followers, however many come at once; observers can come later.
   * @throws {ChannelError} an observer, and too many servers are being brought up to date
   * @apache server.quorum.LearnerSyncThrottler
   */
  keepInformed(learner: LearnerHandler): void {
    const { maxConcurrentSnapSyncs, maxConcurrentDiffSyncs } = this.master.member.limits;
    const limit = learner.getsTree ? maxConcurrentSnapSyncs : maxConcurrentDiffSyncs;
    const others = [...this.informed].filter(({ isInStep, getsTree }) => !isInStep && getsTree === learner.getsTree);
    if (!learner.isFollower && others.length >= limit) {
      throw new ChannelError(`has to come again: ${others.length} others are being brought up to date`);
    }
    this.informed.add(learner);
  }

  toFollowers(packet: Uint8Array): void {
    for (const { isFollower, channel } of this.informed) if (isFollower) channel.send(packet);
  }

  toObservers(packet: Buffer): void {
    let zxid: LearnerHandler['lastInformedZxid'] = null;
    for (const learner of this.informed) {
      if (learner.isFollower) continue;
      learner.channel.send(packet);
      zxid ??= headOf(packet).zxid;
      learner.lastInformedZxid = zxid;
    }
  }

  get followers(): ReadonlySet<ServerId> {
    const inStep = [...this.all].filter(({ isFollower, isInStep }) => isFollower && isInStep);
    return new Set(inStep.flatMap(({ id }) => id ?? []));
  }

  get syncedObservers(): readonly LearnerHandler[] {
    return [...this.all].filter(({ isFollower, isInStep }) => !isFollower && isInStep);
  }

  get counts(): AudienceCounts {
    const { votingMembers } = this.master.member.verifier;
    const inStep = [...this.all].filter(({ isInStep }) => isInStep);
    const logging = inStep.filter(({ isFollower }) => isFollower);
    const followers = logging.filter(({ id }) => id !== null && votingMembers.has(id)).length;
    const observers = inStep.length - logging.length;
    return { followers, nonVotingFollowers: logging.length - followers, observers };
  }
}
