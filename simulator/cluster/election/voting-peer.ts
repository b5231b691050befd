/**
 * A server that only takes part in elections. It lets elections be tested without the rest of Zab, both in simulations
 * and against Apache's servers.
 *
 * The owner implements what follows an election: it receives the result in `onElected`, and starts the next election
 * with `lookForLeader`.
 */
import type { World } from '#00-introduction/world.js';
import type { Zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { PeerRole } from '#14-leader-election/servers/quorum-server.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { PeerState, Vote } from '#14-leader-election/vote.js';
import { ExtendedElection } from '#15-fast-leader-election/extensions/extended-election.js';
import type { FastLeaderElection } from '#15-fast-leader-election/fast-leader-election.js';
import type { ElectingPeer } from '#15-fast-leader-election/peer/electing-peer.js';
import type { FastLeaderElectionOptions } from '#15-fast-leader-election/peer/election-options.js';
import { QuorumCnxManager, type QuorumCnxOptions } from '#15-fast-leader-election/quorum-cnx-manager.js';

export interface VotingPeerOptions {
  readonly id: ServerId;
  readonly verifier: QuorumVerifier;
  /** The position that it votes with, read at the start of each election. */
  readonly log: { readonly zxid: Zxid; readonly epoch: bigint };
  /** Called when an election ends, after the state has changed. */
  readonly onElected?: (vote: Vote) => void;
  readonly connections?: Partial<QuorumCnxOptions>;
  readonly election?: FastLeaderElectionOptions;
  /** A replacement class, for tests that need a broken election. */
  readonly Election?: typeof FastLeaderElection;
  readonly Connections?: typeof QuorumCnxManager;
}

export class VotingPeer implements ElectingPeer {
  readonly id: ServerId;
  readonly role: PeerRole;
  readonly membership: ElectingPeer['membership'];
  readonly election: FastLeaderElection;
  private readonly options: VotingPeerOptions;
  private vote: Vote | null = null;

  /** @throws {Error} if the server is not in the configuration */
  constructor(world: World, options: VotingPeerOptions) {
    const { id, verifier } = options;
    const self = verifier.allMembers.get(id);
    if (self === undefined) throw new Error(`server ${id} is not in the configuration`);
    this.id = id;
    this.role = self.role;
    this.membership = { committed: verifier, proposed: null };
    this.options = options;
    const { Election = ExtendedElection, Connections = QuorumCnxManager } = options;
    const addresses = self.addresses.map(({ election }) => election);
    const cnxOptions = { id, electionAddresses: addresses, ...options.connections };
    this.election = new Election(
      world,
      this,
      (election) => new Connections(world, cnxOptions, election),
      options.election,
    );
  }

  get state(): PeerState {
    return this.vote?.state ?? 'looking';
  }

  get currentVote(): Vote | null {
    return this.vote;
  }

  /** Opens the election port and starts an election. */
  async start(): Promise<void> {
    await this.election.start();
    this.lookForLeader();
  }

  /** Leaves the current role and starts a new election. */
  lookForLeader(): void {
    this.vote = null;
    void this.election.lookForLeader();
  }

  stop(): void {
    this.election.shutdown();
  }

  /** Call once synchronized with the leader. Later replies carry the leader's new epoch. */
  joinEpoch(peerEpoch: bigint): void {
    if (this.vote !== null) this.vote = { ...this.vote, peerEpoch };
  }

  initialVoteZxid(): Zxid {
    return this.options.log.zxid;
  }

  currentEpoch(): bigint {
    return this.options.log.epoch;
  }

  elected(vote: Vote): void {
    this.vote = vote;
    this.options.onElected?.(vote);
  }
}
