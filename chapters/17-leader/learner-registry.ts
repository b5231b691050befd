/**
 * The learners that are connected to a leader or an observer master, from the moment they connect until they
 * disconnect.
 *
 * @apache server.quorum.Leader#learners, server.quorum.Leader#forwardingFollowers
 */

import { invariant } from '#00-introduction/invariant.js';
import type { Connection } from '#00-introduction/world.js';
import type { SessionId, Zxid } from '#06-network-protocol/ids.js';
import type { LearnerStats } from '#12-request-processors/request-chain.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { LearnerAdmission, replacedError } from '#17-leader/health/learner-admission.js';
import type { LearnerSet } from '#17-leader/leader-zookeeper-server.js';
import { LearnerHandler, type LearnerMaster, type LearnerProgress } from '#17-leader/learner-handler.js';
import { LearnerTraffic } from '#17-leader/stats/learner-traffic.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError, QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type LearnerInfoPacket, PacketType } from '#29-zab/quorum-packets.js';

const MAX_UNIDENTIFIED_CONNECTIONS = 100;

interface LearnerRegistryOptions {
  /** Only the leader can count a follower's ACKs. */
  readonly acceptsFollowers: boolean;
  onDisconnect(learner: LearnerProgress): void;
  /** A handler failed because of this server, not because of its learner. */
  onFailure(error: unknown): void;
}

export class LearnerRegistry implements LearnerSet {
  private readonly master: LearnerMaster;
  private readonly options: LearnerRegistryOptions;
  private readonly admission: LearnerAdmission;
  /** Oldest first. A connection has no record until its learner has identified itself. */
  private readonly connections = new Map<QuorumChannel, LearnerProgress | null>();
  /** The learners that receive the broadcast, including those that are still synchronizing. */
  private readonly forwarding = new Set<LearnerProgress>();
  private isClosed = false;

  constructor(master: LearnerMaster, options: LearnerRegistryOptions) {
    this.master = master;
    this.options = options;
    this.admission = new LearnerAdmission(master.member);
  }

  get all(): LearnerProgress[] {
    return [...this.connections.values()].filter((learner) => learner !== null);
  }

  /** The learners that have acknowledged NEWLEADER. */
  get synced(): LearnerProgress[] {
    return this.all.filter(({ phase }) => phase === 'broadcast');
  }

  get syncedIds(): ServerId[] {
    return this.synced.map(({ id }) => id);
  }

  get observerStats(): LearnerStats[] {
    return this.synced.flatMap(({ isFollower, traffic }) => (isFollower ? [] : traffic));
  }

  // --------------------------------------------------------------------------------------- joining and leaving

  accept(connection: Connection): void {
    const channel = new QuorumChannel(this.master.member.world.clock);
    channel.attach(connection);
    if (this.isClosed) {
      channel.close();
      return;
    }
    this.connections.set(channel, null);
    const handler = new LearnerHandler(channel, this.master);
    handler.run((info) => this.register(connection, channel, info)).catch((error) => this.remove(channel, error));
    // A real server identifies itself immediately, so the oldest silent connection is the least likely to be one.
    const unidentified = [...this.connections.keys()].filter((each) => this.connections.get(each) === null);
    if (unidentified.length > MAX_UNIDENTIFIED_CONNECTIONS) unidentified[0]?.close('did not identify itself');
  }

