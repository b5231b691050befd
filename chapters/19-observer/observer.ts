/**
 * To observe: what a follower does, without a voice. An observer hears of a transaction when it is decided, so no write ever
 * waits for it, and there may be as many observers as reads need.
 *
 *     follower   ← PROPOSAL   → ACK   ← COMMIT     it is asked, and may be the one that was missing
 *     observer                        ← INFORM     it is told
 *
 * It need not hear it from the leader. A follower knows what is committed as well, and has less to do.
 *
 * @apache server.quorum.Observer, server.quorum.ObserverZooKeeperServer
 */
import type { Random } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { leaderAddresses, type MasterAddress } from '#18-follower/leader-connector.js';
import type { LearnerContext, LearnerRole, LearnerType } from '#18-follower/learner.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { ChannelError } from '#29-zab/quorum-channel.js';
import { encodePacket, PacketType, txnOf } from '#29-zab/quorum-packets.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** With `syncEnabled=false`: whoever waits for a sync waits for others to share it with. */
const LAZY_FSYNC_SETTINGS = { maxBatchSize: 0, flushDelayMs: 1000, maxWriteQueuePollTimeMs: 1000 };
/** When more than this waits for the disk, the disk can't keep up. */
const MAX_UNSYNCED_BYTES = 0x400_0000;

export const observerType: LearnerType = {
  mode: 'observer',
  masterAddresses: (member, leaderId) => observerMasterAddresses(member, leaderId),
  batchSettings: ({ quorumConfig }) => (quorumConfig.syncEnabled ? {} : LAZY_FSYNC_SETTINGS),
  createRole: (context) => new Observer(context),
};

/**
 * Where an observer may go, the first choice first.
 *
 * Where followers take observers (`observerMasterPort`), it goes to one of them: each server that votes, but for the leader,
 * at that port of each of its `quorum` addresses. The order is random (`shuffled`), so that observers spread over the
 * followers. Only if none of them takes it for `syncLimitTicks` it goes to the leader, at the addresses that `leaderAddresses`
 * gives. Without that port there is only the leader.
 *
 * When there is a new leader, all observers want to come to it at once. So each waits for a random time before it does,
 * below `observerReconnectDelayMs`. `delayMs` is for both.
 * @lab 19.1
 */
export function observerMasterAddresses(member: EnsembleMember, leaderId: ServerId): MasterAddress[] {
  const { observerMasterPort: port, observerReconnectDelayMs, syncLimitTicks } = member.quorumConfig;
  const { random } = member.world;
  const leaderFallbackMs = port > 0 ? syncLimitTicks * member.serverConfig.tickTimeMs : 0;
  const delayMs = leaderFallbackMs + (observerReconnectDelayMs > 0 ? random.integer(observerReconnectDelayMs) : 0);
  const leaderCandidates = leaderAddresses(member, leaderId).map((master) => ({ ...master, delayMs }));
  if (port <= 0) return leaderCandidates;
  const followers = [...member.verifier.votingMembers.values()].filter(({ id }) => id !== leaderId);
  const followerCandidates = followers.flatMap(({ id, addresses }) =>
    addresses.map(({ quorum }) => ({ id, address: { host: quorum.host, port } })),
  );
  return [...shuffled(followerCandidates, random), ...leaderCandidates];
}

function shuffled<T>(items: readonly T[], random: Random): T[] {
  const remaining = [...items];
  return items.map(() => remaining.splice(random.integer(remaining.length), 1)[0] as T);
}

export class Observer implements LearnerRole {
  private readonly context: LearnerContext;
  /** Of the transactions that are not on the disk yet. */
  private unsyncedBytes = 0;

  constructor(context: LearnerContext) {
    this.context = context;
  }

  /** What this server wants to know or to have done in the name of its clients. */
  request(packet: Uint8Array): void {
    this.context.upstream.channel.send(packet);
  }

  /**
   * A transaction is committed. It goes to the log, and takes effect at once: nobody needs to know whether it is on this disk.
   *
   * What comes first may be in the tree already, when this server was sent the whole of it. `upstream.pendingTxns` knows that,
   * and finds out when something is missing. It counts in two steps, `propose` and `commit`, as followers hear of it.
   * @throws {OutOfOrderError} something is missing before it
   * @throws {ChannelError} the disk can't keep up: with this one, which has taken effect all the same, more than
   *   `MAX_UNSYNCED_BYTES` wait for it. This server has to come again, since who catches up waits for the disk
   * @lab 19.2
   */
  processInform(txn: LoggedTxn): void {
    const { chain, log, upstream } = this.context;
    if (!upstream.pendingTxns.propose(txn)) return;
    upstream.pendingTxns.commit(txn.zxid);
    log.add(txn);
    chain.commit(txn);
    this.unsyncedBytes += txn.bytes.length;
    if (this.unsyncedBytes > MAX_UNSYNCED_BYTES)
      throw new ChannelError('sends more than the disk of this server can take');
  }

  /**
   * A transaction that went to the log is on the disk.
   * @lab 19.2
   */
  onLogged(txn: LoggedTxn): void {
    this.unsyncedBytes -= txn.bytes.length;
  }

  /**
   * A packet has come from the server that this one learns from. INFORM brings a transaction (`txnOf`). REVALIDATE, with its
   * data, and SYNC are answers to what `chain` has asked. A PING is sent back with its zxid, and brings along whose clients
   * were heard (`drainTouchedSessions`). PROPOSAL and COMMIT are for those who vote, and mean nothing here.
   *
   * Nothing else is ever sent: an observer acknowledges no transaction.
   * @throws {ChannelError} a packet of any other type
   * @lab 19.3
   */
  processPacket(packet: QuorumPacket): void {
    const { chain, upstream } = this.context;
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.inform:
        this.processInform(txnOf(packet));
        return;
      case PacketType.ping:
        upstream.channel.send(encodePacket(PacketType.ping, zxid, chain.drainTouchedSessions()));
        return;
      case PacketType.revalidate:
        if (data) chain.onRevalidateReply(data);
        return;
      case PacketType.sync:
        chain.onSyncReply();
        return;
      case PacketType.proposal:
      case PacketType.commit:
        return;
      default:
        throw new ChannelError(`has sent a packet of type ${type}, which means nothing to an observer`);
    }
  }

  async stop(): Promise<void> {}
}
