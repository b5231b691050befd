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
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { maxElementBytes, NO_PORT } from '#07-standalone-startup/config/server-config.js';
import type { FourLetterWords } from '#07-standalone-startup/four-letter-words.js';
import { type ClientNetworks, ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ZooKeeperServer } from '#07-standalone-startup/zookeeper-server.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { DisloyalVoterCheck } from '#08-cluster-startup/disloyal-voter-check.js';
import { MemberRestore } from '#08-cluster-startup/member-restore.js';
import type { MemberStatus } from '#08-cluster-startup/member-status.js';
import { clearMissingDataMarker, detectMissingData } from '#08-cluster-startup/missing-data.js';
import { NotServingServer } from '#08-cluster-startup/not-serving-server.js';
import { createFastLeaderElection } from '#08-cluster-startup/peer-election.js';
import { PeerStateMachine } from '#08-cluster-startup/peer-state-machine.js';
import { withReadOnlyMode } from '#08-cluster-startup/read-only-mode.js';
import { ReconfigurableElection } from '#08-cluster-startup/reconfigurable-election.js';
import type { Election, Role, Roles } from '#08-cluster-startup/role.js';
import { auditServerEvent } from '#12-request-processors/audit/audit-log.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { PeerRole } from '#14-leader-election/quorum-server.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import type { ElectingPeer } from '#15-fast-leader-election/electing-peer.js';
import { UNKNOWN_ZXID } from '#15-fast-leader-election/fast-leader-election.js';
import { Leader } from '#17-leader/leader.js';
import { createFollowerBehavior } from '#18-follower/follower.js';
import { Learner } from '#18-follower/learner.js';
import { observerBehavior } from '#19-observer/observer.js';
import { ObserverMaster } from '#19-observer/observer-master.js';
import { type SnapshotFileName, VERSION_DIR } from '#20-data-files/file-names.js';
import { ConfigurationFiles, type QueuedConfigurationStore } from '#25-production-ensemble/configuration-files.js';
import { Membership } from '#25-production-ensemble/membership.js';
import { retireMembershipFile } from '#25-production-ensemble/membership-file.js';
import { Epochs } from '#29-zab/epochs.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import { MemberMetrics } from '#29-zab/member/member-metrics.js';
import { type Database, openDatabase } from '#32-storage/database.js';
import { formatAddress } from '#runtime/network-error.js';

export interface QuorumPeerOptions {
  /** The four-letter words that the peer answers. Default: none. */
  readonly words?: FourLetterWords;
  /** The networks for client connections. Default: `world.network`, which also carries quorum traffic. */
  readonly clientNetworks?: ClientNetworks;
  /** Called whenever the peer needs a new election. Default: Fast Leader Election. */
  readonly createElection?: (peer: QuorumPeer) => Election;
  /** The role for each state. Default: the real leader, follower and observer. */
  readonly roles?: (peer: QuorumPeer) => Roles;
}

const MISSING_DATA_WARNING =
  'no data found: with db.autocreate=false this server does not vote until it has synced with a leader. If the whole ' +
  'ensemble is new, create an empty file named initialize in the dataLogDir of each server and restart it';

const RECEIVED_CONFIG_NAME = 'the configuration received from another server';

/** For a server without a zoo.cfg, which has nowhere to persist its configuration. */
const NO_OP_CONFIGURATION_STORE: QueuedConfigurationStore = {
  saveProposed: () => {},
  saveCommitted: () => {},
  pending: null,
  probe: async () => null,
};

export class QuorumPeer implements ElectingPeer {
  readonly world: World;
  readonly id: ServerId;
  readonly configuration: PeerConfiguration;
  readonly membership: Membership;
  readonly metrics: MemberMetrics;
  /** Resolves when the peer has stopped on a fatal error: a disk failure, a port in use, or an invariant violation. */
  readonly failed: Promise<Error>;
  /** True from when this server steps down for lack of a quorum until the next election ends. */
  hasLostQuorum = false;

  private readonly options: QuorumPeerOptions;
  private readonly configurationStore: QueuedConfigurationStore;
  private readonly stateMachine: PeerStateMachine;
  private readonly cnxns: ServerCnxnFactory;
  private readonly lastVerifiedVotesMs = new Map<ServerId, number>();
  private readonly memberRestore = new MemberRestore(this);
  private readonly disloyalVoterCheck = new DisloyalVoterCheck(this);
  /** The most recent leader role. */
  private leader: Role | null = null;
  /**
   * A leader's state changes only when its log is durable, and a hung disk can delay that indefinitely. Meanwhile it must not
   * tell the others that it leads, or they keep trying to follow it instead of electing a successor.
   */
  private hasSteppedDown = false;
  private storage: { readonly database: Database; readonly epochs: Epochs } | null = null;
  /** The leader's epoch, once this server has synchronized with it. */
  private establishedEpoch: bigint | null = null;
  /** True if this server may have lost its data, in which case its vote does not count. */
  private isMissingData = false;
  /** A vote for the successor that the previous leader designated, if any. */
  private designatedVote: Vote | null = null;
  private election: ReconfigurableElection | null = null;
  private stopping: Promise<void> | null = null;
  private reportFailure!: (error: Error) => void;

