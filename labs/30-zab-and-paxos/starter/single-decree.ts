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
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
   * Phase 1, as an acceptor. Replies `promise` if `ballot` is higher than every ballot promised so far, and otherwise
   * `refuse`, with the highest ballot promised. A promise reports the latest proposal that this server has accepted,
   * and binds it never to accept a lower ballot. Both must hold for requests that arrive while the disk is busy, and
   * after a crash. Log writes are expensive: a request needs at most one.
   *
   * @lab 30.1
   */
  async onPrepare(from: string, ballot: number): Promise<void> {
    throw new Error('lab 30.1 is not written yet: SingleDecreePaxos.onPrepare');
  }

  /**
   * Phase 2, as an acceptor. If this server has promised a higher ballot, replies `refuse`, with the highest ballot
   * promised. Otherwise accepts the proposal, which is the ballot together with the value, and replies `accepted`. That
   * reply also counts as a promise of `ballot`, and no crash may undo it.
   *
   * @lab 30.2
   */
  async onAccept(from: string, ballot: number, value: string): Promise<void> {
    throw new Error('lab 30.2 is not written yet: SingleDecreePaxos.onAccept');
  }

  // -------------------------------------------------------------------------------------------- proposer

  /** Proposes `value`, and keeps retrying until some value is chosen. */
  propose(value: string): void {
    this.preferredValue = value;
    this.startBallot();
  }

  /**
   * Starts a new attempt, unless `chosen` is set, and immediately sends `prepare` to all servers, including itself. The
   * ballot's last two digits are the server's position in `servers`, counting from 1. It can be any such number above
   * every ballot that this server has promised, and every one that it has started or seen in a refusal since it booted.
   *
   * Nothing else restarts a stalled attempt. The next one must start by itself, `RETRY_DELAY_MS` plus a jitter after the
   * latest one started, and no sooner. The jitter comes from `random`, and is at most `RETRY_DELAY_MS`.
   *
   * @lab 30.3
   */
  startBallot(): void {
    throw new Error('lab 30.3 is not written yet: SingleDecreePaxos.startBallot');
  }

  /**
   * Handles a promise. As soon as more than half of the servers have promised the current attempt's ballot, sends
   * `accept` to all servers. Its value is that of the highest-ballot proposal that they have reported, or this server's
   * preferred value if they have reported none. A ballot never has a second value, and sending `accept` again wastes
   * messages.
   *
   * @lab 30.4
   */
  onPromise(from: string, ballot: number, accepted: AcceptedProposal | null): void {
    throw new Error('lab 30.4 is not written yet: SingleDecreePaxos.onPromise');
  }

  /**
   * Handles an `accepted` reply. As soon as more than half of the servers have replied to the current attempt's
   * `accept`, the value is chosen, and this server sends `chosen` to all servers, including itself. It may repeat the
   * announcement. A reply that arrives before that `accept` was sent dates from before a crash, and does not count.
   *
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
