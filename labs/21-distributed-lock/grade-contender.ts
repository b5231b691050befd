/** One contender of a search: it runs the learner's code on a fake connection, and checks it against the contract. */
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { AbortError } from '#10-client-cnxn/client-errors.js';
import { hasErrorCode } from '#10-client-cnxn/requests/expected-errors.js';
import { acquireLock, LockNode, type LockSpec, makePath } from '#21-distributed-lock/lock-internals.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SafetyInvariant } from '../runner/grading/safety.js';
import { FakeCnxn } from './grade-fake-cnxn.js';
import { childrenOf, type FakeNode, type FakeServer, nameOf, needsQuorum } from './grade-fake-server.js';

type State = 'waiting' | 'holding' | 'releasing' | 'done';

const SEQUENCE_DIGITS = 10;

export class Contender {
  readonly name: string;
  readonly cnxn: FakeCnxn;
  state: State = 'waiting';
  /** Whether the server has expired the session. The client finds out when it reconnects. */
  isExpired = false;
  /** Whether its node and then the directory were deleted, after which it may fail with NoNode. */
  hasLostDirectory = false;
  hasLostNode = false;
  private readonly attempt: Attempt;
  private readonly server: FakeServer;
  private readonly lockSpec: LockSpec;
  private readonly controller = new AbortController();
  private lockNode: LockNode | null = null;
  /** Read once, at acquisition, as by an application that passes it to `fetch`. */
  private lockSignal: AbortSignal | null = null;
  /** Whether the latest listing entitled it to the lock. */
  private isEntitled = false;
  /** Whether it has lost its connection or its node since that listing. */
  private mayHaveLostLock = false;
  private deletesOwnNode = true;
  /** Checks the result of a call that has settled in the current step. */
  private checkResult: (() => void) | null = null;

  constructor(attempt: Attempt, server: FakeServer, lockSpec: LockSpec, name: string) {
    this.attempt = attempt;
    this.server = server;
    this.lockSpec = lockSpec;
    this.name = name;
    this.cnxn = new FakeCnxn(server, name, Number(name.slice(1)));
  }

  // ------------------------------------------------------------------------------------------------ actions

  acquire(): void {
    this.attempt.record(`${this.name} calls acquireLock(client, lockSpec, signal)`);
    this.track(acquireLock(this.cnxn.client, this.lockSpec, this.controller.signal), (node) => this.onAcquired(node));
  }

  /** Creates its node, and calls only `waitUntilAcquired`. */
  joinAndWait(): LockNode {
    const { name, server, lockSpec } = this;
    const prefix = makePath(lockSpec.directory, `${name}-${lockSpec.name}`);
    const path = server.create(name, prefix, CreateMode.ephemeralSequential) as string;
    this.attempt.record(`${name} joins the queue as ${nameOf(path)}: waitUntilAcquired(signal)`);
    this.deletesOwnNode = false;
    const lockNode = new LockNode(this.cnxn.client, lockSpec, { path, stat: (server.tree.get(path) as FakeNode).stat });
    this.track(lockNode.waitUntilAcquired(this.controller.signal), (isAcquired) => {
      if (isAcquired) this.onAcquired(lockNode);
      else if (this.isExpired && !this.hasLostNode) this.fail('it throws SessionExpired', 'false');
      else this.finish('gets false', this.path === null, 'false only if its node is gone');
    });
    return lockNode;
  }

  release(): void {
    this.attempt.record(`${this.name} calls release()`);
    this.state = 'releasing';
    this.track((this.lockNode as LockNode).release(), () =>
      this.finish('returns from release()', this.path === null, 'release() resolves only once the node is gone'),
    );
  }

  abort(): void {
    this.controller.abort(ABORT_REASON);
  }

  /** Completes one round trip to the server. */
  answerRequests(): void {
    const { name, path, state, attempt } = this;
    const isListing = this.cnxn.requests.some(({ operation }) => operation === 'getChildren');
    for (const exchange of this.cnxn.answerRequests())
      attempt.record(`${name} gets a reply to ${withoutIds(exchange)}`);
    if (state !== 'waiting' || this.isAborted) return;
    if (path !== null && this.path !== path) this.fail('it keeps its position while it waits', 'it deletes its node');
    if (!isListing) return;
    this.isEntitled = this.mayAcquire;
    this.mayHaveLostLock = false;
  }

  // ------------------------------------------------------------------------------------------- observations

  /** Its node, or null if it has none. */
  get path(): string | null {
    return this.paths[0] ?? null;
  }

  /** The name of the node that it has to wait for, or null. */
  get blocker(): string | null {
    const { path, server, lockSpec } = this;
    return path && lockSpec.blocker(childrenOf(server.tree, lockSpec.directory).map(nameOf), nameOf(path));
  }

  get isAborted(): boolean {
    return this.controller.signal.aborted;
  }

  get isConnected(): boolean {
    return this.cnxn.client.status === 'connected';
  }

  get canRelease(): boolean {
    return this.state === 'holding' && this.deletesOwnNode;
  }

  /** Whether only another client or a fault can make it act again. */
  get isIdle(): boolean {
    return this.cnxn.client.status !== 'suspended' && this.cnxn.requests.length === 0 && !this.cnxn.hasTimers;
  }

  /** Whether it has requests in flight that its server can execute. */
  get isBusy(): boolean {
    const { keeperState, requests } = this.cnxn;
    return requests.length > 0 && keeperState !== 'Disconnected' && (this.isConnected || !requests.some(needsQuorum));
  }

