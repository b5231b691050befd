/**
 * A learner's side of Zab, from the end of an election until it loses its leader. A learner is a follower or an observer,
 * which receives the committed transactions but does not vote.
 *
 *     phase             the learner sends           the leader sends
 *     discovery         FOLLOWERINFO (CEPOCH)       LEADERINFO (NEWEPOCH)
 *                       ACKEPOCH (ACK-E)
 *     synchronization                               its history, then NEWLEADER
 *                       ACK (ACK-LD)                UPTODATE (COMMIT-LD)
 *     broadcast                                     PROPOSAL
 *                       ACK                         COMMIT
 *
 * The names in parentheses are those of the Zab paper.
 *
 * @apache server.quorum.Learner, server.quorum.Follower#followLeader, server.quorum.Observer#observeLeader
 */

import { invariant } from '#00-introduction/invariant.js';
import { NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import type { Vote } from '#14-leader-election/vote.js';
import { syncWithLeader } from '#16-leader-follower-sync/synchronization.js';
import { SyncTap } from '#18-follower/extensions/sync-tap.js';
import { LeaderConnector, type Upstream } from '#18-follower/leader-connector.js';
import type { LearnerBehavior } from '#18-follower/learner-role.js';
import { LearnerZooKeeperServer, recordSyncTime } from '#18-follower/learner-zookeeper-server.js';
import { encodePacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError, type QuorumChannel } from '#29-zab/channel/quorum-channel.js';
import { type EnsembleMember, initLimitMs, type Role, syncLimitMs } from '#29-zab/member/ensemble-member.js';
import { LogStalledError } from '#29-zab/member/member-log.js';
import { acceptEpoch } from '#29-zab/new-epoch.js';
import { PacketType, PROTOCOL_VERSION } from '#29-zab/quorum-packets.js';
import { OutOfOrderError } from '#31-two-phase-commit-in-zookeeper/pending-txns.js';

export class Learner implements Role {
  /** What this server keeps from one role to the next: its database, its epochs and its settings. */
  private readonly member: EnsembleMember;
  /** The result of the election. */
  private readonly vote: Vote;
  /** Supplies what differs between a follower and an observer. */
  private readonly behavior: LearnerBehavior;
  /** Dials the leader, with retries and backoff, until it replies to the first packet. */
  private readonly connector: LeaderConnector;

  constructor(member: EnsembleMember, vote: Vote, behavior: LearnerBehavior) {
    this.member = member;
    this.vote = vote;
    this.behavior = behavior;
    this.connector = new LeaderConnector(member, behavior.masterAddresses(member, vote.leader));
  }

  /** Resolves when this server has lost its leader and needs a new election. */
  async run(): Promise<void> {
    const { database, epochs } = this.member;
    let upstream: Upstream | null = null;
    try {
      upstream = await this.joinLeader();
      await this.broadcast(upstream);
    } catch (error) {
      this.logOrRethrow(error);
    } finally {
      this.connector.stop();
      // Logged proposals are part of this server's history, and the next leader decides whether they survive.
      await database.applyUncommitted(upstream?.pendingTxns.uncommitted ?? []);
      // An interrupted synchronization may have logged transactions of a later epoch than the current one.
      epochs.advanceToZxid(database.lastAppendedZxid);
    }
  }

  /** Closes the connection, which ends `run` in any phase. */
  stop(): void {
    this.connector.stop();
  }

  /** @returns the connection to the leader, whose history this server now shares */
  private async joinLeader(): Promise<Upstream> {
    const { member } = this;
    const startMs = member.world.clock.monotonicMs();
    let upstream = await this.discoverAndSync(member.database.lastAppendedZxid);
    // A server that cannot truncate its log as the leader demands starts over. Reporting an empty log gets it a snapshot.
    upstream ??= await this.discoverAndSync(NO_ZXID);
    if (upstream === null) throw new ChannelError('did not send a snapshot to a server with an empty log');
    recordSyncTime(member, this.behavior.mode, startMs);
    return upstream;
  }

  /** @returns null if the leader demands a truncation that this server cannot perform */
  private async discoverAndSync(lastZxid: Zxid): Promise<Upstream | null> {
    const { member } = this;

    // Phase 1, discovery: learn the new epoch, and promise never to follow a leader of an earlier one.
    const connection = await this.connector.connectToLeader((channel) => this.sendLearnerInfo(channel));
    const { masterId, channel } = connection;
    channel.setReadTimeoutMs(initLimitMs(member));
    const epoch = await acceptEpoch(channel, member.epochs, lastZxid);
    // The leader is trusted with any size: its znodes may be larger than this server accepts from clients.
    channel.setMaxPacketBytes(Number.MAX_SAFE_INTEGER);

    // Phase 2, synchronization: adopt the leader's history.
    // The tap attaches itself to the channel, to send keep-alive packets and to notice changes of membership.
    const tap = new SyncTap(connection, member, this.vote.leader);
    if (member.quorumSettings.reconfigEnabled) await tap.readAhead();
    const pendingTxns = await syncWithLeader(channel, member, epoch);
    tap.finish();
    if (pendingTxns === null) return null;
    invariant('synchronized-learner-is-in-the-epoch-of-its-leader', member.epochs.current === epoch);
    return { masterId, channel, epoch, pendingTxns, reconfig: tap.reconfig };
  }

  /** Reports the last epoch that this server has accepted, so that the leader can choose a later one. */
  private sendLearnerInfo(channel: QuorumChannel): void {
    const { id, verifier, epochs } = this.member;
    const type = this.behavior.mode === 'follower' ? PacketType.followerInfo : PacketType.observerInfo;
    const info = { serverId: id, protocolVersion: PROTOCOL_VERSION, configVersion: verifier.version };
    channel.send(encodePacket({ type, acceptedEpoch: epochs.accepted, info }));
  }

  /**
   * Phase 3, broadcast: serves clients, and passes each of the leader's packets to the role, a `Follower` or an `Observer`.
   * It ends only with an error, for example when the leader has been silent for `syncLimit` ticks.
   */
  private async broadcast(upstream: Upstream): Promise<void> {
    const { member } = this;
    const { channel, epoch, pendingTxns } = upstream;
    const server = new LearnerZooKeeperServer(member, this.behavior, upstream);
    const { role } = server;
    try {
      // From here on, this server's replies to looking servers name the new epoch.
      member.onEpochEstablished(epoch);
      server.start();
      // Synchronization logged only committed transactions. The leader may still need an ACK for the other proposals,
      // which a follower sends once they are durable, as for any later proposal.
      for (const txn of pendingTxns.uncommitted) server.log.add(txn);
      member.world.log.info(`serving clients as ${this.behavior.mode}, in epoch ${epoch}`);
      channel.setReadTimeoutMs(syncLimitMs(member));
      await channel.readPackets(
        (packet) => {
          role.processPacket(packet);
          server.afterPacket(packet);
        },
        // The replies to clients go out together, after all the packets that have arrived so far.
        () => server.onBatchDone(),
      );
    } catch (error) {
      // If the leader has dropped this server because of its disk, the disk is what the operator needs to hear about.
      if (error instanceof ChannelError) server.throwIfLogStalled();
      throw error;
    } finally {
      await server.stop();
    }
  }

  /** A stalled disk, a lost connection and a protocol violation are the ordinary ways for this role to end. */
  private logOrRethrow(error: unknown): void {
    const { connector, vote } = this;
    const { log } = this.member.world;
    if (error instanceof LogStalledError) {
      log.warn(`stopped ${vote.state}: ${error.message}`);
      return;
    }
    if (!(error instanceof ChannelError) && !(error instanceof OutOfOrderError)) throw error;
    if (connector.isStopped) return;
    log.warn(`stopped ${vote.state}: server ${connector.masterId ?? vote.leader} ${error.message}`);
  }
}
