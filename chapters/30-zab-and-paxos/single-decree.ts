/**
 * Single-decree Paxos: servers propose different values, and exactly one of them is chosen, permanently. Every server
 * plays two roles. As an *acceptor* it persists promises and accepted values. As a *proposer* it needs replies from a
 * majority of the acceptors, which may include itself.
 *
 *     PREPARE 12 → PROMISE 12, with any accepted value → ACCEPT 12 "w2 leads" → ACCEPTED 12 → chosen
 *
 * Any two majorities overlap. A proposer that hears from a majority therefore learns of any value that may have been
 * chosen, and must propose that value.
 */
import type { Timer } from '#00-introduction/world.js';
import type { NodeDependencies, ProtocolNode } from '#28-two-and-three-phase-commit/protocol-node.js';
import type { AcceptedProposal, PaxosEntry, PaxosMessage } from '#30-zab-and-paxos/paxos-messages.js';

/** The number of ballots per round, one for each server. It exceeds the size of any ensemble. */
const BALLOT_STRIDE = 100;
/**
 * If no value is chosen within this delay, plus random jitter of up to the same amount, the proposer starts a new
 * ballot.
 */
const RETRY_DELAY_MS = 50;

interface Attempt {
  readonly ballot: number;
  readonly promises: Map<string, AcceptedProposal | null>;
  readonly accepted: Set<string>;
  /** The value sent in ACCEPT, or null while the attempt is in phase 1. */
  value: string | null;
}

export class SingleDecreePaxos implements ProtocolNode<PaxosMessage> {
  private readonly deps: NodeDependencies<PaxosMessage, PaxosEntry>;
  private readonly servers: readonly string[];
  private readonly random: { integer(below: number): number };
  /** Acceptor state: the highest ballot promised. Lower ballots are refused. */
  private promised = 0;
  /** Acceptor state: the proposal accepted most recently. */
  private accepted: AcceptedProposal | null = null;
  /** The highest ballot that this server has started or seen in a refusal. */
  private highestBallot = 0;
  /** Proposer state: the value to propose if it is free to choose. */
  private preferredValue: string | null = null;
  private attempt: Attempt | null = null;
  private timer: Timer | null = null;
  /** The chosen value, or null until this server has learned it. */
  chosen: string | null = null;

