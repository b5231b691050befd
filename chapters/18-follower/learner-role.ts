/** The interfaces through which `Follower` and `Observer` plug into the code that all learners share. */
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import type { BatchSettings } from '#12-request-processors/flush/tuned-sync-processor.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { MasterAddress, Upstream } from '#18-follower/leader-connector.js';
import type { LearnerRequestChain } from '#18-follower/learner-request-chain.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import type { MemberLog } from '#29-zab/member/member-log.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';

/** What distinguishes a follower from an observer. */
export interface LearnerBehavior {
  readonly mode: 'follower' | 'observer';
  /** The servers that it may connect to, in order of preference. */
  masterAddresses(member: EnsembleMember, leader: ServerId): readonly MasterAddress[];
  /** Overrides the server's settings for group commit. */
  batchSettings?(member: EnsembleMember): Partial<BatchSettings>;
  /** Called when synchronization is complete and the broadcast phase starts. */
  createRole(context: LearnerContext): LearnerRole;
}

/** What a role works with in the broadcast phase. */
export interface LearnerContext {
  readonly member: EnsembleMember;
  readonly upstream: Upstream;
  readonly chain: LearnerRequestChain;
  readonly log: Pick<MemberLog, 'add'>;
  /** Disconnects a client of this server that has reconnected to another one. */
  readonly onSessionMoved: (id: SessionId) => void;
}

/** A follower or an observer in the broadcast phase. */
export interface LearnerRole {
  /** Handles the next packet from the leader. @throws {ChannelError | OutOfOrderError} if it violates the protocol */
  processPacket(record: QuorumPacket): void;
  /** Sends an encoded REQUEST or REVALIDATE on behalf of a client of this server. */
  request(packet: Uint8Array): void;
  /** Called when a transaction and all earlier ones are durable on this server. */
  onLogged(txn: LoggedTxn): void;
  stop(): Promise<void>;
}
