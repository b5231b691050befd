/**
 * A complete simulated ensemble. Each server has its own machine and disk, and clients run on other machines. The
 * tests, the lab grader and the site all use it.
 *
 *     const zoo = new SimulatedEnsemble({ seed: 7, participants: 3, observers: 1 });
 *     await zoo.settle(zoo.startAll());
 *     await zoo.untilAgreed();
 *     zoo.leader?.crash();
 *     await zoo.untilAgreed();
 *     console.log(zoo.states(), zoo.transcript.text());
 *
 * Server N runs on the machine `zooN`. Inject a fault through the component that it affects:
 * `zoo.member(1).machine.freeze(ms)`, `zoo.simulation.network.partition('zoo1', 'zoo2')`.
 */

import type { ServerConfig } from '#07-standalone-startup/config/server-config.js';
import { withDefaults } from '#07-standalone-startup/config/server-settings.js';
import type { PeerConfiguration } from '#08-cluster-startup/config/configuration.js';
import { type PeerConfig, peerConfig } from '#08-cluster-startup/config/peer-config.js';
import { type ConnectOptions, connect } from '#10-client-cnxn/api/connect.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { parseQuorum } from '#14-leader-election/quorum-config.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { hasMajority } from '#14-leader-election/quorums.js';
import { type ServerId, serverId } from '#14-leader-election/servers/server-id.js';
import type { PeerState } from '#14-leader-election/vote.js';
import { ElectionTranscript } from '#simulator/cluster/election/election-transcript.js';
import { type MemberOptions, SimulatedMember } from '#simulator/cluster/ensemble/simulated-member.js';
import type { NetworkConditions } from '#simulator/world/network/network-conditions.js';
import { type RunLimits, Simulation } from '#simulator/world/simulation.js';

export { ConnectError } from '#10-client-cnxn/client-errors.js';
export type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
export { SimulatedMember };

export interface SimulatedEnsembleOptions extends MemberOptions {
  /** An integer. The same seed gives the same run. */
  readonly seed: number;
  /** The number of voters, with ids from 1. Default: 3. */
  readonly participants?: number;
  /** The number of observers, with the ids after the voters'. Default: 0. */
  readonly observers?: number;
  /** The number of servers that no configuration lists yet, with the highest ids. Each knows the others. Default: 0. */
  readonly newServers?: number;
  /** The id of the server that an oracle allows to continue alone. Default: there is no oracle. */
  readonly oraclePick?: number;
  /** Additional configuration lines, such as groups and weights. */
  readonly lines?: readonly string[];
  /** Overrides of Apache ZooKeeper's defaults. */
  readonly server?: Partial<ServerConfig>;
  readonly peer?: Partial<PeerConfig>;
  /** The initial network conditions, which can be changed later. Default: `DEFAULT_NETWORK`. */
  readonly network?: Partial<NetworkConditions>;
}

export const CLIENT_PORT = 2181;
export const QUORUM_PORT = 2888;
export const ELECTION_PORT = 3888;

/** Based on Apache's sample zoo.cfg. */
const SIMULATED_SERVER = { dataDir: '/data', clientPort: CLIENT_PORT, tickTimeMs: 2000, preAllocSizeBytes: 0x1_0000 };
const SIMULATED_PEER = { initLimitTicks: 10, syncLimitTicks: 5 };
const CONFIGURATION_NAME = 'the simulated configuration';

export class SimulatedEnsemble {
  readonly simulation: Simulation;
  readonly verifier: QuorumVerifier;
  /** The configuration that all members share. */
  readonly configuration: Omit<PeerConfiguration, 'myId'>;
  readonly members: readonly SimulatedMember[];
  /** All votes, machine events and log lines. */
  readonly transcript: ElectionTranscript;
  private readonly oraclePick: ServerId | undefined;

