/**
 * What Zab guarantees, and its messages: every packet that a leader and a learner (a follower or an observer) exchange.
 *
 * Zab is an atomic broadcast: one leader puts the transactions in order, and every server applies them in that order. It
 * guarantees these safety properties, whichever servers crash and whichever connections break:
 *
 * - Integrity: a server logs only what a leader proposed, unchanged. No zxid is used twice.
 * - Primary order: a leader assigns consecutive zxids in its own epoch, after everything in its history.
 * - Total order: a transaction has the same predecessor on every server as on its leader.
 * - Agreement: what one server commits never contradicts what another has committed.
 * - One leader per epoch: no two servers ever serve as leader of the same epoch.
 * - Nothing committed is lost: a new leader has every transaction that any server has ever committed.
 *
 * To keep them, a new leader takes a quorum through two phases before it broadcasts anything:
 *
 *     phase            learner                          leader
 *     discovery        FOLLOWERINFO, OBSERVERINFO  →
 *                                                  ←    LEADERINFO
 *                      ACKEPOCH                    →
 *     synchronization                              ←    DIFF, TRUNC or SNAP; PROPOSAL, COMMIT …; NEWLEADER
 *                      ACK                         →
 *                                                  ←    UPTODATE
 *                      ACK                         →
 *     broadcast        REQUEST                     →
 *                                                  ←    PROPOSAL (to followers)
 *                      ACK                         →
 *                                                  ←    COMMIT (to followers), INFORM (to observers)
 *
 * The Zab paper calls FOLLOWERINFO, LEADERINFO and ACKEPOCH by the names CEPOCH, NEWEPOCH and ACK-E. Its ACK-LD is the ACK
 * of NEWLEADER, and its COMMIT-LD is UPTODATE. In the paper, ACK-E and NEWLEADER carry whole histories. ZooKeeper elects the
 * server with the most recent history instead, and sends each learner only what it lacks.
 *
 * A follower that serves observers (chapter 19) plays the leader's part toward them. `channel/packet-codec.ts` converts between these
 * types and the wire format. Transactions stay encoded, so the leader serializes each one only once.
 *
 * @apache server.quorum.Leader, server.quorum.QuorumPacket
 */
import type { Buffer } from 'node:buffer';
import type { Id } from '#05-jute/records/data.js';
import { type SessionId, type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/**
 * The phases that follow an election. In discovery, a quorum agrees on a new epoch. In synchronization, it persists the
 * leader's history. In broadcast, the leader replicates new transactions.
 *
 * @apache server.quorum.QuorumPeer.ZabState
 */
export type ZabPhase = 'discovery' | 'synchronization' | 'broadcast';

export type ZabPacket = LeaderPacket | LearnerPacket;

/** What a leader sends to a learner. */
export type LeaderPacket =
  | HandshakePacket
  | ProposalPacket
  | CommitPacket
  | CommitAndActivatePacket
  | InformPacket
  | InformAndActivatePacket
  | PingPacket
  | RevalidateReplyPacket
  | SyncPacket;

/** What a leader sends only before the broadcast phase. */
export type HandshakePacket =
  LeaderInfoPacket | DiffPacket | TruncPacket | SnapPacket | NewLeaderPacket | UpToDatePacket;

/** What a learner sends to a leader. */
export type LearnerPacket =
  LearnerInfoPacket | AckEpochPacket | AckPacket | RequestPacket | PingReplyPacket | RevalidatePacket;

/** The type codes on the wire. PING and REVALIDATE go in both directions, with different fields. */
export const PacketType = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
} as const;

// ----------------------------------------------------------------------------------------------------- discovery

/** Learner to leader: the first packet on a connection. Its type says whether the learner acknowledges proposals. */
export interface LearnerInfoPacket {
  readonly type: typeof PacketType.followerInfo | typeof PacketType.observerInfo;
  /** The highest epoch that the learner has accepted. The new epoch must be higher. */
  readonly acceptedEpoch: bigint;
  /** Null if the learner does not identify itself; the leader then assigns it a negative id. */
  readonly info: {
    readonly serverId: ServerId;
    readonly protocolVersion: number;
    /** The version of the learner's committed configuration. */
    readonly configVersion: bigint;
  } | null;
}

/** Leader to learner: proposes the new epoch. */
export interface LeaderInfoPacket {
  readonly type: typeof PacketType.leaderInfo;
  readonly epoch: bigint;
  /** Asks for PINGs during a long synchronization, an extension of Apache's protocol (see `sync-progress.ts`). */
  readonly wantsProgressReports?: boolean;
}

/** Learner to leader: promises to reject all earlier epochs, and reports how recent the learner's history is. */
export interface AckEpochPacket {
  readonly type: typeof PacketType.ackEpoch;
  readonly lastZxid: Zxid;
  /** Null if the learner had already accepted the new epoch, in which case the promise does not count toward a quorum. */
  readonly currentEpoch: bigint | null;
}

// ----------------------------------------------------------------------------------------------- synchronization

/** Leader to learner: keep the whole log. The missing transactions follow. */
export interface DiffPacket {
  readonly type: typeof PacketType.diff;
  /** The leader's last committed transaction. */
  readonly zxid: Zxid;
}

/** Leader to learner: truncate the log, whose tail was never committed. The missing transactions follow. */
export interface TruncPacket {
  readonly type: typeof PacketType.trunc;
  /** The last transaction to keep. */
  readonly zxid: Zxid;
}

