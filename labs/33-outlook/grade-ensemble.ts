/** What the model's leaders and followers share: the servers, the quorums, and the ground truth of what is committed. */
import { Buffer } from 'node:buffer';
import { epochOf, type ServerId, type Storage, type Txn, type Zxid } from '#33-outlook/capstone/zab-api.js';
import { type Attempt, SilentAttempt } from '../runner/checks/attempt.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import {
  CLOSE,
  createServer,
  formatHistory,
  formatZxid,
  isPrefix,
  lastOf,
  parseHistory,
  type Scenario,
  type Server,
} from './grade-state.js';
import { nameOf, viewServers } from './grade-view.js';

/** The invariants, as the lab's README names them. */
export type Invariant =
  | 'fresh-epoch'
  | 'durable-promise'
  | 'one-leader-per-epoch'
  | 'leader-completeness'
  | 'prefix-history'
  | 'history-before-epoch'
  | 'established-before-serving'
  | 'durable-ack'
  | 'quorum-commit'
  | 'agreement'
  | 'message-order'
  | 'progress';

/** Returns what should have happened, and what did. */
export type Describe = () => [expected: string, got: string];

/** The other invariants have safe and unsafe violations, so their callers decide. */
const SAFETY: Partial<Record<Invariant, SafetyInvariant>> = {
  'one-leader-per-epoch': 'one-leader',
  'leader-completeness': 'committed-writes-survive',
  'history-before-epoch': 'committed-writes-survive',
  'durable-ack': 'committed-writes-survive',
  'quorum-commit': 'committed-writes-survive',
  agreement: 'replicas-agree',
};

export class Ensemble {
  readonly servers: readonly Server[];
  /** The transactions that must never be lost. */
  committed: readonly Zxid[];
  /** If set, it receives the violations, and the run continues to show what harm they do. */
  onViolation: ((invariant: Invariant, describe: Describe, violates?: SafetyInvariant) => void) | null = null;
  private readonly attempt: Attempt;
  private readonly txnBytes: Buffer;

  constructor(attempt: Attempt, scenario: Scenario) {
    this.attempt = attempt;
    this.txnBytes = Buffer.alloc(scenario.txnBytes ?? 0);
    this.servers = scenario.servers.map((setup, index) => createServer(index + 1, setup));
    this.committed = parseHistory(scenario.committed);
    attempt.model = { state: () => viewServers(this.servers), actor: '' };
    for (const { id, weight, acceptedEpoch, currentEpoch, history, snapshotCount } of this.servers) {
      const epochs = `accepted ${acceptedEpoch}, current ${currentEpoch}`;
      const snapshot = snapshotCount === 0 ? '' : `, snapshot at ${formatZxid(history[snapshotCount - 1] as Zxid)}`;
      const vote = weight === 1 ? '' : `, weight ${weight}`;
      this.record(() => `server ${id}: ${epochs}, ${formatHistory(history)}${snapshot}${vote}`);
    }
  }

  server(id: number): Server {
    return this.servers[id - 1] as Server;
  }

  /** @returns 0 for an ID that no server has */
  readonly numberOf = (id: ServerId): number => this.servers.findIndex(({ sid }) => sid === id) + 1;

  readonly toTxn = (zxid: Zxid): Txn => ({ zxid, bytes: this.txnBytes });

  isQuorum(ids: Iterable<number>): boolean {
    const members = [...ids];
    let balance = 0;
    for (const { id, weight } of this.servers) balance += members.includes(id) ? weight : -weight;
    return balance > 0;
  }

  /** The text is computed only for a run that will be shown. */
  record(describe: () => string): void {
    if (!(this.attempt instanceof SilentAttempt)) this.attempt.record(describe());
  }

  recordMessage(to: number, from: number, describe: () => string, suffix = ''): void {
    if (this.attempt instanceof SilentAttempt) return;
    const text = describe();
    this.attempt.record(`${nameOf(to)} receives ${text}${suffix}`, { from: nameOf(from), text });
  }

  /** Attributes the following steps and prints to a server, or with null to the check. */
  setActor(id: number | null): void {
    if (this.attempt.model) this.attempt.model.actor = id === null ? '' : nameOf(id);
  }

  require(invariant: Invariant, holds: boolean, describe: Describe, violates = SAFETY[invariant]): void {
    if (this.onViolation === null || invariant === 'progress') this.enforce(invariant, holds, describe, violates);
    else if (!holds) this.onViolation(invariant, describe, violates);
  }