  /** @param servers the names of all servers, including this one */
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
    if (this.chosen !== null) return `learned: ${this.chosen}`;
    if (this.accepted !== null) return `accepted ${this.accepted.value}`;
    return this.promised === 0 ? 'idle' : `promised ballot ${this.promised}`;
  }

  receive(from: string, message: PaxosMessage): void {
    if (message.kind === 'prepare') void this.onPrepare(from, message.ballot);
    else if (message.kind === 'accept') void this.onAccept(from, message.ballot, message.value);
    else if (message.kind === 'promise') this.onPromise(from, message.ballot, message.accepted);
    else if (message.kind === 'accepted') this.onAccepted(from, message.ballot);
    else if (message.kind === 'refuse') this.highestBallot = Math.max(this.highestBallot, message.promised);
    else this.learn(message.value);
  }

  // ------------------------------------------------------------------------------------------- acceptor

  /**
   * Phase 1, as an acceptor: promises never to accept a lower ballot, and reports the last proposal that it has
   * accepted, which may have been chosen. A refusal tells the proposer which ballot it has to beat.
   *
   * @lab 30.1
   */
  async onPrepare(from: string, ballot: number): Promise<void> {
    if (ballot <= this.promised) {
      this.deps.send(from, { kind: 'refuse', ballot, promised: this.promised });
      return;
    }
    // Set before the write, so that no lower ballot is accepted while the disk is busy. The reply follows the write, so
    // that a crash cannot undo the promise.
    this.promised = ballot;
    await this.deps.persist({ kind: 'promise', ballot });
    this.deps.send(from, { kind: 'promise', ballot, accepted: this.accepted });
  }

  /**
   * Phase 2, as an acceptor: accepts the proposal unless it has promised a higher ballot, and replies once that is
   * durable.
   *
   * @lab 30.2
   */
  async onAccept(from: string, ballot: number, value: string): Promise<void> {
    if (ballot < this.promised) {
      this.deps.send(from, { kind: 'refuse', ballot, promised: this.promised });
      return;
    }
    // Its PREPARE may never have arrived. Without this, a delayed ACCEPT of a lower ballot could overwrite the value.
    this.promised = ballot;
    this.accepted = { ballot, value };
    await this.deps.persist({ kind: 'accept', ballot, value });
    this.deps.send(from, { kind: 'accepted', ballot });
  }

  // -------------------------------------------------------------------------------------------- proposer

  /** Proposes `value`, and keeps retrying until some value is chosen. */
  propose(value: string): void {
    this.preferredValue = value;
    this.startBallot();
  }

  /**
   * Phase 1, as a proposer: sends `prepare` to all servers, with a ballot above all that this server has started,
   * promised or seen in a refusal.
   *
   * @lab 30.3
   */
  startBallot(): void {
    this.timer?.cancel();
    if (this.chosen !== null) return;
    const round = Math.floor(Math.max(this.highestBallot, this.promised) / BALLOT_STRIDE) + 1;
    // The last two digits identify the server, so two proposers never use the same ballot.
    const ballot = round * BALLOT_STRIDE + this.servers.indexOf(this.deps.name) + 1;
    this.highestBallot = ballot;
    this.attempt = { ballot, promises: new Map(), accepted: new Set(), value: null };
    this.broadcast({ kind: 'prepare', ballot });
    // Retry if this attempt stalls. The jitter keeps two proposers from preempting each other forever.
    const delayMs = RETRY_DELAY_MS + this.random.integer(RETRY_DELAY_MS);
    this.timer = this.deps.clock.schedule(delayMs, () => this.startBallot());
  }

  /**
   * Phase 2, as a proposer: once a majority has promised, asks all servers to accept a value. It adopts the reported
   * proposal with the highest ballot, because if any value has been chosen, it is that one. It is free to propose its
   * own value only if the majority has accepted nothing.
   *
   * @lab 30.4
   */
  onPromise(from: string, ballot: number, accepted: AcceptedProposal | null): void {
    const { attempt } = this;
    // A ballot has only one value, so promises that arrive after it was selected are ignored.
    if (attempt === null || attempt.ballot !== ballot || attempt.value !== null) return;
    attempt.promises.set(from, accepted);
    if (!this.isMajority(attempt.promises.size)) return;
    let latest: AcceptedProposal | null = null;
    for (const proposal of attempt.promises.values()) {
      if (proposal !== null && (latest === null || proposal.ballot > latest.ballot)) latest = proposal;
    }
    const value = latest?.value ?? this.preferredValue ?? '';
    attempt.value = value;
    this.broadcast({ kind: 'accept', ballot, value });
  }

  /**
   * Once a majority has accepted the current ballot, its value is chosen, and this server announces it. Acceptances of
   * different ballots do not add up, even for the same value.
   *
   * @lab 30.5
   */
  onAccepted(from: string, ballot: number): void {
    const { attempt } = this;
    // A reply that arrives before this attempt's ACCEPT was sent dates from before a crash.
    if (attempt === null || attempt.ballot !== ballot || attempt.value === null) return;
    attempt.accepted.add(from);
    if (this.isMajority(attempt.accepted.size)) this.broadcast({ kind: 'chosen', value: attempt.value });
  }

  private learn(value: string): void {
    this.chosen = value;
    this.attempt = null;
    this.timer?.cancel();
  }

  /** @lab 30.4 helper */
  private isMajority(count: number): boolean {
    return count > this.servers.length / 2;
  }

  private broadcast(message: PaxosMessage): void {
    for (const server of this.servers) this.deps.send(server, message);
  }
}