  fingerprint(): string {
    const isWaiting = this.state === 'waiting';
    const flags = [this.isAborted, this.isEntitled, this.isEntitled && this.mayHaveLostLock, this.hasLostNode];
    const details = isWaiting ? flags : this.state !== 'done' && this.lockSignal?.aborted;
    return [this.state, this.isExpired, details, this.cnxn.fingerprint()].join();
  }

  // --------------------------------------------------------------------------------------------- invariants

  /** Checks the invariants after a step. */
  check(): void {
    const { checkResult, paths } = this;
    this.checkResult = null;
    if (!this.isConnected || paths.length === 0) this.mayHaveLostLock = true;
    checkResult?.();
    if (paths.length > 1) this.fail('at most one node in the queue', `${paths.length} nodes`);
    const { name: lockName } = this.lockSpec;
    if (paths[0]?.slice(0, -SEQUENCE_DIGITS).endsWith(lockName) === false)
      this.fail(`a node whose name ends in ${lockName} and a sequence number`, withoutIds(nameOf(paths[0])));
    if (this.state === 'waiting') this.checkWaiter();
    else if (this.state === 'holding') this.checkHolder();
    else if (this.state === 'releasing') this.checkReleaser();
    else if (this.deletesOwnNode && this.isIdle && paths.length > 0)
      this.fail('it leaves the queue', 'its node stays there and blocks every later contender');
  }

  private checkWaiter(): void {
    const { isIdle } = this;
    if (this.isAborted && (isIdle || !this.isConnected))
      this.fail('an aborted call throws without waiting for a connection or a watch', 'it keeps waiting');
    if (!isIdle) return;
    if (this.isExpired) this.fail('it throws SessionExpired', 'it waits forever');
    if (this.path === null) this.fail('it notices that it has no node', 'it waits forever');
    if (this.blocker === null) this.fail('it acquires the lock, because no contender blocks it', 'it waits forever');
  }

  private checkHolder(): void {
    // The saved signal comes first, because the getter may abort it.
    for (const isAborted of [this.lockSignal?.aborted, this.lockNode?.signal.aborted]) {
      if (isAborted && !this.mayHaveLostLock)
        this.fail('a signal that is not aborted while the lock is safe', 'an aborted signal');
      // A write to the node consumes its watch, and a deletion goes unnoticed until the watch is set again.
      const isUnaware = this.isConnected && this.path === null && !this.isIdle;
      if (!isAborted && this.mayHaveLostLock && !isUnaware)
        this.fail(
          'an aborted signal, because another client may hold the lock',
          'a signal that is not aborted',
          this.path === null ? 'mutual-exclusion' : undefined,
        );
    }
  }

  private checkReleaser(): void {
    if (!this.lockSignal?.aborted && this.cnxn.requests.some(({ operation }) => operation === 'delete'))
      this.fail('an aborted signal before the next contender can acquire the lock', 'a delete request comes first');
    if (this.isIdle) this.fail('release() resolves', 'it waits forever');
  }

  private onAcquired(lockNode: LockNode): void {
    this.attempt.record(`${this.name} acquires the lock`);
    if (!this.isEntitled) {
      if (this.isAborted) this.fail('an aborted call throws', 'it acquires the lock');
      if (!this.isConnected) this.fail('it acquires the lock only while connected', 'it acquires it while suspended');
      if (!this.mayAcquire)
        this.fail('it acquires the lock only in its turn', 'it has a blocker, or has no node', 'mutual-exclusion');
      this.mayHaveLostLock = false;
    }
    this.state = 'holding';
    this.lockNode = lockNode;
    this.lockSignal = lockNode.signal;
  }

  /** @throws the error, unless the contract allows it */
  private onError(error: unknown): void {
    const isAllowed =
      (this.isAborted && (error === ABORT_REASON || error instanceof AbortError)) ||
      (this.isExpired && hasErrorCode(error, ErrorCode.SessionExpired)) ||
      (this.server.unreadable.size > 0 && hasErrorCode(error, ErrorCode.NoAuth)) ||
      (this.hasLostDirectory && hasErrorCode(error, ErrorCode.NoNode));
    if (!isAllowed || this.state !== 'waiting') throw error;
    this.attempt.record(`the call of ${this.name} throws ${withoutIds(String(error))}`);
    this.state = 'done';
  }

  private finish(result: string, isAllowed: boolean, rule: string): void {
    this.attempt.record(`${this.name} ${result}`);
    if (!isAllowed) this.fail(rule, 'its node is still in the queue');
    this.state = 'done';
  }

  private track<T>(call: Promise<T>, onResult: (result: T) => void): void {
    call.then(
      (result) => {
        this.checkResult = () => onResult(result);
      },
      (error: unknown) => {
        this.checkResult = () => this.onError(error);
      },
    );
  }

  private get mayAcquire(): boolean {
    return this.isConnected && this.path !== null && this.blocker === null;
  }

  private get paths(): string[] {
    const { tree } = this.server;
    return childrenOf(tree, this.lockSpec.directory).filter((path) => tree.get(path)?.owner === this.name);
  }

  private fail(expected: string, got: string, invariant?: SafetyInvariant): never {
    return this.attempt.safety(invariant).fail(expected, got, `the contender ${this.name}`);
  }
}

const ABORT_REASON = new Error('aborted by the caller');

/** Removes the random IDs from node names. */
export const withoutIds = (text: string): string => text.replace(/_c_[\da-f-]{36}-/g, '');
