/**
 * Paxos for one decision: several servers want something else each, and one of these is chosen, for ever. Every server is two things.
 * As an *acceptor* it is the memory: it promises, and accepts. As a *proposer* it asks a majority of them, itself included.
 *
 *     PREPARE 12 → PROMISE 12, and what was accepted → ACCEPT 12 "w2 leads" → ACCEPTED 12 → it is chosen
 *
 * Two majorities have a server in common. So whoever asks a majority hears of everything that may have been chosen, and then has to
 * propose just that.
 */
import type { Timer } from '#00-introduction/world.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { AcceptedProposal, PaxosEntry, PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';

/** Of several servers in a ballot: more than any ensemble has. */
const BALLOT_STRIDE = 100;
/** Who has chosen nothing by then begins again, a random time of up to as much later. */
const RETRY_DELAY_MS = 50;

interface Attempt {
  readonly ballot: number;
  readonly promises: Map<string, AcceptedProposal | null>;
  readonly accepted: Set<string>;
  /** What it asks everybody to accept; null before it knows. */
  value: string | null;
}

export class SingleDecreePaxos implements ProtocolNode<PaxosMessage> {
  private readonly deps: NodeDependencies<PaxosMessage, PaxosEntry>;
  private readonly servers: readonly string[];
  private readonly random: { integer(below: number): number };
  /** As an acceptor: it listens to no ballot before this one. */
  private promised = 0;
  /** As an acceptor: what it has accepted last. */
  private accepted: AcceptedProposal | null = null;
  /** The latest ballot that it has heard of. */
  private highestBallot = 0;
  /** As a proposer: what it would like to be chosen. */
  private preferredValue: string | null = null;
  private attempt: Attempt | null = null;
  private timer: Timer | null = null;
  /** What was chosen; null while it does not know. */
  chosen: string | null = null;

  /** @param servers the names of all, this one included */
  constructor(
    deps: NodeDependencies<PaxosMessage, PaxosEntry>,
    servers: readonly string[],
    random: { integer(below: number): number },
  ) {
    this.deps = deps;
    this.servers = servers;
    this.random = random;
    for (const { ballot, ...entry } of deps.recoveredEntries) {
      this.promised = Math.max(this.promised, ballot);
      if (entry.kind === 'accept') this.accepted = { ballot, value: entry.value };
    }
  }

  get status(): string {
    if (this.chosen !== null) return `knows: ${this.chosen}`;
    if (this.accepted !== null) return `has accepted ${this.accepted.value}`;
    return this.promised === 0 ? 'has heard nothing' : `listens to ${this.promised}`;
  }

  receive(from: string, message: PaxosMessage): void {
    if (message.kind === 'prepare') void this.onPrepare(from, message.ballot);
    else if (message.kind === 'accept') void this.onAccept(from, message.ballot, message.value);
    else if (message.kind === 'promise') this.onPromise(from, message.ballot, message.accepted);
    else if (message.kind === 'accepted') this.onAccepted(from, message.ballot);
    else if (message.kind === 'refuse') this.highestBallot = Math.max(this.highestBallot, message.promised);
    else this.learn(message.value);
  }

  // ------------------------------------------------------------------------------------- as an acceptor

  /**
   * Somebody begins a ballot. If it is later than all to which this server has promised anything, it keeps the promise, and then
   * sends it, with what it has accepted last. Otherwise it refuses, and says to which ballot it listens.
   * @lab 30.1
   */
  async onPrepare(from: string, ballot: number): Promise<void> {
    throw new Error('lab 30.1 is not written yet: SingleDecreePaxos.onPrepare');
  }

  /**
   * Somebody wants a value to be accepted. If this server has promised to listen to a later ballot, it refuses, and says to which.
   * Otherwise it keeps the value, and then says so. From then on it listens to no earlier ballot than this.
   * @lab 30.2
   */
  async onAccept(from: string, ballot: number, value: string): Promise<void> {
    throw new Error('lab 30.2 is not written yet: SingleDecreePaxos.onAccept');
  }

  // -------------------------------------------------------------------------------------- as a proposer

  /** Would like this to be chosen, and goes on until something is. */
  propose(value: string): void {
    this.preferredValue = value;
    this.startBallot();
  }

  /**
   * Begins an attempt, with a ballot that is later than all that it has heard of, and that no other server uses: the number behind
   * the hundreds is the place of this server in the list. Asks all servers for a promise, itself included.
   * @lab 30.3
   */
  startBallot(): void {
    throw new Error('lab 30.3 is not written yet: SingleDecreePaxos.startBallot');
  }

  /**
   * A server has promised. When a majority has, this one knows what it may propose. If any of them has accepted something, that may
   * have been chosen: of these, the one with the latest ballot. If none has, it is free, and proposes what it wishes. It asks all to
   * accept that, once in each attempt. Promises for an earlier attempt mean nothing.
   * @lab 30.4
   */
  onPromise(from: string, ballot: number, accepted: AcceptedProposal | null): void {
    throw new Error('lab 30.4 is not written yet: SingleDecreePaxos.onPromise');
  }

  /**
   * A server has accepted. When a majority has, in this attempt, the value is chosen, and everybody is told.
   * @lab 30.5
   */
  onAccepted(from: string, ballot: number): void {
    throw new Error('lab 30.5 is not written yet: SingleDecreePaxos.onAccepted');
  }

  private learn(value: string): void {
    this.chosen = value;
    this.attempt = null;
    this.timer?.cancel();
  }

  private broadcast(message: PaxosMessage): void {
    for (const server of this.servers) this.deps.send(server, message);
  }
}