  constructor(world: World, configuration: PeerConfiguration, options: QuorumPeerOptions = {}) {
    this.world = world;
    this.configuration = configuration;
    this.options = options;
    this.id = configuration.myId;
    this.metrics = new MemberMetrics(world.clock);
    const { quorum, lastSeenQuorum } = configuration;
    this.configurationStore = this.createConfigurationStore();
    this.membership = new Membership(quorum, lastSeenQuorum, this.configurationStore, (previous) =>
      this.onConfigChange(previous),
    );
    this.cnxns = new ServerCnxnFactory(world, configuration.server, options.clientNetworks);
    this.failed = new Promise((resolve) => {
      this.reportFailure = resolve;
    });
    this.stateMachine = new PeerStateMachine({
      world,
      id: this.id,
      role: () => this.role,
      createElection: () => {
        this.election = new ReconfigurableElection(
          () => this.createElection(),
          () => {
            this.metrics.onElectionStart();
            return this.consumeDesignatedVote();
          },
        );
        return this.election;
      },
      roles: this.createRoles(),
      tickTimeMs: configuration.server.tickTimeMs,
      observerElectionDelayMs: configuration.peer.observerElectionDelayMs,
    });
  }

  private createRoles(): Roles {
    const roles = (this.options.roles ?? createServerRoles)(this);
    const leading = (vote: Vote): Role => {
      this.leader = roles.leading(vote);
      return this.leader;
    };
    return { ...roles, leading };
  }

  // --------------------------------------------------------------------------------------- life cycle

  /**
   * Binds the client port, loads the database, and starts looking for a leader.
   * @returns the client address
   * @throws {DiskError | RecoveryError | TxnLogError | EpochFileError | NetworkError} (as a rejection)
   */
  async start(): Promise<Address> {
    const { world, id } = this;
    const { server } = this.configuration;
    try {
      const address = await this.cnxns.open();
      this.isMissingData = detectMissingData(world.disk, server, this.configuration.peer.autocreateDb);
      if (this.isMissingData) world.log.warn(MISSING_DATA_WARNING);
      // Do not take a snapshot after loading. The tail of the log may be uncommitted, and a snapshot could not be
      // truncated. `openDatabase` takes one only if there is none, in which case the log cannot be truncated either.
      const settings = {
        ...server,
        maxElementBytes: maxElementBytes(server),
        isNonBlocking: true,
        barrier: this.configurationStore,
      };
      const database = await openDatabase(world, settings);
      await database.makeDurable();
      const { lastAppendedZxid } = database;
      const epochs = Epochs.load(world, `${server.dataDir}/${VERSION_DIR}`, lastAppendedZxid);
      this.storage = { database, epochs };
      const { membershipSource, peer } = this.configuration;
      if (membershipSource?.membershipFile === 'outdated' && !peer.reconfigEnabled)
        retireMembershipFile(world, server.dataDir);
      world.log.info(
        `server ${id} of ${this.verifier.allMembers.size}, ${this.role === 'observer' ? 'an observer' : 'a participant'}, with zxid 0x${hex(lastAppendedZxid)} ` +
          `and epoch ${epochs.current}`,
      );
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

  /** Ends the leader role, which starts an election. */
  quitLeading(reason: string): void {
    this.world.log.info(`stopped leading: ${reason}`);
    this.leader?.stop();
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
    await this.configurationStore.pending?.catch(() => {});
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

  /** The committed configuration. */
  get verifier(): QuorumVerifier {
    return this.membership.committed;
  }

  /** A later configuration that has been proposed but not committed, if any. */
  get lastSeenVerifier(): QuorumVerifier | null {
    return this.membership.proposed;
  }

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
    if (this.hasSteppedDown) return null;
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

  // -------------------------------------------------------------------------------- used by the roles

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
      configurationStore: this.configurationStore,
      lastVerifiedVotesMs: this.lastVerifiedVotesMs,
      fourLetterWords: this.options.words ?? new Map(),
      restore: this.memberRestore.pending,
      stopServing: () => {
        this.hasSteppedDown = this.state === 'leading';
        this.installNotServingServer();
      },
      onEpochEstablished: (epoch) => {
        this.establishedEpoch = epoch;
        metrics.onStartServing(this.state === 'leading');
        if (this.isMissingData) clearMissingDataMarker(world.disk, serverConfig);
        this.isMissingData = false;
        database.snapshotter.takeIfManyLogs();
      },
      onQuorumLost: () => {
        this.hasLostQuorum = true;
      },
      designateLeader: (leader) => {
        const vote = this.currentVote;
        this.designatedVote = vote && { ...vote, leader, state: 'looking' };
      },
    };
  }

  private installNotServingServer(): void {
    const { world, cnxns, configuration, options } = this;
    const { words = new Map() } = options;
    this.metrics.onStopServing();
    cnxns.setZooKeeperServer(
      new NotServingServer(world, configuration.server, cnxns, words, (error) => this.fail(error)),
    );
  }

  // ----------------------------------------------------------------------------- used by the election

  private createElection(): Election {
    const election = (this.options.createElection ?? createFastLeaderElection)(this);
    if (!this.configuration.server.readOnlyModeEnabled) return election;
    return withReadOnlyMode(election, { member: () => this.member, onFailure: (error) => this.fail(error) });
  }

  initialVoteZxid(): Zxid {
    if (this.isMissingData) return UNKNOWN_ZXID;
    // A pending restore counts as one more transaction. This server was the leader, so no other server of its epoch has
    // a zxid that high, and it wins the election.
    return zxid(this.database.lastAppendedZxid + (this.seeksReelection ? 1n : 0n));
  }

  onVerifiedMessage(sender: ServerId): void {
    this.lastVerifiedVotesMs.set(sender, this.world.clock.monotonicMs());
  }

  onVoterLooking(id: ServerId): void {
    this.disloyalVoterCheck.onVoterLooking(id);
  }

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
    this.hasSteppedDown = false;
    this.hasLostQuorum = false;
    this.metrics.onElectionEnd();
    if (vote.leader === this.id) this.disloyalVoterCheck.onStartLeading();
    else this.memberRestore.abort(`Server ${vote.leader} was elected instead`);
    this.stateMachine.elected(vote);
  }

