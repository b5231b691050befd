/** Runs one participant, and checks everything that it does against the rules of each transaction. */
import type { CommitMessage, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { Participant } from '#28-two-and-three-phase-commit/participant.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { type BrokenRule, failRule } from '../runner/checks/broken-rule.js';
import type { Effect } from '../runner/checks/protocol-harness.js';
import { fingerprintOf } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { canDeliver, ParticipantHarness } from './grade-harness.js';
import { TransactionRules } from './grade-rules.js';
import { MULTIPLE_TRANSACTION_SITUATIONS, SITUATIONS } from './grade-situations.js';

export class MonitoredParticipant {
  readonly harness: ParticipantHarness;
  private readonly attempt: Attempt;
  private readonly rules = new Map<string, TransactionRules>();

  constructor(attempt: Attempt, name = 'bank1', type?: typeof Participant) {
    this.attempt = attempt;
    this.harness = new ParticipantHarness(attempt, name, type);
    this.harness.onResourceAnswer = (transaction, canCommit) => this.rulesOf(transaction).onResourceAnswer(canCommit);
  }

  fingerprint(): string {
    return `${this.harness.fingerprint()}${fingerprintOf(this.rules)} ${this.harness.nowMs}`;
  }

  /** Whether correct peers could have sent the message, and the host would deliver it now. */
  canReceive(message: CommitMessage): boolean {
    const { decision, hasVotedYes } = this.rulesOf(message.transaction);
    if (!canDeliver(message, this.harness.pendingEntries)) return false;
    if (message.kind === 'commit') return hasVotedYes && decision !== 'abort';
    return message.kind !== 'abort' || decision !== 'commit';
  }

  async deliver(from: string, message: CommitMessage): Promise<void> {
    const { pendingEntries, canCommit } = this.harness;
    const isWriting = pendingEntries.some(({ transaction }) => transaction === message.transaction);
    const rules = this.rulesOf(message.transaction);
    const mustBeSilent = message.kind === 'ask' && rules.state === 'promised';
    rules.onReceive(from, message, isWriting, canCommit);
    const reply = (await this.check(this.harness.deliver(from, message))).find(({ kind }) => kind === 'send');
    if (!mustBeSilent || reply === undefined) return;
    const got = `it ${this.harness.formatEffect(reply)}`;
    this.attempt.fail('no reply while it is in doubt', got, `what ${this.harness.name} does`);
  }

  setResource(canCommit: boolean): void {
    if (canCommit !== this.harness.canCommit)
      this.attempt.record(`from now on, the resource ${canCommit ? 'can' : 'cannot'} commit`);
    this.harness.canCommit = canCommit;
  }

  /** Puts the participant in doubt about a new transaction, without calling `onPrepare`. */
  async assumeYesVote(transaction: string, members: readonly string[], { isWaiting = false } = {}): Promise<void> {
    const { harness } = this;
    const rules = this.rulesOf(transaction);
    if (rules.state !== 'unknown' || rules.decision !== null) return;
    rules.assumeYesVote(members, isWaiting ? harness.nowMs : null);
    harness.assumeYesVote(transaction, members);
    if (isWaiting) await this.check(harness.awaitDecision(transaction, members));
  }

  async completeWrites(count = Number.POSITIVE_INFINITY): Promise<void> {
    for (let done = 0; done < count && this.harness.pendingEntries.length > 0; done++)
      await this.check(this.harness.completeWrite());
  }

  async advanceTime(ms: number): Promise<void> {
    await this.check(this.harness.advanceTime(ms));
  }

  /** Recovery must ignore such an entry, even in an answer that never writes one. Does nothing before the decision. */
  addEntryAfterDecision(entry: ParticipantEntry): void {
    if (!this.rulesOf(entry.transaction).isDecided) return;
    this.attempt.record(`the log gets a later ${entry.kind} entry for ${entry.transaction}`);
    this.harness.durableEntries.push(entry);
  }

  async crashAndRestart(): Promise<void> {
    const { harness } = this;
    const committed = this.transactionsWith('commit').filter((name) => this.rulesOf(name).state === 'commit');
    this.countRecoverySituations(committed);
    await harness.crashAndRestart();
    for (const rules of this.rules.values()) rules.onRestart(harness.nowMs);
    const applied = (await this.check()).flatMap((effect) => (effect.kind === 'apply' ? [effect.transaction] : []));
    this.attempt.equal(applied, committed, `the transactions that ${harness.name} applies again`);
  }

  private async check(step?: Promise<void>): Promise<Effect<CommitMessage, ParticipantEntry>[]> {
    await step;
    const { harness, attempt } = this;
    const effects = harness.drainEffects();
    for (const effect of effects) {
      const expected = this.judge(effect);
      if (expected !== null)
        failRule(attempt, expected, `it ${harness.formatEffect(effect)}`, `what ${harness.name} does`);
    }
    for (const [transaction, rules] of this.rules) {
      const overdue = rules.overdue(harness.nowMs, harness.pendingEntries.length === 0);
      if (overdue !== null)
        attempt.fail(`it ${overdue}`, 'it does not', `what ${harness.name} does about ${transaction}`);
    }
    return effects;
  }

  private judge(effect: Effect<CommitMessage, ParticipantEntry>): BrokenRule | null {
    if (effect.kind === 'apply') return this.rulesOf(effect.transaction).onApply();
    if (effect.kind === 'log')
      return this.rulesOf(effect.entry.transaction).onDurable(effect.entry, this.harness.nowMs);
    return this.rulesOf(effect.message.transaction).onSend(effect.to, effect.message, effect.atMs);
  }

  private rulesOf(transaction: string): TransactionRules {
    const rules = this.rules.get(transaction) ?? new TransactionRules(this.harness.name);
    this.rules.set(transaction, rules);
    return rules;
  }

  /** The transactions that have a durable entry of this kind, in log order. */
  private transactionsWith(kind: ParticipantEntry['kind']): string[] {
    const entries = this.harness.durableEntries.filter((entry) => entry.kind === kind);
    return [...new Set(entries.map(({ transaction }) => transaction))];
  }

  private countRecoverySituations(committed: readonly string[]): void {
    const { durableEntries: log, pendingEntries } = this.harness;
    if (pendingEntries.length > 0) reach(SITUATIONS.crashDuringWrite);
    const commits = log.filter(({ kind }) => kind === 'commit');
    if (commits.length > committed.length) reach(SITUATIONS.recoverDuplicateCommit);
    if (commits.at(-1)?.transaction !== committed.at(-1)) reach(MULTIPLE_TRANSACTION_SITUATIONS.recoverInterleaved);
    const promised = this.transactionsWith('promise');
    if (promised.some((name) => log.find(({ transaction }) => transaction === name)?.kind === 'abort'))
      reach(SITUATIONS.recoverPromiseAfterAbort);
    if (promised.filter((name) => this.rulesOf(name).state === 'promised').length > 1)
      reach(MULTIPLE_TRANSACTION_SITUATIONS.recoverSeveralInDoubt);
    if (promised.filter((name) => committed.includes(name)).join() !== committed.join())
      reach(MULTIPLE_TRANSACTION_SITUATIONS.recoverReordered);
  }
}
