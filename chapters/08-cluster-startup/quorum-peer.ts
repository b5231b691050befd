/**
 * One server of an ensemble. It loads its database, tracks the membership, and runs the `PeerStateMachine` with the
 * leader, follower and observer roles.
 *
 * Startup order matters. The client port is bound first, so that a second process with the same configuration fails
 * before it touches the data. The database is loaded next, because the vote depends on it. The election comes last.
 *
 * @apache server.quorum.QuorumPeer
 */

import type { Address, World } from '#00-introduction/world.js';
import { hex, type Zxid, zxid } from '#06-network-protocol/ids.js';
import { maxElementBytes } from '#07-standalone-startup/config/server-config.js';
import type { FourLetterWords } from '#07-standalone-startup/connection/four-letter-words.js';
import { type ClientNetworks, ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { PeerReconfiguration } from '#08-cluster-startup/config/peer-reconfiguration.js';
import { DisloyalVoterCheck } from '#08-cluster-startup/extensions/disloyal-voter-check.js';
import { survivingEpochWriteErrors } from '#08-cluster-startup/extensions/epoch-write-errors.js';
import { MemberRestore } from '#08-cluster-startup/extensions/member-restore.js';
import { MissingData } from '#08-cluster-startup/extensions/missing-data.js';
import { withReadOnlyMode } from '#08-cluster-startup/extensions/read-only-mode.js';
import { StepDown } from '#08-cluster-startup/extensions/step-down.js';
import { NotServingServer } from '#08-cluster-startup/not-serving-server.js';
import { createFastLeaderElection } from '#08-cluster-startup/peer-election.js';
import { PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import type { Election, Roles } from '#08-cluster-startup/role.js';
import type { MemberStatus } from '#08-cluster-startup/status/member-status.js';
import { OutageDiagnosis } from '#08-cluster-startup/status/outage-diagnosis.js';
import { auditServerEvent } from '#12-request-processors/audit/audit-log.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { type ElectingPeer, UNKNOWN_ZXID } from '#15-fast-leader-election/peer/electing-peer.js';
import { ExtendedLeader } from '#17-leader/extensions/extended-leader.js';
import { createFollowerBehavior } from '#18-follower/follower.js';
import { Learner } from '#18-follower/learner.js';
import { observerBehavior } from '#19-observer/observer.js';
import { ObserverMaster } from '#19-observer/observer-master.js';
import { type SnapshotFileName, VERSION_DIR } from '#20-data-files/file-names.js';
import type { Membership } from '#25-production-ensemble/membership.js';
import type { Epochs } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { loadEpochs } from '#29-zab/member/load-epochs.js';
import { MemberMetrics } from '#29-zab/member/member-metrics.js';
import type { Database } from '#32-storage/database.js';
import { disabledTtlError } from '#32-storage/startup/disabled-ttl.js';
import { openDatabase } from '#32-storage/startup/open-database.js';

export interface QuorumPeerOptions {
  /** The monitoring commands, such as `ruok`, that the peer answers. Default: none. */
  readonly words?: FourLetterWords;
  /** The networks for client connections. Default: `world.network`, which also carries quorum traffic. */
  readonly clientNetworks?: ClientNetworks;
  /** Called whenever the peer needs a new election. Default: Fast Leader Election. */
  readonly createElection?: (peer: QuorumPeer) => Election;
  /** The role for each state. Default: the real leader, follower and observer. */
  readonly roles?: (peer: QuorumPeer) => Roles;
}

export class QuorumPeer implements ElectingPeer {
  readonly world: World;
  readonly id: ServerId;
  readonly configuration: PeerConfiguration;
  /** The servers of the ensemble: the committed configuration and, while it is changing, the proposed one. */
  readonly membership: Membership;
  readonly metrics: MemberMetrics;
  /** Resolves when the peer has stopped on a fatal error: a disk failure, a port in use, or an invariant violation. */
  readonly failed: Promise<Error>;
  /** Ends this server's leadership on request, and remembers how it ended until the next election is over. */
  readonly stepDown: StepDown;
  /** Logs why this server does not serve. */
  readonly diagnosis: OutageDiagnosis;
  /** When each member last voted from its configured address. It helps a leader tell apart two servers with one ID. */
  readonly lastVerifiedVotesMs = new Map<ServerId, number>();
  /** The epoch in each voter's last vote. It helps a leader notice that a server has data that its quorum has lost. */
  readonly lastVotedEpochs = new Map<ServerId, bigint>();

  private readonly options: QuorumPeerOptions;
  private readonly stateMachine: PeerStateMachine;
  /** The client port and its connections. */
  private readonly cnxns: ServerCnxnFactory;
  /** Persists changes of membership, and applies them to this server's ports and elections. */
  private readonly reconfiguration: PeerReconfiguration;
  /** Restricts the vote of a server that may have lost its disk, until it has synchronized with a leader. */
  readonly missingData: MissingData;
  /** Restores a backup: the leader steps down, is reelected, and starts its next epoch from the backup. */
  private readonly memberRestore = new MemberRestore(this);
  /** Makes a new leader stop waiting for a quorum if a server that elected it is looking again. */
  private readonly disloyalVoterCheck = new DisloyalVoterCheck(this);
  private storage: { readonly database: Database; readonly epochs: Epochs } | null = null;
  /** The leader's epoch, once this server has synchronized with it. */
  private establishedEpoch: bigint | null = null;
  private stopping: Promise<void> | null = null;
  private reportFailure!: (error: Error) => void;

  constructor(world: World, configuration: PeerConfiguration, options: QuorumPeerOptions = {}) {
    this.world = world;
    this.configuration = configuration;
    this.options = options;
    this.id = configuration.myId;
    this.metrics = new MemberMetrics(world.clock);
    this.cnxns = new ServerCnxnFactory(world, configuration.server, options.clientNetworks);
    this.reconfiguration = new PeerReconfiguration(world, configuration, {
      cnxns: this.cnxns,
      isLooking: () => this.state === 'looking',
      onFailure: (error) => this.fail(error),
    });
    this.membership = this.reconfiguration.membership;
    this.missingData = new MissingData(world, configuration.server);
    this.diagnosis = new OutageDiagnosis(world.log, this, () => this.reconfiguration.files);
    this.stepDown = new StepDown(world.log);
    this.failed = new Promise((resolve) => {
      this.reportFailure = resolve;
    });
    const { reconfiguration } = this;
    this.stateMachine = new PeerStateMachine({
      world,
      id: this.id,
      role: () => this.role,
      createElection: () =>
        this.reconfiguration.wrapElection(
          () => this.createElection(),
          (designated) => this.onLooking(designated),
        ),
      roles: this.stepDown.track(survivingEpochWriteErrors((options.roles ?? createServerRoles)(this), this)),
      // This limits the backoff. A handover gets none, because followers wait only briefly for the successor.
      get tickTimeMs(): number {
        return reconfiguration.designatedVote === null ? configuration.server.tickTimeMs : 0;
      },
      observerElectionDelayMs: configuration.peer.observerElectionDelayMs,
    });
  }

  // --------------------------------------------------------------------------------------- life cycle

  /**
   * Binds the client port, loads the database, and starts looking for a leader.
   * @returns the client address
   * @throws {DiskError | RecoveryError | TxnLogError | EpochFileError | NetworkError} (as a rejection)
   */
  async start(): Promise<Address> {
    const { world, id } = this;
    const { server, peer } = this.configuration;
    try {
      const address = await this.cnxns.open();
      // Do not take a snapshot after loading. The tail of the log may be uncommitted, and a snapshot could not be
      // truncated. `openDatabase` takes one only if there is none, in which case the log cannot be truncated either.
      const settings = {
        ...server,
        maxElementBytes: maxElementBytes(server),
        // A transaction counts as durable only once the configurations saved before it are.
        barrier: this.reconfiguration.store,
      };
      const database = await openDatabase(world, settings, (found) =>
        this.missingData.detect(found, peer.autocreateDb),
      );
      const { lastAppendedZxid } = database;
      const epochs = loadEpochs(world, `${server.dataDir}/${VERSION_DIR}`, lastAppendedZxid);
      this.storage = { database, epochs };
      this.reconfiguration.retireOutdatedMembershipFile();
      const { size } = this.membership.committed.allMembers;
      const role = this.role === 'observer' ? 'an observer' : 'a participant';
      world.log.info(
        `server ${id} of ${size}, ${role}, with zxid 0x${hex(lastAppendedZxid)} and epoch ${epochs.current}`,
      );
      const ttlError = disabledTtlError(database);
      if (ttlError) world.log.warn(`${ttlError.message}; this server stops if it is elected`);
      this.installNotServingServer();
      this.stateMachine.run().catch((error) => this.fail(error));
      auditServerEvent(world.log, server, 'serverStart', 'success');
      return address;
    } catch (error) {
      auditServerEvent(world.log, server, 'serverStart', 'failure');
      await this.stop();
      throw error;
    }
  }

  /** Stops the peer and closes its connections and files. */
  stop(): Promise<void> {
    this.stopping ??= this.close();
    return this.stopping;
  }

  private async close(): Promise<void> {
    const { world, configuration, storage } = this;
    if (storage !== null) auditServerEvent(world.log, configuration.server, 'serverStop', 'invoked');
    await this.stateMachine.stop();
    this.memberRestore.abort('This server is shutting down');
    await this.cnxns.close();
    await this.reconfiguration.store.pending?.catch(() => {});
    await this.storage?.database.close();
  }

  private fail(error: unknown): void {
    if (this.stopping) return;
    const cause = error instanceof Error ? error : new Error(String(error));
    this.world.log.error('shutting down after a fatal error', cause);
    // Closing files may fail too. Report the original error.
    const report = (): void => this.reportFailure(cause);
    this.stop().then(report, report);
  }

  // ------------------------------------------------------------------------------------- current state

  get role(): PeerRole {
    return this.membership.roleOf(this.id);
  }

  get state(): PeerState {
    return this.stateMachine.state;
  }

  /**
   * The vote for this server's leader, with this server's state. Null while it is looking or after it has stepped down
   * as leader.
   */
  get currentVote(): Vote | null {
    const { vote } = this.stateMachine;
    if (this.stepDown.hasStoppedLeading) return null;
    return vote && { ...vote, peerEpoch: this.establishedEpoch ?? vote.peerEpoch };
  }

  /** The peer's status, for monitoring. */
  get report(): Omit<MemberStatus, 'isPartitioned' | 'commandCount'> {
    const { state, cnxns, epochs, database } = this;
    return {
      state,
      isServing: state !== 'looking' && this.establishedEpoch !== null,
      epoch: epochs.current,
      zxid: database.lastAppendedZxid,
      connections: cnxns.connections.length,
    };
  }

  /** The server that handles client requests; null while the peer is not serving. */
  get server(): ZooKeeperServer | null {
    const { currentServer } = this.cnxns;
    return currentServer instanceof ZooKeeperServer ? currentServer : null;
  }

  get database(): Database {
    return this.loadedStorage.database;
  }

  get epochs(): Epochs {
    return this.loadedStorage.epochs;
  }

  private get loadedStorage(): NonNullable<QuorumPeer['storage']> {
    if (this.storage === null) throw new Error('the peer has not been started');
    return this.storage;
  }

  // -------------------------------------------------------------------------------- used by the roles

  /** What a leader, follower or observer gets from this server, and how it reports back. */
  get member(): EnsembleMember {
    const { world, id, membership, cnxns, database, epochs, metrics } = this;
    const { server: serverConfig, peer: quorumSettings, quorumOptions } = this.configuration;
    return {
      world,
      id,
      verifier: membership,
      membership,
      quorumOptions,
      serverConfig,
      quorumSettings,
      cnxns,
      database,
      epochs,
      metrics,
      configurationStore: this.reconfiguration.store,
      lastVerifiedVotesMs: this.lastVerifiedVotesMs,
      lastVotedEpochs: this.lastVotedEpochs,
      fourLetterWords: this.options.words ?? new Map(),
      restore: this.memberRestore.pending,
      stopServing: () => {
        // A read-only server stops too, when this server has only just been elected.
        this.stepDown.hasStoppedLeading = this.state === 'leading' && this.establishedEpoch !== null;
        this.installNotServingServer();
      },
      onEpochEstablished: (epoch) => {
        this.establishedEpoch = epoch;
        metrics.onStartServing(this.state === 'leading');
        this.diagnosis.onServing();
        this.missingData.onSynchronized();
        database.snapshotter.takeIfManyLogs();
      },
      onQuorumLost: () => {
        this.stepDown.hasLostQuorum = true;
      },
      designateLeader: (leader) => this.reconfiguration.designateLeader(leader, this.currentVote),
    };
  }

  /** Turns clients away until a role has synchronized and installs its own server. */
  private installNotServingServer(): void {
    const { world, cnxns, configuration, options } = this;
    const { words = new Map() } = options;
    this.metrics.onStopServing();
    cnxns.setZooKeeperServer(
      new NotServingServer(world, configuration.server, cnxns, words, (error) => this.fail(error)),
    );
  }

  // ----------------------------------------------------------------------------- used by the election

  /** In read-only mode, a server whose election drags on serves possibly stale reads in the meantime. */
  private createElection(): Election {
    const election = (this.options.createElection ?? createFastLeaderElection)(this);
    if (!this.configuration.server.readOnlyModeEnabled) return election;
    return withReadOnlyMode(election, {
      member: () => this.member,
      missingData: this.missingData,
      onFailure: (error) => this.fail(error),
    });
  }

  /** A leader that a change of membership removes can designate its successor, which makes the election unnecessary. */
  private onLooking(designated: Vote | null): void {
    this.metrics.onElectionStart();
    if (designated !== null) this.elected(designated);
  }

  /** The zxid with which this server runs for leader: normally the last one in its log. */
  initialVoteZxid(): Zxid {
    if (this.missingData.vote === 'none') return UNKNOWN_ZXID;
    // A pending restore counts as one more transaction. This server was the leader, so no other server of its epoch has
    // a zxid that high, and it wins the election.
    return zxid(this.database.lastAppendedZxid + (this.seeksReelection ? 1n : 0n));
  }

  onVoterLooking(id: ServerId): void {
    this.disloyalVoterCheck.onVoterLooking(id);
  }

  /** Whether this server stepped down only to restore a backup, and must therefore win this election. */
  get seeksReelection(): boolean {
    return this.memberRestore.pending !== null;
  }

  /** The last epoch in which this server synchronized with a leader, or was the leader. */
  currentEpoch(): bigint {
    return this.loadedStorage.epochs.current;
  }

  /** Called when an election ends. The state changes synchronously. */
  elected(vote: Vote): void {
    this.establishedEpoch = null;
    this.stepDown.reset();
    this.missingData.onElected(vote);
    this.metrics.onElectionEnd();
    if (vote.leader === this.id) this.disloyalVoterCheck.onStartLeading();
    else this.memberRestore.abort(`Server ${vote.leader} was elected instead`);
    this.stateMachine.elected(vote);
    // Such a server could not lead, and would win every election again.
    const ttlError = vote.leader === this.id ? disabledTtlError(this.database) : null;
    if (ttlError) this.fail(ttlError);
  }

  /** Called when another server's vote shows that this server has missed a change of membership. */
  processNewerConfig(text: string): void {
    if (this.reconfiguration.adoptNewerConfig(text)) this.stateMachine.restartElection();
  }

  processProposedConfig(text: string): void {
    if (this.reconfiguration.adoptProposedConfig(text)) this.stateMachine.restartElection();
  }

  // ----------------------------------------------------------------------------------- used by operators

  /** Closes all client connections. Clients may reconnect immediately. */
  dropClients(): void {
    this.cnxns.closeConnections();
  }

  /** Why this server cannot run `restore` at the moment, or null if it can. */
  get restoreRejectionReason(): string | null {
    return this.memberRestore.rejectionReason;
  }

  /**
   * Replaces the data of the whole ensemble with a snapshot. Clients are disconnected, as in any election.
   * @param snapshot a file in the snapshot directory; it can have any name
   * @returns the zxid of the restored state, which later transactions follow
   * @throws {RecoveryError | RestoreError} (as a rejection)
   */
  restore(snapshot: SnapshotFileName): Promise<Zxid> {
    return this.memberRestore.run(snapshot);
  }
}

/** Followers and observers are both *learners*. A follower can relay commits to observers, as an `ObserverMaster`. */
export const createServerRoles = (peer: Pick<QuorumPeer, 'member'>): Roles => ({
  leading: () => new ExtendedLeader(peer.member),
  following: (vote) => {
    const { member } = peer;
    const isMaster = member.quorumSettings.observerMasterPort > 0;
    return new Learner(
      member,
      vote,
      createFollowerBehavior(isMaster ? (context) => new ObserverMaster(context) : undefined),
    );
  },
  observing: (vote) => new Learner(peer.member, vote, observerBehavior),
});
