/**
 * Watches all servers of an ensemble at once, as none of them can, and asks whether they keep what Zab promises:
 *
 * - `integrity`: a server has only what a leader has proposed, as it was proposed. No number is used twice.
 * - `primary-order`: a leader numbers its transactions without a gap, in its own epoch, behind all that it knows.
 * - `total-order`: whoever has a transaction has before it what its leader had before it, and so all have one order.
 * - `agreement`: what takes effect on one server never contradicts what took effect on another one.
 * - `one-leader-an-epoch`: no two servers ever serve as leaders of the same epoch.
 * - `nothing-committed-is-lost`: whoever begins to lead has all that ever took effect anywhere.
 *
 * What a new leader has when a quorum has made it its own is committed by that, also what the leader before it had proposed
 * and never committed.
 */
import { hex, type Zxid } from '#06-network-protocol/ids.js';
import type { ServerId } from '#14-leader-election/server-id.js';
import { epochOf } from '#29-zab/epochs.js';
import { CommittedHistory } from '#29-zab/simulation/committed-history.js';
import type { ZabEvent } from '#29-zab/simulation/zab-event.js';
import type { LoggedTxn } from '#32-storage/committed-log.js';

/** A promise that was not kept. */
export interface Violation {
  /** The name of the promise. */
  readonly invariant: string;
  /** What was so instead, in a sentence. */
  readonly details: string;
  /** When it came to light. Default: at the end of the run. */
  readonly atMs?: number;
}

type EventOf<K extends ZabEvent['kind']> = ZabEvent & { readonly kind: K };

export class ZabChecker {
  readonly history = new CommittedHistory();
  private readonly proposals = new Map<Zxid, LoggedTxn & { readonly previous: Zxid }>();
  private readonly leaderByEpoch = new Map<bigint, ServerId>();
  private firstViolation: Violation | null = null;

  /** How many transactions were committed only by a leader that had not proposed them. */
  inheritedCount = 0;

  /** The first one; after it nothing is looked at any more. */
  get violation(): Violation | null {
    return this.firstViolation;
  }

  /** How many were proposed, and never committed. */
  get discardedCount(): number {
    return this.proposals.size - this.history.length;
  }

  onEvent(event: ZabEvent): void {
    if (this.firstViolation) return;
    if (event.kind === 'leads') this.onLeading(event);
    else if (event.kind === 'follows') this.onFollowing(event);
    else if (event.kind === 'proposes') this.onPropose(event);
    else if (event.kind === 'logs') this.onLog(event);
    else if (event.kind === 'delivers') this.onDeliver(event);
  }

  private check(invariant: string, holds: boolean, details: () => string): void {
    if (!holds) this.firstViolation ??= { invariant, details: details() };
  }

  private onLeading({ server, epoch, last }: EventOf<'leads'>): void {
    const { history, leaderByEpoch } = this;
    const otherLeader = leaderByEpoch.get(epoch);
    this.check(
      'one-leader-an-epoch',
      !otherLeader,
      () => `servers ${otherLeader} and ${server} both led in epoch ${epoch}`,
    );
    leaderByEpoch.set(epoch, server);
    const uncommitted: LoggedTxn[] = [];
    let zxid = last;
    for (let txn = this.proposals.get(zxid); txn && !history.has(zxid); txn = this.proposals.get(zxid)) {
      uncommitted.unshift(txn);
      zxid = txn.previous;
    }
    this.check(
      'nothing-committed-is-lost',
      zxid === history.lastZxid,
      () =>
        `server ${server} leads in epoch ${epoch} with ${formatZxid(last)}, but ${formatZxid(history.lastZxid)} was committed`,
    );
    for (const txn of uncommitted) history.add(txn);
    this.inheritedCount += uncommitted.length;
  }

  private onFollowing({ server, last }: EventOf<'follows'>): void {
    const isCommitted = this.history.has(last);
    this.check(
      'agreement',
      isCommitted,
      () => `server ${server} serves with ${formatZxid(last)}, which was never committed`,
    );
  }

  private onPropose({ server, txn, previous }: EventOf<'proposes'>): void {
    const { zxid } = txn;
    const epoch = epochOf(zxid);
    this.check(
      'integrity',
      !this.proposals.has(zxid),
      () => `${formatZxid(zxid)} was proposed twice, now by server ${server}`,
    );
    const isNext = epochOf(previous) === epoch ? zxid === previous + 1n : zxid > previous;
    this.check('primary-order', isNext && this.leaderByEpoch.get(epoch) === server, () => {
      return `server ${server} has proposed ${formatZxid(zxid)} after ${formatZxid(previous)}; epoch ${epoch} is led by ${this.leaderByEpoch.get(epoch)}`;
    });
    this.proposals.set(zxid, { ...txn, previous });
  }

  private onLog({ server, txn, previous }: EventOf<'logs'>): void {
    const { zxid, bytes } = txn;
    const proposal = this.proposals.get(zxid);
    const matchesProposal = proposal?.bytes.equals(bytes) === true;
    this.check(
      'integrity',
      matchesProposal,
      () => `server ${server} has a ${formatZxid(zxid)} that nobody has proposed like this`,
    );
    const expectedPrevious = proposal?.previous ?? previous;
    this.check('total-order', expectedPrevious === previous, () => {
      return `server ${server} has ${formatZxid(zxid)} right after ${formatZxid(previous)}, its leader had it after ${formatZxid(expectedPrevious)}`;
    });
  }

  private onDeliver({ server, zxid, previous }: EventOf<'delivers'>): void {
    const { history } = this;
    const details = (): string => {
      return `on server ${server} ${formatZxid(zxid)} took effect after ${formatZxid(previous)}; elsewhere the last was ${formatZxid(history.lastZxid)}`;
    };
    if (history.has(zxid)) {
      this.check('total-order', history.previousZxid(zxid) === previous, details);
      return;
    }
    const txn = this.proposals.get(zxid);
    this.check('agreement', txn !== undefined && previous === history.lastZxid && zxid > previous, details);
    if (txn) history.add(txn);
  }
}

const formatZxid = (zxid: Zxid): string => `0x${hex(zxid)}`;
