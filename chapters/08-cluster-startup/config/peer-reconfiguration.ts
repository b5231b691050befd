/**
 * What dynamic reconfiguration (chapter 25) requires of a peer, whatever its role: it persists each configuration, moves
 * to new addresses, catches up with changes that it missed, and remembers the successor that a leader designated.
 *
 * @apache server.quorum.QuorumPeer#processReconfig
 */
import type { World } from '#00-introduction/world.js';
import { ConfigError } from '#07-standalone-startup/config/config-entry.js';
import { NO_PORT } from '#07-standalone-startup/config/server-config.js';
import type { ServerCnxnFactory } from '#07-standalone-startup/server-cnxn-factory.js';
import { ownServerOf, type PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { ReconfigurableElection } from '#08-cluster-startup/extensions/reconfigurable-election.js';
import type { Election } from '#08-cluster-startup/role.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { Vote } from '#14-leader-election/vote.js';
import {
  ConfigurationFiles,
  type MembershipFiles,
  type QueuedConfigurationStore,
} from '#25-production-ensemble/configuration-files.js';
import { Membership } from '#25-production-ensemble/membership.js';
import { retireMembershipFile } from '#25-production-ensemble/reconfig/membership-file.js';
import { formatAddress } from '#runtime/network-error.js';

const RECEIVED_CONFIG_NAME = 'the configuration received from another server';

/** For a server without a zoo.cfg, which has nowhere to persist its configuration. */
const NO_OP_CONFIGURATION_STORE: QueuedConfigurationStore = {
  saveProposed: () => {},
  saveCommitted: () => {},
  pending: null,
  probe: async () => null,
};

interface Peer {
  readonly cnxns: Pick<ServerCnxnFactory, 'reconfigure'>;
  readonly isLooking: () => boolean;
  /** Called if a configuration cannot be saved. */
  readonly onFailure: (error: unknown) => void;
}

export class PeerReconfiguration {
  readonly membership: Membership;
  readonly store: QueuedConfigurationStore;
  private readonly world: World;
  private readonly configuration: PeerConfiguration;
  private readonly peer: Peer;
  /** A vote for the successor that the previous leader designated, if any. */
  designatedVote: Vote | null = null;
  private election: ReconfigurableElection | null = null;

  constructor(world: World, configuration: PeerConfiguration, peer: Peer) {
    this.world = world;
    this.configuration = configuration;
    this.peer = peer;
    this.store = this.createStore();
    const { quorum, lastSeenQuorum } = configuration;
    this.membership = new Membership(quorum, lastSeenQuorum, this.store, (previous) => this.onConfigChange(previous));
  }

  get files(): MembershipFiles {
    const { store } = this;
    return store instanceof ConfigurationFiles ? store.files : { committed: 'the server list', proposed: 'memory' };
  }

  /** Call at startup, once the data directory is known to be this server's. */
  retireOutdatedMembershipFile(): void {
    const { membershipSource, peer, server } = this.configuration;
    if (membershipSource?.membershipFile === 'outdated' && !peer.reconfigEnabled)
      retireMembershipFile(this.world, server.dataDir);
  }

  /**
   * Returns an election that follows this server's address changes, and is skipped if a leader was designated.
   * @param onLooking called before each election, with the vote for the designated leader if there is one
   */
  wrapElection(createElection: () => Election, onLooking: (designated: Vote | null) => void): Election {
    this.election = new ReconfigurableElection(createElection, () => {
      const vote = this.designatedVote;
      this.designatedVote = null;
      onLooking(vote);
      return vote;
    });
    return this.election;
  }

  designateLeader(leader: ServerId, currentVote: Vote | null): void {
    this.designatedVote = currentVote && { ...currentVote, leader, state: 'looking' };
  }

  /**
   * Handles a newer configuration that another server sent during an election. If reconfiguration is enabled, this
   * server has missed a change and adopts the new configuration.
   * @returns whether the election must restart
   */
  adoptNewerConfig(text: string): boolean {
    const { committed, proposed } = this.membership;
    const newer = this.parseIfNewer(text, committed);
    if (newer === null) return false;
    this.membership.activate(newer);
    // Restart if the proposed configuration was superseded, too. Otherwise the election would still wait for its quorum.
    if (newer.equals(committed) && this.membership.proposed === proposed) return false;
    this.world.log.info(`the membership has changed; restarting the election with\n${text}`);
    return true;
  }

  /** Like `adoptNewerConfig`, for a configuration that is only proposed. This server then requires a joint quorum. */
  adoptProposedConfig(text: string): boolean {
    const newer = this.parseIfNewer(text, this.membership.latest);
    if (newer === null) return false;
    this.membership.propose(newer);
    this.world.log.info(`a change of membership is pending; restarting the election with\n${text}`);
    return true;
  }

  /** @returns null if this server ignores the configuration */
  private parseIfNewer(text: string, known: QuorumVerifier): QuorumVerifier | null {
    const { peer, quorumOptions } = this.configuration;
    if (!peer.reconfigEnabled || !this.peer.isLooking()) return null;
    try {
      const newer = parseQuorum(text, RECEIVED_CONFIG_NAME, quorumOptions);
      if (newer.version <= known.version) return null;
      if (newer.votingMembers.size === 0) throw new ConfigError(`${RECEIVED_CONFIG_NAME} has no voting members`);
      return newer;
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      this.world.log.warn('ignoring an invalid configuration from another server', error);
      return null;
    }
  }

  private createStore(): QueuedConfigurationStore {
    const { world, configuration } = this;
    const { configFile: zooCfg, quorum: committed, lastSeenQuorum, server, quorumOptions } = configuration;
    if (zooCfg === null) return NO_OP_CONFIGURATION_STORE;
    const { clientPort: port, clientPortAddress: host } = server;
    const clientAddress = port === NO_PORT ? null : { host, port };
    return new ConfigurationFiles(world, {
      id: configuration.myId,
      zooCfg,
      dataDir: server.dataDir,
      committed,
      proposed: lastSeenQuorum !== null && lastSeenQuorum.version > committed.version ? lastSeenQuorum : null,
      source: configuration.membershipSource,
      quorumOptions,
      clientAddress,
      onFailure: this.peer.onFailure,
    });
  }

  /** Called when a new configuration is committed. It may give this server new addresses. */
  private onConfigChange(previous: QuorumVerifier): void {
    const { myId } = this.configuration;
    const oldServer = previous.allMembers.get(myId);
    const newServer = this.membership.committed.allMembers.get(myId);
    if (!newServer) return;
    if (newServer.clientAddress !== null) void this.peer.cnxns.reconfigure(newServer.clientAddress);
    const electionAddressKey = (server = ownServerOf(this.configuration)): string =>
      (server?.addresses ?? []).map(({ election }) => formatAddress(election)).join();
    // A looking server restarts its election anyway.
    if (electionAddressKey(oldServer) !== electionAddressKey(newServer) && !this.peer.isLooking())
      this.election?.rebind();
  }
}
