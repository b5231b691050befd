/**
 * Checks what a participant does about one transaction against its contract. The rules constrain only what others can
 * observe, so they hold whether the participant handles messages concurrently or one at a time.
 */
import type { CommitMessage, Decision, ParticipantEntry } from '#28-two-and-three-phase-commit/commit-messages.js';
import type { BrokenRule } from '../runner/checks/broken-rule.js';
import { reach } from '../runner/checks/situations.js';
import { SITUATIONS } from './grade-situations.js';

export const ASK_INTERVAL_MS = 500;

type ReplyKind = 'DONE' | 'a vote' | 'the decision';

const REPLY_KINDS: Partial<Record<CommitMessage['kind'], ReplyKind>> = {
  done: 'DONE',
  yes: 'a vote',
  no: 'a vote',
  commit: 'the decision',
  abort: 'the decision',
};

/** Methods that return a string or null return what was expected instead, or null if the contract holds. */
export class TransactionRules {
  /** The state according to the durable log. */
  state: 'unknown' | 'promised' | Decision = 'unknown';
  /** The decision that the participant has been sent, in this run or an earlier one. */
  decision: Decision | null = null;
  hasVotedYes = false;
  private readonly name: string;
  private members: readonly string[] = [];
  private mayPromise = false;
  private mayAbort = false;
  private isApplied = false;
  private isDecisionPending = false;
  private owedReplies: `${ReplyKind} to ${string}`[] = [];
  /** When the participant began to wait for the decision; null if it need not ask. */
  private waitingSinceMs: number | null = null;
  private readonly lastAskMs = new Map<string, number>();

  constructor(name: string) {
    this.name = name;
  }

  get isDecided(): boolean {
    return this.state === 'commit' || this.state === 'abort';
  }

  assumeYesVote(members: readonly string[], waitingSinceMs: number | null): void {
    this.state = 'promised';
    this.hasVotedYes = true;
    this.members = members;
    this.waitingSinceMs = waitingSinceMs;
  }

  onResourceAnswer(canCommit: boolean): void {
    if (canCommit) this.mayPromise = true;
    else this.mayAbort = true;
  }

  onReceive(from: string, message: CommitMessage, isWriting: boolean, canCommit: boolean): void {
    const { state } = this;
    if (message.kind === 'prepare') {
      if (state === 'unknown' && isWriting) reach(SITUATIONS.prepareDuringAbort);
      if (state === 'promised' && !canCommit) reach(SITUATIONS.prepareInDoubt);
      if (state === 'commit') reach(SITUATIONS.prepareAfterCommit);
      if (state === 'abort' && canCommit) reach(SITUATIONS.prepareAfterAbort);
      this.members = message.members;
      this.owedReplies.push(`a vote to ${from}`);
    } else if (message.kind === 'ask') {
      reach(this.isDecided ? SITUATIONS.askDecided : SITUATIONS[state === 'unknown' ? 'askUnknown' : 'askInDoubt']);
      if (state === 'unknown') this.mayAbort = true;
      if (state !== 'promised') this.owedReplies.push(`the decision to ${from}`);
    } else if (message.kind === 'commit' || message.kind === 'abort') {
      if (this.isDecided) reach(SITUATIONS.decisionAgain);
      else if (this.isDecisionPending) reach(SITUATIONS.decisionDuringWrite);
      else if (state === 'unknown') reach(SITUATIONS.abortBeforePrepare);
      this.decision = message.kind;
      this.isDecisionPending = !this.isDecided;
      this.owedReplies.push(`DONE to ${from}`);
    }
  }

