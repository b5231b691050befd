/** The interface between a quorum peer and its roles (leader, follower, observer), in both directions. */
import type { World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { FourLetterWords } from '#07-standalone-startup/connection/four-letter-words.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import type { QuorumOptions } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { QueuedConfigurationStore } from '#25-production-ensemble/configuration-files.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { EnsembleRestore } from '#29-zab/member/ensemble-restore.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';
import type { Database } from '#32-storage/database.js';

/** What a peer runs while it is in one state, such as LEADING. */
export interface Role {
  /**
   * Runs until the role ends: the leader is lost, the quorum is lost, or `stop` is called. All resources are released
   * when the promise settles. A rejection ends the role like any other cause, and is logged.
   */
  run(): Promise<void>;
  /** Asks the role to end, after which `run` settles soon. Idempotent, and safe to call at any time. */
  stop(): void;
}

/** The quorum peer as its roles see it. Everything in it outlives a role. */
export interface EnsembleMember {
  readonly world: World;
  readonly id: ServerId;
  /**
   * Decides what is a quorum: under the committed configuration and, during a reconfiguration, also under the proposed
   * one.
   */
  readonly verifier: QuorumVerifier;
  /** The same object as `verifier`, for code that changes the configuration. */
  readonly membership: Membership;
  /** Where `membership` persists its configurations. */
  readonly configurationStore: Pick<QueuedConfigurationStore, 'pending' | 'probe'>;
  /** The options for parsing a configuration. */
  readonly quorumOptions: QuorumOptions;
  readonly serverConfig: ServerConfig;
  readonly quorumSettings: QuorumSettings;
  readonly fourLetterWords: FourLetterWords;
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  readonly epochs: Epochs;
  readonly metrics: MemberMetrics;
  /** The snapshot with which this server must start its epoch, if it leads in order to restore one. */
  readonly restore: EnsembleRestore | null;
  /** When the server at each member's configured address last sent an election message, in monotonic milliseconds. */
  readonly lastVerifiedVotesMs?: ReadonlyMap<ServerId, number>;
  /** The current epoch of the candidate that each voter last voted for, which is at least the voter's own. */
  readonly lastVotedEpochs?: ReadonlyMap<ServerId, bigint>;
  /** Disconnects all clients and refuses new ones. */
  stopServing(): void;
  /** This server has synchronized with a quorum in this epoch. Its vote reports the epoch from here on. */
  onEpochEstablished(epoch: bigint): void;
  /** This server is stepping down because it has not heard from a quorum. */
  onQuorumLost?(): void;
  /** Names the next leader, so that no election is needed when the current role ends. */
  designateLeader(leaderId: ServerId): void;
}

export interface QuorumSettings {
  /** Whether clients may change the ensemble's membership. */
  readonly reconfigEnabled: boolean;
  /** Whether a configuration with a single participant means standalone mode. */
  readonly standaloneEnabled: boolean;
  /** How long a new leader and its followers may take to connect and synchronize. */
  readonly initLimitTicks: number;
  /** How long a learner tries to connect. Default: `initLimitTicks`. */
  readonly connectToLearnerMasterLimitTicks?: number;
  /** How long either side may be silent after that. */
  readonly syncLimitTicks: number;
  readonly quorumListenOnAllIps: boolean;
  readonly sslQuorum?: boolean;
  /** The port on which followers serve observers; 0 if they do not, and observers connect to the leader. */
  readonly observerMasterPort: number;
  /** An observer whose send queue exceeds this size is disconnected. */
  readonly observerSizeLimitBytes: number;
  /** An observer that needs a snapshot is turned away while this many are being sent. */
  readonly maxConcurrentSnapSyncs: number;
  /** The same limit for DIFF and TRUNC. */
  readonly maxConcurrentDiffSyncs: number;
  /** The upper bound of an observer's random delay before it connects to the leader. */
  readonly observerReconnectDelayMs: number;
  /** Whether an observer fsyncs its log as promptly as a follower does, or only periodically. */
  readonly syncEnabled: boolean;
  /** Whether a new session is known only to the server that created it. */
  readonly localSessionsEnabled: boolean;
  /** Whether a local session becomes global when it needs to. */
  readonly localSessionsUpgradingEnabled: boolean;
}

interface TickSettings {
  readonly quorumSettings: Pick<QuorumSettings, 'initLimitTicks' | 'syncLimitTicks'>;
  readonly serverConfig: Pick<ServerConfig, 'tickTimeMs'>;
}

export const initLimitMs = ({ quorumSettings, serverConfig }: TickSettings): number =>
  quorumSettings.initLimitTicks * serverConfig.tickTimeMs;

export const syncLimitMs = ({ quorumSettings, serverConfig }: TickSettings): number =>
  quorumSettings.syncLimitTicks * serverConfig.tickTimeMs;
