/**
 * The observer role: a learner without a vote. An observer receives a transaction only once it is committed, so no
 * write ever waits for it, and an ensemble can have as many observers as its reads require.
 *
 *     follower   ← PROPOSAL   → ACK   ← COMMIT     its ACK may complete the quorum
 *     observer                        ← INFORM     it only learns the outcome
 *
 * It need not connect to the leader. A follower also sees every commit, and has less to do.
 *
 * @apache server.quorum.Observer, server.quorum.ObserverZooKeeperServer
 */

import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { leaderAddresses, type MasterAddress } from '#18-follower/leader-connector.js';
import type { LearnerBehavior, LearnerContext, LearnerRole } from '#18-follower/learner-role.js';
import { decodePacket, encodePacket, unexpectedPacket } from '#29-zab/channel/packet-codec.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { type HandshakePacket, PacketType } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { shuffled } from '#runtime/shuffled.js';

/** With `syncEnabled=false`, the log is fsynced about once a second, in large batches. */
const LAZY_FSYNC_SETTINGS = { maxBatchSize: 0, flushDelayMs: 1000, maxWriteQueuePollTimeMs: 1000 };
/** When more than this is waiting to be logged, the disk cannot keep up. */
const MAX_UNSYNCED_BYTES = 0x400_0000;

export const observerBehavior: LearnerBehavior = {
  mode: 'observer',
  masterAddresses: (member, leaderId) => observerMasterAddresses(member, leaderId),
  batchSettings: ({ quorumSettings }) => (quorumSettings.syncEnabled ? {} : LAZY_FSYNC_SETTINGS),
  createRole: (context) => new Observer(context),
};

/**
 * The servers that an observer tries to connect to, in order. By default that is only the leader. If
 * `observerMasterPort` is set, the followers come first, which spares the leader from sending each commit to every
 * observer. Zoowalk only: the leader then remains as a last resort.
 *
 * @lab 19.1
 */
export function observerMasterAddresses(member: EnsembleMember, leaderId: ServerId): MasterAddress[] {
  const { observerMasterPort: port, observerReconnectDelayMs, syncLimitTicks } = member.quorumSettings;
  const { random } = member.world;
  // After an election, the followers need time to synchronize before they accept observers.
  const leaderFallbackMs = port > 0 ? syncLimitTicks * member.serverConfig.tickTimeMs : 0;
  // The jitter keeps the observers from all reaching a new leader at once.
  const delayMs = leaderFallbackMs + (observerReconnectDelayMs > 0 ? random.integer(observerReconnectDelayMs) : 0);
  const leaderCandidates = leaderAddresses(member, leaderId).map((master) => ({ ...master, delayMs }));
  if (port <= 0) return leaderCandidates;
  const followers = [...member.verifier.votingMembers.values()].filter(({ id }) => id !== leaderId);
  const followerCandidates = followers.flatMap(({ id, addresses }) =>
    addresses.map(({ quorum }) => ({ id, address: { host: quorum.host, port } })),
  );
  // Each observer shuffles independently, which spreads them over the followers without coordination.
  return [...shuffled(followerCandidates, random), ...leaderCandidates];
}

export class Observer implements LearnerRole {
  private readonly context: LearnerContext;
  /** The size of the transactions that are not durable yet. */
  private unsyncedBytes = 0;

  constructor(context: LearnerContext) {
    this.context = context;
  }

  /** Sends a REQUEST or a REVALIDATE on behalf of a client. */
  request(packet: Uint8Array): void {
    this.context.upstream.channel.send(packet);
  }

  /**
   * Logs and applies a committed transaction. It is already durable on a quorum, so the observer does not wait for its
   * own fsync: after a crash, it can fetch the transaction again.
   * @throws {OutOfOrderError} if an earlier transaction is missing
   * @throws {ChannelError} if the disk has fallen more than `MAX_UNSYNCED_BYTES` behind
   * @lab 19.2
   */
  processInform(txn: LoggedTxn): void {
    const { chain, log, upstream } = this.context;
    // Zoowalk only: detect a gap, and skip a transaction that this server already has, as it may after a snapshot.
    if (!upstream.pendingTxns.propose(txn)) return;
    upstream.pendingTxns.commit(txn.zxid);
    log.add(txn);
    chain.commit(txn);
    // Zoowalk only: back-pressure. The observer reconnects, and synchronization does wait for the disk.
    this.unsyncedBytes += txn.bytes.length;
    if (this.unsyncedBytes > MAX_UNSYNCED_BYTES)
      throw new ChannelError('is sending transactions faster than this server can log them');
  }

  /**
   * Called when a transaction is durable. A follower would send its ACK now, but an observer sends none.
   *
   * @lab 19.2
   */
  onLogged(txn: LoggedTxn): void {
    this.unsyncedBytes -= txn.bytes.length;
  }

  /**
   * Handles a packet from the leader or observer master. Transactions arrive as INFORM, or as INFORMANDACTIVATE if they
   * change the membership. PING, REVALIDATE and SYNC work as on a follower.
   * @throws {ChannelError} for a packet that belongs to discovery or synchronization
   * @lab 19.3
   */
  processPacket(record: QuorumPacket): void {
    const { chain, upstream } = this.context;
    const packet = decodePacket(record, 'leader');
    switch (packet.type) {
      case PacketType.inform:
        this.processInform(packet.txn);
        return;
      case PacketType.informAndActivate:
        upstream.reconfig.onInform(packet);
        this.processInform(packet.txn);
        return;
      case PacketType.ping:
        // The reply lists the active sessions, which the leader would otherwise expire.
        upstream.channel.send(encodePacket({ ...packet, sessions: chain.drainTouchedSessions() }));
        return;
      case PacketType.revalidate:
        chain.onRevalidateReply(packet.result);
        return;
      case PacketType.sync:
        chain.onSyncReply();
        return;
      // These are meant for followers.
      case PacketType.proposal:
      case PacketType.commit:
      case PacketType.commitAndActivate:
        return;
      default:
        throw unexpectedPacket(packet satisfies HandshakePacket);
    }
  }

  async stop(): Promise<void> {}
}
