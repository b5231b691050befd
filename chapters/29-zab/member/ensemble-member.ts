/** What leading, following and observing have in common: what such a role is given, and what it is to the peer. */
import type { World } from '#00-introduction/world.js';
import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import type { FourLetterWords } from '#07-standalone-startup/four-letter-words.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import type { QuorumOptions } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { QueuedConfigurationStore } from '#25-production-ensemble/configuration-files.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { EnsembleRestore } from '#29-zab/member/ensemble-restore.js';
import type { MemberMetrics } from '#29-zab/member/member-metrics.js';
import type { Database } from '#32-storage/database.js';

/** What a peer does while it is in a state, such as to lead. */
export interface Role {
  /**
   * Does it, until it can't be done any more: the leader is gone, too few servers follow, or `stop` was called.
   * Nothing of it is left when the promise settles. A rejection is a reason like any other, and is logged.
   */
  run(): Promise<void>;
  /** Asks it to end. May be called at any time, also twice; `run` settles soon. */
  stop(): void;
}

/** The peer, as its roles see it. What is in it outlives them. */
export interface EnsembleMember {
  readonly world: World;
  readonly id: ServerId;
  /** Who may decide: by the configuration in force, and while another one is proposed, by both. */
  readonly verifier: QuorumVerifier;
  /** The same, for those who change it. */
  readonly membership: Membership;
  /** Where `membership` persists its configurations. */
  readonly configurationStore: Pick<QueuedConfigurationStore, 'pending' | 'probe'>;
  /** How another configuration is to be read. */
  readonly quorumOptions: QuorumOptions;
  readonly serverConfig: ServerConfig;
  readonly quorumConfig: QuorumConfig;
  readonly fourLetterWords: FourLetterWords;
  readonly cnxns: ServerCnxnFactory;
  readonly database: Database;
  readonly epochs: Epochs;
  readonly metrics: MemberMetrics;
  /** The snapshot with which it has to begin its epoch, if it leads for that. */
  readonly restore: EnsembleRestore | null;
  /** Clients are turned away from now on, and those that are connected have to go. */
  stopServing(): void;
  /** A quorum follows in this epoch, and this server is part of it: its vote says so from now on. */
  onEpochEstablished(epoch: bigint): void;
  /** When the present role has ended, nobody has to be elected: this server leads. */
  designateLeader(leaderId: ServerId): void;
}

export interface QuorumConfig {
  /** Whether clients may change who is in the ensemble. */
  readonly reconfigEnabled: boolean;
  /** Whether a single participant would be no ensemble. */
  readonly standaloneEnabled: boolean;
  /** How long a new leader and its followers may take to find together. */
  readonly initLimitTicks: number;
  /** How long one of them may be silent after that. */
  readonly syncLimitTicks: number;
  readonly quorumListenOnAllIps: boolean;
  /** Where followers let observers learn from them; 0: nowhere, and observers go to the leader. */
  readonly observerMasterPort: number;
  /** An observer for which more than this waits to be sent is given up. */
  readonly observerSizeLimitBytes: number;
  /** So many observers are sent the whole tree at a time; others have to come again. */
  readonly maxConcurrentSnapSyncs: number;
  /** The same for those who only lack the last transactions. */
  readonly maxConcurrentDiffSyncs: number;
  /** So long an observer waits at most before it goes to the leader. */
  readonly observerReconnectDelayMs: number;
  /** Whether an observer syncs its log as others do, or only now and then. */
  readonly syncEnabled: boolean;
  /** Whether new sessions are known to one server only. */
  readonly localSessionsEnabled: boolean;
  /** Whether they become known to all when they need it. */
  readonly localSessionsUpgradingEnabled: boolean;
}
