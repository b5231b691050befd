/**
 * Observes all servers of an ensemble at once, which no server can do, and checks the safety properties that
 * chapters/29-zab/quorum-packets.ts states: `integrity`, `primary-order`, `total-order`, `agreement`,
 * `one-leader-per-epoch` and `nothing-committed-is-lost`.
 *
 * When a quorum persists a new leader's history, all of that history is committed, including proposals that the
 * previous leader never committed.
 */
import { hex, NO_SESSION, NO_ZXID, type Zxid } from '#06-network-protocol/ids.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import { encodeTransaction } from '#06-network-protocol/transactions/txn.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { epochOf } from '#29-zab/epochs.js';
import type { LoggedTxn } from '#32-storage/history/committed-log.js';
import { CommittedHistory } from '#simulator/checkers/committed-history.js';
import type { ZabEvent } from '#simulator/checkers/zab-event.js';

/** A violation of an invariant. */
export interface Violation {
  /** The name of the invariant. */
  readonly invariant: string;
  /** What happened instead, in one sentence. */
  readonly details: string;
  /** When it was detected. Default: at the end of the run. */
  readonly atMs?: number;
}

export type ReportViolation = (invariant: string, details: string) => void;

type EventOf<K extends ZabEvent['kind']> = ZabEvent & { readonly kind: K };

export class ZabChecker {
  readonly history = new CommittedHistory();
  private readonly proposals = new Map<Zxid, LoggedTxn & { readonly previous: Zxid }>();
  private readonly leaderByEpoch = new Map<bigint, ServerId>();
  private firstViolation: Violation | null = null;

  /** How many transactions were committed by a later leader than the one that proposed them. */
  inheritedCount = 0;

  /** The first violation. Later events are ignored. */
  get violation(): Violation | null {
    return this.firstViolation;
  }

  /** How many transactions were proposed and never committed. */
  get discardedCount(): number {
    return this.proposals.size - this.history.length;
  }

  /** The transaction that was proposed with this zxid; undefined if there is none. */
  proposal(zxid: Zxid): LoggedTxn | undefined {
    return this.proposals.get(zxid);
  }

  /** Whether a log that ends with `last` includes a transaction, which is `last` itself or was proposed before it. */
  includes(last: Zxid, wanted: Zxid): boolean {
    let zxid = last;
    // Within an epoch and within the committed history, a higher zxid implies all lower ones.
    while (zxid > wanted && epochOf(zxid) !== epochOf(wanted) && !this.history.has(zxid))
      zxid = this.proposals.get(zxid)?.previous ?? NO_ZXID;
    return zxid >= wanted && (epochOf(zxid) === epochOf(wanted) || this.history.has(wanted));
  }

  onEvent(event: ZabEvent): void {
    if (this.firstViolation) return;
    if (event.kind === 'leads') this.onLeading(event);
    else if (event.kind === 'follows') this.onFollowing(event);
    else if (event.kind === 'proposes') this.onPropose(event);
    else if (event.kind === 'logs') this.onLog(event);
    else if (event.kind === 'delivers') this.onDeliver(event);
    else if (event.kind === 'restores') this.onRestore(event);
  }

  private check(invariant: string, holds: boolean, details: () => string): void {
    if (!holds) this.firstViolation ??= { invariant, details: details() };
  }

  private onLeading({ server, epoch, last }: EventOf<'leads'>): void {
    const { history, leaderByEpoch } = this;
    const otherLeader = leaderByEpoch.get(epoch);
    this.check(
      'one-leader-per-epoch',
      !otherLeader || epoch === 0n,
      () => `servers ${otherLeader} and ${server} both led in epoch ${epoch}`,
    );
    leaderByEpoch.set(epoch, server);
    if (this.isOvertaken(epoch, last)) return;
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
    // A standalone server assigns the zxids again that it has lost in a crash.
    if (epoch === 0n) for (const lost of this.proposals.keys()) if (lost > last) this.proposals.delete(lost);
  }

  /**
   * A leader that stalls after its quorum has synchronized may start to serve when a later epoch has already committed.
   * It is then like any deposed leader, provided that it has exactly what was committed up to its own epoch.
   */
  private isOvertaken(epoch: bigint, last: Zxid): boolean {
    if (epoch === 0n) return false;
    const firstLater = [...this.history].find(({ header }) => epochOf(header.zxid) > epoch);
    return firstLater !== undefined && this.history.previousZxid(firstLater.header.zxid) === last;
  }

  /** Only the place of a restore in the order is checked, so a transaction without any effect stands in for it. */
  private onRestore({ last: zxid, previous }: EventOf<'restores'>): void {
    const header = { clientId: NO_SESSION, cxid: 0, zxid, time: 0, type: OpCode.error };
    const bytes = encodeTransaction({ header, body: { type: OpCode.error, record: { err: 0 } }, digest: null });
    this.proposals.set(zxid, { zxid, bytes, previous });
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
      () => `${formatZxid(zxid)} was proposed twice, the second time by server ${server}`,
    );
    const isNext = epochOf(previous) === epoch ? zxid === previous + 1n : zxid > previous;
    this.check('primary-order', isNext && this.leaderByEpoch.get(epoch) === server, () => {
      return `server ${server} proposed ${formatZxid(zxid)} after ${formatZxid(previous)}; the leader of epoch ${epoch} is ${this.leaderByEpoch.get(epoch)}`;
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
      () => `server ${server} logged a transaction ${formatZxid(zxid)} that no leader proposed with that content`,
    );
    const expectedPrevious = proposal?.previous ?? previous;
    this.check('total-order', expectedPrevious === previous, () => {
      return `server ${server} logged ${formatZxid(zxid)} right after ${formatZxid(previous)}, but its leader proposed it after ${formatZxid(expectedPrevious)}`;
    });
  }

  private onDeliver({ server, zxid, previous }: EventOf<'delivers'>): void {
    const { history } = this;
    const details = (): string => {
      return `server ${server} applied ${formatZxid(zxid)} after ${formatZxid(previous)}, but the last committed zxid was ${formatZxid(history.lastZxid)}`;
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