/** Leader to learner: replace all state with the snapshot that follows this packet on the connection. */
export interface SnapPacket {
  readonly type: typeof PacketType.snap;
  /** The snapshot includes every transaction up to this one, and possibly parts of later ones. */
  readonly zxid: Zxid;
  /**
   * Not part of Zab. A Zoowalk leader sets it after a backup is restored, and Zoowalk's learners ignore it. Apache's take it
   * for the snapshot's zxid, which is then higher than anything in their old log, so they never replay that log.
   */
  readonly epochStartZxid?: Zxid;
}

/** Leader to learner: the history is complete. Persist it, then reply with an ACK of `epochZxid(epoch)`. */
export interface NewLeaderPacket {
  readonly type: typeof PacketType.newLeader;
  readonly epoch: bigint;
  /** The leader's latest configuration, in the format of zoo.cfg; null if it sends none. */
  readonly configuration: string | null;
}

/** Leader to learner: a quorum has acknowledged NEWLEADER, so start serving clients. */
export interface UpToDatePacket {
  readonly type: typeof PacketType.upToDate;
}

// ----------------------------------------------------------------------------------------------------- broadcast

/** Learner to leader: forwards a client's write or `sync`. */
export interface RequestPacket {
  readonly type: typeof PacketType.request;
  readonly sessionId: SessionId;
  readonly xid: number;
  readonly opcode: number;
  /** The operation's record, as the client encoded it. */
  readonly body: Buffer;
  /** The client's authenticated identities, for ACL checks. */
  readonly identities: readonly Id[] | null;
  /**
   * Zoowalk only: the session is not local, so it has ended if the leader does not know it. This is sent as 0 in the
   * zxid field, which Apache's leader ignores.
   */
  readonly isGlobalSession?: true;
}

/** Leader to follower: log this transaction, then acknowledge it. */
export interface ProposalPacket {
  readonly type: typeof PacketType.proposal;
  readonly txn: LoggedTxn;
}

/** Learner to leader: this transaction and all earlier ones are durable. Also the reply to NEWLEADER and UPTODATE. */
export interface AckPacket {
  readonly type: typeof PacketType.ack;
  readonly zxid: Zxid;
}

/** Leader to follower: apply this proposal, which a quorum has logged or which is part of the leader's initial history. */
export interface CommitPacket {
  readonly type: typeof PacketType.commit;
  readonly zxid: Zxid;
}

/** Leader to follower: the COMMIT of a reconfiguration, which also activates the new configuration. */
export interface CommitAndActivatePacket {
  readonly type: typeof PacketType.commitAndActivate;
  readonly zxid: Zxid;
  /** The server that leads under the new configuration. */
  readonly designatedLeaderId: ServerId;
}

/** Leader to observer: a committed transaction, in place of PROPOSAL and COMMIT. */
export interface InformPacket {
  readonly type: typeof PacketType.inform;
  readonly txn: LoggedTxn;
}

/** Leader to observer: the INFORM of a reconfiguration, which also activates the new configuration. */
export interface InformAndActivatePacket {
  readonly type: typeof PacketType.informAndActivate;
  readonly txn: LoggedTxn;
  /** The server that leads under the new configuration. */
  readonly designatedLeaderId: ServerId;
}

/** Leader to learner: a heartbeat. */
export interface PingPacket {
  readonly type: typeof PacketType.ping;
  /** The last proposed zxid, or the heartbeat id of a pending `sync` (see `Proposals.readBarrier`). */
  readonly zxid: Zxid;
  /** Zoowalk only: a session that has been resumed on a new connection. Apache's learners ignore a PING's data. */
  readonly movedSession?: SessionId;
}

/** Learner to leader: the reply to a PING, or a progress report during synchronization. */
export interface PingReplyPacket {
  readonly type: typeof PacketType.ping;
  /** Echoes the zxid of the PING. */
  readonly zxid: Zxid;
  /** The sessions that were active since the last reply, from `encodeSessions`; null in a progress report. */
  readonly sessions: Buffer | null;
}

/** Learner to leader: a client has reconnected to this learner. Is its session still open? */
export interface RevalidatePacket {
  readonly type: typeof PacketType.revalidate;
  readonly sessionId: SessionId;
  readonly timeoutMs: number;
}

/** Leader to learner: the reply to the oldest unanswered REVALIDATE. */
export interface RevalidateReplyPacket {
  readonly type: typeof PacketType.revalidate;
  /** From `encodeRevalidateResult`. Only the server that asked decodes it; an observer master relays it. */
  readonly result: Buffer;
}

/** Leader to learner: the reply to the oldest unanswered `sync`. It follows the commits that the `sync` must see. */
export interface SyncPacket {
  readonly type: typeof PacketType.sync;
}

// ----------------------------------------------------------------------------------------------------- constants

/** The protocol version of ZooKeeper 3.4 and later. */
export const PROTOCOL_VERSION = 0x1_0000;

/** How ACKEPOCH encodes a `currentEpoch` of null. */
export const EPOCH_ALREADY_ACCEPTED = -1;

/** The zxid field of a packet that refers to no transaction. */
export const NO_PACKET_ZXID = zxid(-1n);

/** The zxid with which an epoch starts. Its counter is 0, so no transaction has it. */
export const epochZxid = (epoch: bigint): Zxid => zxid(epoch << 32n);

const PACKET_NAMES = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name.toUpperCase()]),
);

/** Apache's name for a packet type, such as `NEWLEADER`. */
export const packetName = (type: number): string => PACKET_NAMES.get(type) ?? `packet type ${type}`;