  onDurable({ kind }: ParticipantEntry, nowMs: number): BrokenRule | null {
    if (this.isDecided) return null;
    if (kind === 'promise') {
      if (this.state === 'promised') return null;
      if (!this.mayPromise) return unsafe('a promise only if the resource can commit');
      this.state = 'promised';
      this.waitingSinceMs = nowMs;
      // An ASK that was queued behind the PREPARE finds the participant in doubt.
      this.owedReplies = this.owedReplies.filter((reply) => !reply.startsWith('the decision'));
      return null;
    }
    if (kind !== this.decision && this.state === 'promised') return unsafe('no decision of its own after a promise');
    if (kind !== this.decision && (kind === 'commit' || !this.mayAbort)) return `no ${kind} without a reason`;
    this.state = kind;
    this.isDecisionPending = false;
    this.waitingSinceMs = null;
    this.lastAskMs.clear();
    return null;
  }

  onApply(): string | null {
    if (this.state !== 'commit') return 'it applies a transaction only after its commit is durable';
    if (this.isApplied) return 'it applies a transaction only once';
    this.isApplied = true;
    return null;
  }

  onSend(to: string, { kind }: CommitMessage, atMs: number): BrokenRule | null {
    if (kind === 'ask') return this.onAsk(to, atMs);
    const replyKind = REPLY_KINDS[kind];
    if (replyKind === undefined) return 'only the messages of a participant';
    const index = this.owedReplies.indexOf(`${replyKind} to ${to}`);
    if (index >= 0) this.owedReplies.splice(index, 1);
    if (kind === 'yes') this.hasVotedYes = true;
    const isBacked = {
      done: this.state === 'abort' || this.isApplied,
      yes: this.state === 'promised' || this.state === 'commit',
      no: this.state === 'abort',
    }[kind as 'done' | 'yes' | 'no'];
    if (isBacked ?? kind === this.state) return null;
    if (kind === 'done' && this.state === 'commit') return 'no DONE until the transaction is applied';
    const expected = `no ${kind.toUpperCase()} while its durable state is "${this.state}"`;
    return kind === 'yes' ? unsafe(expected) : expected;
  }

  onRestart(nowMs: number): void {
    if (this.state === 'promised') reach(SITUATIONS.recoverInDoubt);
    this.mayPromise = false;
    this.mayAbort = false;
    this.isApplied = false;
    this.isDecisionPending = false;
    this.owedReplies = [];
    this.waitingSinceMs = this.state === 'promised' ? nowMs : null;
    this.lastAskMs.clear();
  }

  /** @returns something that the participant should have done by now, or null if there is nothing */
  overdue(nowMs: number, isDiskIdle: boolean): string | null {
    if (isDiskIdle && this.owedReplies.length > 0) return `sends ${this.owedReplies[0]}`;
    if (isDiskIdle && this.state === 'commit' && !this.isApplied) return 'applies it';
    const { waitingSinceMs } = this;
    if (waitingSinceMs === null || this.isDecisionPending) return null;
    const isLate = (member: string): boolean =>
      member !== this.name && nowMs - (this.lastAskMs.get(member) ?? waitingSinceMs) >= ASK_INTERVAL_MS;
    const missed = this.members.find(isLate);
    return missed === undefined ? null : `sends ASK to ${missed} every ${ASK_INTERVAL_MS} ms`;
  }

  private onAsk(to: string, atMs: number): string | null {
    if (this.isDecided) return 'no ASK once it knows the decision';
    if (to === this.name || !this.members.includes(to)) return "an ASK only to the transaction's other members";
    const gapMs = atMs - (this.lastAskMs.get(to) ?? Number.NEGATIVE_INFINITY);
    const waitedMs = atMs - (this.lastAskMs.get(to) ?? this.waitingSinceMs ?? atMs);
    if (gapMs < ASK_INTERVAL_MS || waitedMs > ASK_INTERVAL_MS)
      return `one ASK every ${ASK_INTERVAL_MS} ms, not one after ${waitedMs} ms`;
    this.lastAskMs.set(to, atMs);
    return null;
  }
}

const unsafe = (expected: string): BrokenRule => ({ expected, violates: 'atomic-commit' });
