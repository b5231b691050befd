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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).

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
 * The servers that an observer may connect to, in order of preference.
 *
 * If `observerMasterPort` is set, every voting member except the leader serves observers at that port, on each of its
 * `quorum` hosts. They are tried without delay, and observers must spread across them without coordinating, whatever
 * their own IDs are.
 *
 * The leader (`leaderAddresses`) is the last resort, and two waits add up to its `delayMs`. If that port is set, the
 * followers get `syncLimitTicks` to accept the observer; with no followers, this wait is optional. And so that observers
 * do not all reach a new leader at once, each waits a uniformly random time below `observerReconnectDelayMs`, if set.
 * All of the leader's addresses have the same delay.
 *
 * @lab 19.1
 */
export function observerMasterAddresses(member: EnsembleMember, leaderId: ServerId): MasterAddress[] {
  throw new Error('lab 19.1 is not written yet: observerMasterAddresses');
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
   * Handles a committed transaction. When this returns, it has been passed to the log and applied, in either order. The
   * exception is a transaction that this server already has, as it may after a snapshot: that one has no effect.
   *
   * `upstream.pendingTxns` knows which transactions this server has. It must stay up to date, with nothing left pending.
   * @throws {OutOfOrderError} without logging or applying it, if an earlier transaction is missing
   * @throws {ChannelError} if more than `MAX_UNSYNCED_BYTES` are waiting for the disk, counting this transaction, which
   * is still logged and applied. The observer then reconnects, and synchronization waits for the disk
   * @lab 19.2
   */
  processInform(txn: LoggedTxn): void {
    throw new Error('lab 19.2 is not written yet: Observer.processInform');
  }

  /**
   * Called once for each transaction that was added to the log, in order, when it is durable.
   *
   * @lab 19.2
   */
  onLogged(txn: LoggedTxn): void {
    throw new Error('lab 19.2 is not written yet: Observer.onLogged');
  }

  /**
   * Handles a packet from the leader or observer master, which `decodePacket` interprets:
   *
   * - INFORM carries a committed transaction.
   * - INFORMANDACTIVATE is first passed to `upstream.reconfig.onInform`, and then handled like an INFORM.
   * - A PING is echoed with its zxid and the active sessions (`drainTouchedSessions`).
   * - REVALIDATE, with its `result`, and SYNC are replies to requests from `chain`.
   * - PROPOSAL, COMMIT and COMMITANDACTIVATE are meant for followers, and are ignored.
   *
   * The reply to a PING is the only packet that this method sends: an observer never acknowledges a transaction.
   * @throws {ChannelError} for any other type of packet
   * @lab 19.3
   */
  processPacket(record: QuorumPacket): void {
    throw new Error('lab 19.3 is not written yet: Observer.processPacket');
  }

  async stop(): Promise<void> {}
}