  private consumeDesignatedVote(): Vote | null {
    const vote = this.designatedVote;
    this.designatedVote = null;
    if (vote !== null) this.elected(vote);
    return vote;
  }

  /**
   * Handles a newer configuration that another server sent during an election. If reconfiguration is enabled, this
   * server has missed a change and adopts the new configuration.
   *
   * @apache server.quorum.QuorumPeer#processReconfig
   */
  processNewerConfig(text: string): void {
    const { peer, quorumOptions } = this.configuration;
    if (!peer.reconfigEnabled || this.state !== 'looking') return;
    try {
      const newer = parseQuorum(text, RECEIVED_CONFIG_NAME, quorumOptions);
      if (newer.version <= this.verifier.version) return;
      if (newer.votingMembers.size === 0) throw new ConfigError(`${RECEIVED_CONFIG_NAME} has no voting members`);
      const { committed, proposed } = this.membership;
      this.membership.activate(newer);
      // Restart if the proposed configuration was superseded, too. Otherwise the election would still wait for its
      // quorum.
      if (newer.equals(committed) && this.membership.proposed === proposed) return;
      this.world.log.info(`the membership has changed; restarting the election with\n${text}`);
      this.stateMachine.restartElection();
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      this.world.log.warn('ignoring an invalid configuration from another server', error);
    }
  }

  // ---------------------------------------------------------------------------------- reconfiguration

  private createConfigurationStore(): QueuedConfigurationStore {
    const { world, id, configuration } = this;
    const { configFile: zooCfg, quorum: committed, lastSeenQuorum, server, quorumOptions } = configuration;
    if (zooCfg === null) return NO_OP_CONFIGURATION_STORE;
    const { clientPort: port, clientPortAddress: host } = server;
    const clientAddress = port === NO_PORT ? null : { host, port };
    return new ConfigurationFiles(world, {
      id,
      zooCfg,
      dataDir: server.dataDir,
      committed,
      proposed: lastSeenQuorum !== null && lastSeenQuorum.version > committed.version ? lastSeenQuorum : null,
      source: configuration.membershipSource,
      quorumOptions,
      clientAddress,
      onFailure: (error) => this.fail(error),
    });
  }

  /** Called when a new configuration is committed. It may give this server new addresses. */
  private onConfigChange(previous: QuorumVerifier): void {
    const [oldServer, newServer] = [previous, this.verifier].map((configuration) =>
      configuration.allMembers.get(this.id),
    );
    if (!newServer) return;
    if (newServer.clientAddress !== null) void this.cnxns.reconfigure(newServer.clientAddress);
    const electionAddressKey = (server = this.configuration.quorum.allMembers.get(this.id)): string =>
      (server?.addresses ?? []).map(({ election }) => formatAddress(election)).join();
    // A looking server restarts its election anyway.
    if (electionAddressKey(oldServer) !== electionAddressKey(newServer) && this.state !== 'looking')
      this.election?.rebind();
  }

  private get loadedStorage(): NonNullable<QuorumPeer['storage']> {
    if (this.storage === null) throw new Error('the peer has not been started');
    return this.storage;
  }
}

export const createServerRoles = (peer: Pick<QuorumPeer, 'member'>): Roles => ({
  leading: () => new Leader(peer.member),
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