  constructor(options: SimulatedEnsembleOptions) {
    const { seed, participants = 3, observers = 0, lines = [], server, peer, network } = options;
    this.simulation = new Simulation({ seed });
    Object.assign(this.simulation.network.conditions, network);
    this.transcript = new ElectionTranscript(this.simulation, { electionPort: ELECTION_PORT, withLogs: true });
    const { newServers = 0, oraclePick } = options;
    this.oraclePick = oraclePick === undefined ? undefined : serverId(BigInt(oraclePick));
    const listed = participants + observers;
    const serverLines = Array.from({ length: listed + newServers }, (_, index) => {
      const role = index < participants || index >= listed ? 'participant' : 'observer';
      return `server.${index + 1}=zoo${index + 1}:${QUORUM_PORT}:${ELECTION_PORT}:${role};${CLIENT_PORT}`;
    });
    const text = [...serverLines.slice(0, listed), ...lines].join('\n');
    this.verifier = parseQuorum(text, CONFIGURATION_NAME);
    this.configuration = {
      kind: 'peer',
      server: withDefaults({ ...SIMULATED_SERVER, ...server }),
      peer: peerConfig({ ...SIMULATED_PEER, ...peer }),
      quorum: this.verifier,
      lastSeenQuorum: null,
      configFile: null,
      quorumOptions: {},
      warnings: [],
    };
    this.members = serverLines.map((line, index) => {
      const myId = serverId(BigInt(index + 1));
      const quorumOptions =
        oraclePick === undefined
          ? {}
          : { askOracle: () => oraclePick === index + 1, isSelf: (id: ServerId) => id === myId };
      const isUsual = index < listed && oraclePick === undefined;
      const quorum = isUsual ? this.verifier : parseQuorum(`${text}\n${line}`, CONFIGURATION_NAME, quorumOptions);
      return new SimulatedMember(this.simulation, { ...this.configuration, myId, quorum, quorumOptions }, options);
    });
  }

  /** @throws {Error} if there is no such server */
  member(id: number | bigint): SimulatedMember {
    const member = this.members.find((other) => other.id === BigInt(id));
    if (!member) throw new Error(`the ensemble has no server ${id}`);
    return member;
  }

  /** The error of the first member that failed to start or stopped itself; null if none did. */
  get failure(): Error | null {
    for (const { id, failure } of this.members) if (failure) return new Error(`server ${id}: ${failure.message}`);
    return null;
  }

  /** Starts every member that is not running. */
  async startAll(): Promise<void> {
    await Promise.all(this.members.filter(({ process }) => process === null).map((member) => member.start()));
  }

  /**
   * Connects a client that runs on its own machine.
   * @param options the client's options; `to` restricts it to one server. Default: all servers
   * @throws (as a rejection) the errors of the client's `connect`
   */
  connect(name: string, { to, ...options }: ConnectOptions & { to?: number } = {}): Promise<ZooKeeper> {
    const members = to === undefined ? this.members : [this.member(to)];
    const hosts = members.map(({ machine }) => `${machine.name}:${CLIENT_PORT}`);
    return connect(this.simulation.machine(name).world, hosts.join(','), options);
  }

  // ------------------------------------------------------------------------------------------ leadership

  /** Whether every decision involves one of these servers, and they can decide alone. Of two, an oracle's pick can. */
  isQuorum(configuration: QuorumVerifier, ids: ReadonlySet<ServerId>): boolean {
    const { oraclePick } = this;
    if (oraclePick === undefined) return configuration.containsQuorum(ids);
    const { votingMembers } = configuration;
    return votingMembers.size <= 2 && votingMembers.has(oraclePick)
      ? ids.has(oraclePick)
      : hasMajority(ids, votingMembers);
  }

  /** The members in the LEADING state. There are several only until a deposed leader notices. */
  get leaders(): readonly SimulatedMember[] {
    return this.members.filter(({ state }) => state === 'leading');
  }

  /** Null unless there is exactly one leader. */
  get leader(): SimulatedMember | null {
    return this.leaders.length === 1 ? (this.leaders[0] ?? null) : null;
  }

  /** Each server's state, by machine name. */
  states(): Record<string, PeerState | 'down'> {
    return Object.fromEntries(this.members.map(({ machine, state }) => [machine.name, state]));
  }

  /** Whether the given members, by default all running ones, agree on a leader that is one of them. */
  isAgreed(members: readonly SimulatedMember[] = this.members.filter(({ peer }) => peer !== null)): boolean {
    const leaders = new Set(members.map(({ leader }) => leader));
    const [leader] = leaders;
    return leaders.size === 1 && members.some(({ id, state }) => id === leader && state === 'leading');
  }

  /**
   * Runs the simulation until `isAgreed` holds for the given members.
   * @throws {SimulationError} if they do not agree in time
   */
  untilAgreed(members?: readonly SimulatedMember[], limits?: RunLimits): Promise<void> {
    return this.simulation.runUntil(() => this.isAgreed(members), limits);
  }

  // ------------------------------------------------------------------------------- running the simulation

  /**
   * Runs the simulation until the promise settles.
   * @returns the promise's value
   * @throws the promise's rejection, or a {SimulationError} if it does not settle in time
   */
  settle<T>(promise: Promise<T>, limits?: RunLimits): Promise<T> {
    return this.simulation.settle(promise, limits);
  }
}