  /** For a violation after which no run can continue, because a real server would stop. */
  enforce(invariant: Invariant, holds: boolean, describe: Describe, violates = SAFETY[invariant]): void {
    if (!holds) this.attempt.safety(violates).fail(...describe(), invariant);
  }

  /** Marks a prefix of a leader's history as committed. */
  commit(history: readonly Zxid[]): void {
    const { committed } = this;
    this.require('agreement', isPrefix(history, committed) || isPrefix(committed, history), () => [
      `a history that extends the committed ${formatHistory(committed)}`,
      `${formatHistory(history)} is committed`,
    ]);
    if (history.length > committed.length) this.committed = history;
    this.requireCommitsDurable();
  }

  requireCommitsDurable(): void {
    const { committed } = this;
    const holders = this.servers
      .filter(({ history, durableCount }) => durableCount >= committed.length && isPrefix(committed, history))
      .map(({ id }) => id);
    this.require('quorum-commit', this.isQuorum(holders), () => [
      `${formatZxid(lastOf(committed))} is durable on a quorum, because it is committed`,
      holders.length === 0 ? 'no server has it on disk' : `it is on disk only at server ${holders.join(' and ')}`,
    ]);
  }

  /** Checks what a server's clients can see. */
  requireDeliveredIsCommitted({ id, history, deliveredCount, isServing }: Server): void {
    const delivered = history.slice(0, deliveredCount);
    this.require('agreement', !isServing || isPrefix(delivered, this.committed), () => [
      `clients see only committed transactions: ${formatHistory(this.committed)}`,
      `server ${id} serves ${formatHistory(delivered)}`,
    ]);
  }

  deliverNext(server: Server, zxid: Zxid): void {
    this.record(() => `  delivers ${formatZxid(zxid)}`);
    const next = server.history[server.deliveredCount];
    this.enforce('agreement', zxid === next, () => [
      next === undefined
        ? 'no delivery, because the whole history is delivered'
        : `the delivery of ${formatZxid(next)}`,
      `deliver(${formatZxid(zxid)})`,
    ]);
    server.deliveredCount++;
  }

  startServing(server: Server): void {
    this.record(() => '  serves clients');
    this.enforce('established-before-serving', !server.isServing, () => ['one call of serve', 'a second call']);
    server.isServing = true;
  }

  /**
   * The part of the host that both roles have.
   * @param checks are called before an epoch is written
   */
  createStorage(
    server: Server,
    unlessEnded: (effect: () => void) => void,
    checks: { accepted(epoch: bigint): void; current(epoch: bigint): void },
  ): Storage {
    return {
      get acceptedEpoch() {
        return server.acceptedEpoch;
      },
      get currentEpoch() {
        return server.currentEpoch;
      },
      get lastZxid() {
        return lastOf(server.history);
      },
      setAcceptedEpoch: (epoch) =>
        unlessEnded(() => {
          this.record(() => `  sets its accepted epoch to ${epoch}`);
          this.require(
            'durable-promise',
            epoch >= server.acceptedEpoch,
            () => [`the accepted epoch stays at ${server.acceptedEpoch} or above`, `it is lowered to ${epoch}`],
            'promises-are-kept',
          );
          checks.accepted(epoch);
          server.acceptedEpoch = epoch;
        }),
      setCurrentEpoch: (epoch) =>
        unlessEnded(() => {
          this.record(() => `  sets its current epoch to ${epoch}`);
          this.enforce('durable-promise', epoch === server.acceptedEpoch, () => [
            'a current epoch that equals the accepted one',
            `setCurrentEpoch(${epoch}), while the accepted epoch is ${server.acceptedEpoch}`,
          ]);
          checks.current(epoch);
          server.currentEpoch = epoch;
        }),
    };
  }

  stepDown(server: Server, reason: string): void {
    this.record(() => `  steps down: ${reason}`);
    this.endRole(server);
  }

  /** Closes the role's connections, and leaves the history durable and delivered, as the real host does. */
  endRole(server: Server): void {
    const { role, history } = server;
    if (role?.kind === 'follower') role.connection.toLeader.push(CLOSE);
    for (const other of this.servers) {
      if (other.role?.kind === 'follower' && other.role.connection.term === role)
        other.role.connection.toFollower.push(CLOSE);
    }
    server.role = null;
    server.isServing = false;
    server.durableCount = history.length;
    server.deliveredCount = history.length;
    // A server that has a transaction has the whole initial history of that transaction's epoch.
    if (epochOf(lastOf(history)) > server.currentEpoch) server.currentEpoch = epochOf(lastOf(history));
  }
}