  /** @throws {ChannelError} (as a rejection) if the learner may not join */
  private async register(
    connection: Connection,
    channel: QuorumChannel,
    info: LearnerInfoPacket,
  ): Promise<LearnerProgress> {
    const isFollower = info.type === PacketType.followerInfo;
    if (isFollower && !this.options.acceptsFollowers)
      throw new ChannelError('tried to follow this server, which is not the leader');
    const id = this.admission.identify(connection, info, this.all);
    const incumbent = this.admission.findIncumbent(id, this.synced);
    // Without a yield in the usual case, so that the next learner's registration sees this ID.
    if (incumbent !== null) {
      await this.admission.waitUntilGone(incumbent);
      if (channel.isClosed) throw new ChannelError('closed the connection');
    }
    // Synchronization may truncate what the old connection acknowledged, so those ACKs must stop counting first.
    for (const old of this.all) if (old.id === id) this.remove(old.channel, replacedError(channel));
    const traffic = new LearnerTraffic(id, channel, this.master.member);
    const learner: LearnerProgress = { id, isFollower, channel, traffic, phase: 'discovery', needsSnapshot: false };
    this.admission.onAdmitted(learner);
    this.connections.set(channel, learner);
    return learner;
  }

  /**
   * Adds a learner to the broadcast. Only observers are throttled, because the quorum needs every follower.
   * @throws {ChannelError} if the learner is an observer and too many servers are already synchronizing
   * @apache server.quorum.LearnerSyncThrottler
   */
  startForwarding(learner: LearnerProgress): void {
    invariant('forwarding-starts-during-synchronization', learner.phase === 'synchronization');
    if (learner.channel.isClosed) throw new ChannelError('closed the connection');
    invariant('one-progress-record-per-server', this.all.filter(({ id }) => id === learner.id).length === 1);
    const { metrics, quorumSettings } = this.master.member;
    if (learner.needsSnapshot) metrics.snapCount++;
    else metrics.diffCount++;
    const limit = learner.needsSnapshot ? quorumSettings.maxConcurrentSnapSyncs : quorumSettings.maxConcurrentDiffSyncs;
    const syncing = [...this.forwarding].filter(
      ({ phase, needsSnapshot }) => phase === 'synchronization' && needsSnapshot === learner.needsSnapshot,
    );
    if (!learner.isFollower && syncing.length >= limit) {
      throw new ChannelError(
        `must retry later: the limit of concurrent synchronizations is reached (${syncing.length} in progress)`,
      );
    }
    this.forwarding.add(learner);
    (learner.needsSnapshot ? metrics.inflightSnaps : metrics.inflightDiffs).add(syncing.length + 1);
  }

  private remove(channel: QuorumChannel, error: unknown): void {
    const learner = this.connections.get(channel);
    channel.close();
    // A connection that was replaced is removed again when its handler ends.
    if (!this.connections.delete(channel) && error instanceof ChannelError) return;
    if (learner) {
      this.forwarding.delete(learner);
      this.options.onDisconnect(learner);
    }
    if (this.isClosed) return;
    const label = learner ? `server ${learner.id}` : `a server at ${channel.remoteText}`;
    if (error instanceof ChannelError)
      this.master.member.world.log.warn(`${label} is disconnected: it ${error.message}`);
    else this.options.onFailure(error);
  }

  /** Disconnects all learners and refuses new ones. */
  close(reason: string): void {
    this.isClosed = true;
    for (const channel of this.connections.keys()) channel.close(reason);
  }

  // --------------------------------------------------------------------------------------------------- sending

  sendToFollowers(packet: Uint8Array): void {
    for (const { isFollower, channel } of this.forwarding) if (isFollower) channel.send(packet);
  }

  sendToObservers(packet: Uint8Array): void {
    for (const { isFollower, channel } of this.forwarding) if (!isFollower) channel.send(packet);
  }

  /** Sends a PING to the learners that are synchronized. */
  ping(zxid: Zxid): void {
    const packet = encodePacket({ type: PacketType.ping, zxid });
    for (const { channel } of this.synced) channel.send(packet);
  }

  /**
   * Zoowalk only. Has learners close a session's previous connection. They match commits by session and xid, and could
   * otherwise answer a late write on it with the result of a write from the new connection.
   */
  notifyMove(zxid: Zxid, movedSession: SessionId, isAffected: (learner: LearnerProgress) => boolean): void {
    const packet = encodePacket({ type: PacketType.ping, zxid, movedSession });
    for (const learner of this.synced) if (isAffected(learner)) learner.channel.send(packet);
  }
}
