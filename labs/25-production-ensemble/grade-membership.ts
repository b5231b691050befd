/** A test harness for `Membership`, with a store that can run out of space. */
import { DiskError } from '#00-introduction/world.js';
import { ErrorCode, errorCodeName, KeeperException } from '#06-network-protocol/error-codes.js';
import { type Zxid, zxid } from '#06-network-protocol/ids.js';
import type { QuorumVerifier } from '#14-leader-election/quorum-verifier.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import type { ConfigurationStore, Membership } from '#25-production-ensemble/membership.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { describe, formatZxid, ids, nameOf, sid } from './grade-configurations.js';

export type MembershipModule = typeof import('#25-production-ensemble/membership.js');

type Configurations = Pick<Membership, 'committed' | 'proposed'>;

export const formatState = ({ committed, proposed }: Configurations): string =>
  `committed ${nameOf(committed)}, proposed ${nameOf(proposed)}`;

const INVALID_REQUEST = new KeeperException(ErrorCode.BadArguments, undefined, 'the request is invalid');

export class MemoryStore implements ConfigurationStore {
  committed: QuorumVerifier;
  proposed: QuorumVerifier | null;
  isFull = false;
  /** Includes the saves that failed. */
  saves = 0;
  /** Called when a save starts. */
  onSave = (): void => {};

  constructor(committed: QuorumVerifier, proposed: QuorumVerifier | null) {
    this.committed = committed;
    this.proposed = proposed;
  }

  saveProposed(configuration: QuorumVerifier): void {
    this.beginSave();
    this.proposed = configuration;
  }

  saveCommitted(configuration: QuorumVerifier): void {
    this.beginSave();
    this.committed = configuration;
  }

  /** The state that a restart would find. */
  get state(): string {
    const { committed, proposed } = this;
    return formatState({ committed, proposed: proposed && proposed.version > committed.version ? proposed : null });
  }

  private beginSave(): void {
    this.saves++;
    this.onSave();
    if (this.isFull) throw new DiskError('ENOSPC', '/conf/zoo.cfg');
  }
}

/** Checks durability on every change, without prescribing which saves achieve it. */
export class MembershipUnderTest {
  readonly membership: Membership;
  readonly store: MemoryStore;
  private readonly attempt: Attempt;
  private readonly notifications: string[] = [];

  constructor(
    attempt: Attempt,
    { Membership }: MembershipModule,
    committed: QuorumVerifier,
    proposed: QuorumVerifier | null,
  ) {
    this.attempt = attempt;
    attempt.record(`committed ${describe(committed)}, proposed ${describe(proposed)}`);
    this.store = new MemoryStore(committed, proposed);
    this.membership = new Membership(committed, proposed, this.store, (previous) => {
      this.expectDurable();
      this.notifications.push(`onChange(${nameOf(previous)}), with ${this.state}`);
    });
  }

  get state(): string {
    return formatState(this.membership);
  }

  /** Returns and clears the calls of `onChange`. */
  drainNotifications(): string[] {
    return this.notifications.splice(0);
  }

  propose(configuration: QuorumVerifier): void {
    this.change('propose', configuration);
  }

  activate(configuration: QuorumVerifier): void {
    this.change('activate', configuration);
  }

  private change(method: 'propose' | 'activate', configuration: QuorumVerifier): void {
    const { attempt, store } = this;
    attempt.record(`${method}(${describe(configuration)})${store.isFull ? ', the disk is full' : ''}`);
    const [stateBefore, savesBefore] = [this.state, store.saves];
    store.onSave = () => {
      if (this.state !== stateBefore) attempt.equal(this.state, store.state, 'the state in effect when a save starts');
    };
    const outcome = outcomeOf(() => this.membership[method](configuration));
    attempt.equal(outcome, store.isFull && store.saves > savesBefore ? 'DiskError' : 'done');
    this.expectDurable();
  }

  private expectDurable(): void {
    this.attempt.equal(this.store.state, this.state, 'the state that a restart would find');
  }

  containsQuorum(...members: number[]): boolean {
    this.attempt.record(`containsQuorum(${members.join(', ')})`);
    return this.membership.containsQuorum(ids(...members));
  }

  /** @param requested null if the client's request is invalid */
  validateReconfig(
    expectedVersion: number | bigint,
    synced: readonly number[],
    requested: QuorumVerifier | null,
  ): string {
    const request = requested === null ? 'an invalid request' : describe(requested);
    this.attempt.record(
      `validateReconfig(version ${formatZxid(expectedVersion)}, synced ${synced.join(', ')}, ${request})`,
    );
    const build = (base: QuorumVerifier): QuorumVerifier => {
      if (requested === null) throw INVALID_REQUEST;
      this.attempt.equal(nameOf(base), nameOf(this.membership.committed), 'the argument of build');
      return requested;
    };
    return outcomeOf(() => nameOf(this.membership.validateReconfig(BigInt(expectedVersion), ids(...synced), build)));
  }

  /** @param acknowledged each follower with its last zxid, in the order of their acknowledgments */
  designatedLeader(leader: number, acknowledged: readonly (readonly [id: number, last: number | bigint])[]): number {
    const entries = acknowledged.map(([id, last]) => `${id}: ${formatZxid(last)}`);
    this.attempt.record(`designatedLeader(${leader}, {${entries.join(', ')}})`);
    const zxids = acknowledged.map(([id, last]): [ServerId, Zxid] => [sid(id), zxid(BigInt(last))]);
    return Number(this.membership.designatedLeader(sid(leader), new Map(zxids)));
  }
}

/** Describes the return value, or an error that the contract allows. */
export function outcomeOf(run: () => unknown): string {
  try {
    return String(run() ?? 'done');
  } catch (error) {
    if (error === INVALID_REQUEST) return 'the error of build';
    if (error instanceof KeeperException) return errorCodeName(error.code);
    if (error instanceof DiskError) return 'DiskError';
    throw error;
  }
}
