/**
 * Every schedule of discovery in a small ensemble in which several servers may believe that they won the election. Both
 * sides of every connection run the code under test.
 */
import { DiskError } from '#00-introduction/world.js';
import type { QuorumPacket } from '#05-jute/records/quorum.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import { ChannelError } from '#29-zab/channel/quorum-channel.js';
import { epochOf } from '#29-zab/epochs.js';
import { acceptEpoch, NewEpoch, type StateSummary } from '#29-zab/new-epoch.js';
import { EPOCH_ALREADY_ACCEPTED } from '#29-zab/quorum-packets.js';
import type { Attempt } from '../runner/checks/attempt.js';
import {
  describeEnsemble,
  HIERARCHICAL,
  isQuorum,
  majorityOf,
  serversUpTo,
  sid,
  THREE_VOTERS,
  weighted,
} from '../runner/checks/quorum-kinds.js';
import { fingerprintOf, type SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { EpochFiles, formatState, Inbox, runMicrotasks, stateOf, toRecord } from './grade-epochs.js';
import { JOINT } from './grade-joint-quorum.js';

export const SEARCH_SITUATIONS = {
  sameEpoch: 'a learner is offered the same epoch by two leaders',
  earlierEpoch: 'a learner is offered an earlier epoch than it has accepted',
  powerLoss: 'a learner loses power while it persists an epoch',
  behind: 'an ACKEPOCH reaches a leader that lacks a committed transaction',
  established: 'an epoch is established',
} as const;

interface Config {
  readonly verifier: QuorumVerifier;
  readonly servers: number;
  /** The servers that believe that they have won the election. */
  readonly leaders: readonly number[];
  /** The quorum that has established epoch 2 and committed a transaction in it; none if omitted. */
  readonly upToDate?: readonly number[];
  /** If set, they have committed it in epoch 3 instead, from an earlier epoch, so the others have the higher zxid. */
  readonly isInherited?: boolean;
  /** How many connections the learners may open in all. */
  readonly connections: number;
}

const CONFIGURATIONS: readonly Config[] = [
  { verifier: THREE_VOTERS, servers: 3, leaders: [1, 2], connections: 3 },
  { verifier: THREE_VOTERS, servers: 3, leaders: [1, 2], upToDate: [2, 3], connections: 3 },
  { verifier: THREE_VOTERS, servers: 4, leaders: [1], upToDate: [2, 3], connections: 2 },
  { verifier: majorityOf(4), servers: 4, leaders: [1, 2], connections: 3 },
  { verifier: weighted(1, 1, 3), servers: 3, leaders: [1, 3], connections: 2 },
  { verifier: HIERARCHICAL, servers: 5, leaders: [1], upToDate: [4, 5], connections: 2 },
  { verifier: JOINT, servers: 5, leaders: [1], connections: 2 },
  { verifier: THREE_VOTERS, servers: 3, leaders: [1], upToDate: [2, 3], isInherited: true, connections: 1 },
];

const OLD_STATE = stateOf(1, 5);
const COMMITTED_STATE = stateOf(2, 1);
const INHERITED_STATE = { ...stateOf(1, 6), epoch: 3n };

type Step =
  | { readonly event: 'connect'; readonly learner: number; readonly leader: number }
  | { readonly event: 'leaderInfo' | 'powerLoss' | 'ackEpoch'; readonly connection: number };

interface Server {
  readonly id: number;
  readonly files: EpochFiles;
  readonly state: StateSummary;
  /** The highest epoch for which it has sent an ACKEPOCH, and to which leader it first did. */
  promise: { readonly epoch: bigint; readonly leader: number } | null;
  newEpoch: NewEpoch | null;
}

interface Connection {
  readonly learner: Server;
  readonly leader: Server;
  readonly leaderInbox: Inbox;
  /** False once the learner has left it. An ACKEPOCH that is in flight can still arrive. */
  isOpen: boolean;
  leaderInfo: QuorumPacket | null;
  ackEpoch: QuorumPacket | null;
  stage: 'connected' | 'offered' | 'replied' | 'delivered';
}

class Discovery {
  private readonly attempt: Attempt;
  private readonly config: Config;
  private readonly servers: readonly Server[];
  private readonly connections: Connection[] = [];
  /** The leader of each established epoch. */
  private readonly leaders = new Map<bigint, number>();
  /** Errors from the callbacks of promises. */
  private readonly errors: unknown[] = [];

  constructor(attempt: Attempt, config: Config) {
    this.attempt = attempt;
    this.config = config;
    this.servers = serversUpTo(config.servers).map((id) => {
      const [behind, ahead] = config.isInherited ? [stateOf(2, 1), INHERITED_STATE] : [OLD_STATE, COMMITTED_STATE];
      const state = config.upToDate?.includes(id) ? ahead : behind;
      return { id, files: new EpochFiles(state.epoch, state.epoch), state, promise: null, newEpoch: null };
    });
  }

  async start(): Promise<this> {
    const { attempt, config } = this;
    attempt.record(`the ensemble has ${describeEnsemble(config.verifier)}, and all servers have joined epoch 1`);
    if (config.isInherited)
      attempt.record('server 1 has logged a transaction of epoch 2, but epoch 3 began with one of epoch 1 instead');
    if (config.upToDate)
      attempt.record(
        `servers ${config.upToDate.join(' and ')} have committed a transaction in epoch ${this.commitEpoch}`,
      );
    for (const id of config.leaders) this.watch(this.lead(this.server(id)));
    await this.settle();
    return this;
  }

  get fingerprint(): string {
    const servers = this.servers.map(({ files, promise, newEpoch }) =>
      [files.text, promise?.epoch, newEpoch && fingerprintOf(newEpoch, [files, this.config.verifier])].join(),
    );
    const connections = this.connections
      .filter(({ isOpen, stage }) => isOpen || stage === 'replied')
      .map(({ learner, leader, isOpen, stage, ackEpoch }) =>
        [learner.id, leader.id, isOpen, stage, ackEpoch?.data?.join()].join(),
      );
    return [servers, connections.sort(), this.connections.length, [...this.leaders].sort()].join('|');
  }

  get enabledSteps(): Step[] {
    const { leaders, connections } = this.config;
    const steps = this.connections.flatMap(({ isOpen, stage }, connection): Step[] => {
      if (stage === 'replied') return [{ event: 'ackEpoch', connection }];
      if (!isOpen || stage !== 'offered') return [];
      return (['leaderInfo', 'powerLoss'] as const).map((event) => ({ event, connection }));
    });
    if (this.connections.length === connections) return steps;
    for (const { id } of this.servers)
      if (!leaders.includes(id)) for (const leader of leaders) steps.push({ event: 'connect', learner: id, leader });
    return steps;
  }

  async apply(step: Step): Promise<void> {
    if (step.event === 'connect') this.connect(this.server(step.learner), this.server(step.leader));
    else if (step.event === 'ackEpoch') this.deliverAckEpoch(this.connections[step.connection] as Connection);
    else this.deliverLeaderInfo(this.connections[step.connection] as Connection, step.event === 'powerLoss');
    await this.settle();
  }

  // ------------------------------------------------------------------------------------------------------- events

  private async lead(leader: Server): Promise<void> {
    const { id, files, state } = leader;
    this.attempt.record(`server ${id} believes that it has won the election`);
    const newEpoch = new NewEpoch({
      epochs: files,
      database: { lastAppendedZxid: state.zxid },
      verifier: this.config.verifier,
    });
    leader.newEpoch = newEpoch;
    const epoch = await newEpoch.getEpochToPropose(sid(id), files.accepted);
    this.attempt.record(`server ${id} chooses epoch ${epoch}`);
    await newEpoch.waitForEpochAck(sid(id), state);
    this.establish(leader, epoch);
  }

  private connect(learner: Server, leader: Server): void {
    const { accepted } = learner.files;
    this.attempt.record(`server ${learner.id} connects to server ${leader.id} and reports accepted epoch ${accepted}`);
    for (const other of this.connections) if (other.learner === learner) other.isOpen = false;
    const leaderInbox = new Inbox();
    const connection: Connection = {
      learner,
      leader,
      leaderInbox,
      isOpen: true,
      leaderInfo: null,
      ackEpoch: null,
      stage: 'connected',
    };
    this.connections.push(connection);
    const send = (bytes: Uint8Array): void => {
      connection.leaderInfo = toRecord(bytes);
      connection.stage = 'offered';
    };
    const channel = { readPacket: leaderInbox.readPacket, send };
    const negotiation = (leader.newEpoch as NewEpoch).negotiateEpoch(channel, sid(learner.id), accepted);
    this.watch(negotiation.then(({ epoch }) => this.establish(leader, epoch)));
  }

  private deliverLeaderInfo(connection: Connection, losesPower: boolean): void {
    const { learner, leader } = connection;
    const packet = connection.leaderInfo as QuorumPacket;
    const epoch = epochOf(packet.zxid);
    const fault = losesPower ? ', and loses power if it writes to its disk' : '';
    this.attempt.record(`server ${learner.id} receives LEADERINFO for epoch ${epoch} from server ${leader.id}${fault}`);
    if (epoch < learner.files.accepted) reach(SEARCH_SITUATIONS.earlierEpoch);
    if (epoch === learner.promise?.epoch && leader.id !== learner.promise.leader) reach(SEARCH_SITUATIONS.sameEpoch);
    if (losesPower && epoch > learner.files.accepted) reach(SEARCH_SITUATIONS.powerLoss);
    connection.isOpen = false;
    learner.files.isBroken = losesPower;
    const inbox = new Inbox();
    inbox.deliver(packet);
    const send = (bytes: Uint8Array): void => {
      connection.ackEpoch = toRecord(bytes);
      connection.stage = 'replied';
      const promised = learner.promise?.epoch ?? 0n;
      if (epoch > promised) learner.promise = { epoch, leader: leader.id };
      if (epoch >= promised) return;
      this.attempt
        .safety('promises-are-kept')
        .fail(`it rejects epoch ${epoch}, having promised ${promised}`, 'an ACKEPOCH', `server ${learner.id}`);
    };
    this.watch(acceptEpoch({ readPacket: inbox.readPacket, send }, learner.files, learner.state.zxid));
  }

  private deliverAckEpoch(connection: Connection): void {
    const { learner, leader, leaderInbox } = connection;
    const packet = connection.ackEpoch as QuorumPacket;
    const epoch = packet.data?.readInt32BE() ?? EPOCH_ALREADY_ACCEPTED;
    const content =
      epoch === EPOCH_ALREADY_ACCEPTED
        ? '(already accepted)'
        : formatState({ epoch: BigInt(epoch), zxid: packet.zxid });
    this.attempt.record(`server ${leader.id} receives the ACKEPOCH of server ${learner.id} ${content}`);
    if (this.lacksCommit(leader)) reach(SEARCH_SITUATIONS.behind);
    connection.stage = 'delivered';
    leaderInbox.deliver(packet);
  }

  // --------------------------------------------------------------------------------------------------- invariants

  /** Called whenever a leader acts on an epoch: it may now make learners truncate their logs. */
  private establish(leader: Server, epoch: bigint): void {
    const { attempt, config } = this;
    const rival = this.leaders.get(epoch);
    if (rival === leader.id) return;
    attempt.record(`server ${leader.id} starts to synchronize its learners in epoch ${epoch}`);
    reach(SEARCH_SITUATIONS.established);
    if (rival !== undefined)
      attempt.safety('one-leader').fail('one leader', `servers ${rival} and ${leader.id}`, `epoch ${epoch}`);
    this.leaders.set(epoch, leader.id);
    if (this.lacksCommit(leader))
      attempt
        .safety('committed-writes-survive')
        .fail(
          'it has every committed transaction',
          `it lacks the one from epoch ${this.commitEpoch}`,
          'the new leader',
        );
    const fenced = this.servers.filter(({ files }) => files.accepted >= epoch).map(({ id }) => id);
    if (isQuorum(config.verifier, fenced)) return;
    attempt
      .safety('quorums-intersect')
      .fail(
        'a quorum',
        `{${fenced.join(', ')}}`,
        `the servers that have accepted epoch ${epoch} or a later one on disk`,
      );
  }

  private get commitEpoch(): number {
    return this.config.isInherited ? 3 : 2;
  }

  private lacksCommit({ id }: Server): boolean {
    return this.config.upToDate?.includes(id) === false;
  }

  /** A rejected connection and a power loss are part of the protocol. */
  private watch(task: Promise<unknown>): void {
    task.catch((error: unknown) => {
      if (!(error instanceof ChannelError || error instanceof DiskError)) this.errors.push(error);
    });
  }

  private async settle(): Promise<void> {
    await runMicrotasks();
    for (const { files } of this.servers) files.isBroken = false;
    if (this.errors.length > 0) throw this.errors[0];
  }

  private server(id: number): Server {
    return this.servers[id - 1] as Server;
  }
}

export const DISCOVERY_SEARCH: SearchSpec<Discovery, Step, Config> = {
  configurations: CONFIGURATIONS,
  setup: (attempt, config) => new Discovery(attempt, config).start(),
  enabledSteps: (system) => system.enabledSteps,
  apply: (system, step) => system.apply(step),
  fingerprint: (system) => system.fingerprint,
  // Each of up to three connections takes three steps.
  maxSteps: 9,
  maxStates: 6000,
};
