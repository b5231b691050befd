/** The public client API, with one promise-returning method per operation. */

import { Buffer } from 'node:buffer';
import type { World } from '#00-introduction/world.js';
import type { ACL, ClientInfo, Stat } from '#05-jute/records/data.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { checkNoExtraArguments } from '#10-client-cnxn/api/extra-arguments.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions, pickLimits, withinLimits } from '#10-client-cnxn/requests/call-limits.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { submitCreate } from '#10-client-cnxn/requests/create-parents.js';
import { type Op, type OpResults, toStepResults } from '#10-client-cnxn/requests/multi-steps.js';
import {
  existsRequest,
  getAclRequest,
  getAllChildrenNumberRequest,
  getChildrenRequest,
  getConfigRequest,
  getDataRequest,
  getEphemeralsRequest,
  syncRequest,
  whoAmIRequest,
} from '#10-client-cnxn/requests/read-requests.js';
import { deleteRecursive, ensurePath } from '#10-client-cnxn/requests/recursive-operations.js';
import {
  type AddWatchOptions,
  CREATE_CALL_OPTIONS,
  type CreateNodeOptions,
  type CreateOptions,
  checkArgument,
  checkAuthInfo,
  checkOptions,
  type Data,
  NULLABLE_WATCHER_OPTION,
  type Reconfiguration,
  WATCH_OPTIONS,
  type WatchOptions,
} from '#10-client-cnxn/requests/request-arguments.js';
import {
  createRequest,
  createWithStatRequest,
  deleteRequest,
  multiRequest,
  reconfigureRequest,
  setAclRequest,
  setDataRequest,
} from '#10-client-cnxn/requests/write-requests.js';
import { type ClientEvents, emitClientEvents } from '#10-client-cnxn/session/client-events.js';
import { parseServerList } from '#10-client-cnxn/session/connect-string.js';
import { trackEnsemble } from '#10-client-cnxn/session/ensemble-tracker.js';
import { SessionSource } from '#10-client-cnxn/session/session-source.js';
import {
  createLostSignal,
  onState,
  onStatus,
  type SessionStatus,
  STATUS_OPTION,
  statusOf,
  waitForState,
  waitForStatus,
} from '#10-client-cnxn/session/session-status.js';
import { type ChangesOptions, watchChanges } from '#10-client-cnxn/watches/watch-changes.js';
import type { RequestedWatcher } from '#10-client-cnxn/watches/watch-registration.js';
import { addWatchRequest, type RemoveWatchesOptions, removeWatches } from '#10-client-cnxn/watches/watch-requests.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { Emitter } from '#runtime/emitter.js';
import { aFunction, anArray } from '#runtime/option-validation.js';

/** Pass this as `version` to skip the version check. */
export const ANY_VERSION = -1;

/**
 * A ZooKeeper client and its session. Use `connect` to create one.
 *
 * Requests are pipelined: each is sent without waiting for earlier replies, and the server executes them in call order.
 * Writes are linearizable. Reads are served by the connected server and may be stale; see `sync`.
 *
 * A failed operation rejects with an `OperationError`. Its `code` is the server's error code, or `ConnectionLoss` if
 * the connection was lost, and its `outcome` says whether the operation may still have taken effect. The client never
 * resends a failed request; see `retry`. Invalid arguments cause an `InvalidArgumentError`, and nothing is sent.
 *
 * The last argument of each operation accepts a `signal` and a `timeoutMs`; see `CallOptions`. `ClientEvents` lists the
 * events of `on`.
 *
 * @apache ZooKeeper
 */
export class ZooKeeper extends Emitter<ClientEvents> {
  private readonly source: SessionSource;
  private lostSignal: AbortSignal | null = null;
  /** The most recent result of `currentSession`. */
  private session: ZooKeeper | null = null;
  private stopEvents: (() => void) | null = null;

  constructor(cnxn: ClientCnxn | SessionSource) {
    const source = cnxn instanceof ClientCnxn ? new SessionSource(cnxn, false) : cnxn;
    if (!(source instanceof SessionSource)) {
      throw new InvalidArgumentError('cannot construct a ZooKeeper directly; use await connect("host:2181")');
    }
    super(source.cnxn.world.log);
    this.source = source;
  }

  /**
   * The client's clock, randomness and log, for recipes built on top of it.
   * @internal
   */
  get world(): World {
    return this.cnxn.world;
  }

  /**
   * Whether the client has `renewSession` and has neither been closed nor failed to authenticate.
   * @internal
   */
  get willRenew(): boolean {
    return this.source.willRenew;
  }

  /**
   * A client that is bound to the current session and never renews it. Use it for a series of operations that must not
   * continue in another session; see `withSessionRenewal`. Between two sessions, it is bound to the expired one.
   * Closing it while its session is alive closes this client too. Without `renewSession`, it is this client itself.
   */
  get currentSession(): ZooKeeper {
    const { renews, established } = this.source;
    if (!renews) return this;
    if (this.session?.cnxn !== established) this.session = new ZooKeeper(established);
    return this.session;
  }

  /**
   * The connection state, with Apache's names: `SyncConnected`, `ConnectedReadOnly`, `Disconnected`, `Expired`,
   * `AuthFailed` or `Closed`.
   */
  get state(): KeeperStateName {
    return this.cnxn.keeperState;
  }

  /** Whether the application can rely on its session: `connected`, `suspended` or `lost`. A simpler view of `state`. */
  get status(): SessionStatus {
    return statusOf(this.cnxn.keeperState);
  }

  /**
   * A signal that is aborted when the session is lost or closed. Use it to cancel work that must not outlive the
   * session. With `renewSession`, each session has its own signal.
   *
   * The server may delete the session's ephemeral nodes before this signal fires. For work that needs mutual exclusion,
   * use the `signal` of a lock instead.
   * @example
   * ```ts
   * await client.create('/workers/w1', '', { mode: CreateMode.ephemeral });
   * await fetch(url, { signal: client.lost });
   * ```
   */
  get lost(): AbortSignal {
    if (this.source.renews) return this.currentSession.lost;
    this.lostSignal ??= createLostSignal(this.source);
    return this.lostSignal;
  }

  /** The session ID that the server assigned. It is the `ephemeralOwner` of this session's ephemeral nodes. */
  get sessionId(): SessionId {
    return this.source.established.session.id;
  }

  /**
   * The session password. With `sessionId`, it lets another client resume the session; see `ConnectOptions.session`.
   */
  get sessionPassword(): Buffer {
    return Buffer.from(this.source.established.session.password);
  }

  /** The session timeout negotiated with the server, which may differ from the requested one. */
  get sessionTimeoutMs(): number {
    return this.source.established.sessionTimeoutMs;
  }

  // -------------------------------------------------------------------------------------------------- writes

  /**
   * Creates a node. Its parent must exist, unless `createParents` is set.
   * @param data the node's data; empty by default
   * @param options the create mode (persistent by default) and the ACL (the client's `defaultAcl` by default)
   * @returns the path of the new node, including the sequence number of a sequential node
   * @example
   * ```ts
   * await client.create('/workers');
   * const path = await client.create('/workers/w-', 'host-7', { mode: CreateMode.ephemeralSequential });
   * // '/workers/w-0000000000', which is deleted when the session ends
   * ```
   * @throws {OperationError} NodeExists; NoNode if the parent does not exist; NoChildrenForEphemerals if the parent is
   * ephemeral
   */
  create(path: string, data?: Data, options: CreateNodeOptions & CallOptions = {}, ...extra: []): Promise<string> {
    const { cnxn } = this;
    return withCallerStack(() => {
      checkNoExtraArguments('create', extra);
      return submitCreate(cnxn, createRequest(cnxn.chroot, path, data, options, cnxn.defaultAcl), options);
    });
  }

  /** Like `create`, but returns the new node's `Stat` along with its path. */
  createWithStat(
    path: string,
    data?: Data,
    options: CreateNodeOptions & CallOptions = {},
    ...extra: []
  ): Promise<{ path: string; stat: Stat }> {
    const { cnxn } = this;
    return withCallerStack(() => {
      checkNoExtraArguments('createWithStat', extra);
      return submitCreate(cnxn, createWithStatRequest(cnxn.chroot, path, data, options, cnxn.defaultAcl), options);
    });
  }

  /**
   * Deletes a node that has no children. To delete a subtree, use `deleteRecursive`.
   * @param version deletes the node only if its data version matches; by default, any version matches
   * @throws {OperationError} NoNode; NotEmpty if the node has children; BadVersion if the version does not match
   */
  delete(path: string, version: number = ANY_VERSION, limits?: CallOptions): Promise<void> {
    return this.submitWithin(limits, () => deleteRequest(this.cnxn.chroot, path, version));
  }

  /**
   * Creates a node and any missing ancestors, including the chroot, like `mkdir -p`. New nodes have empty data, and
   * existing nodes are left unchanged. The operation is not atomic.
   * @param options `acl` applies to every new node, but `mode` and `ttlMs` only to the last. Ancestors are persistent.
   * @throws {OperationError} NoAuth, NoChildrenForEphemerals
   */
  ensurePath(path: string, options: CreateOptions & CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkOptions('ensurePath options', options, CREATE_CALL_OPTIONS);
      return ensurePath(this.cnxn, path, options);
    });
  }

  /**
   * Deletes a node and all of its descendants. The operation is not atomic: other clients can see a partly deleted
   * subtree, and a failure can leave one behind.
   * @throws {OperationError} NoNode, NoAuth
   * @throws {InvalidArgumentError} if the path is the server's root node
   */
  deleteRecursive(path: string, limits: CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkOptions('deleteRecursive options', limits, CALL_OPTIONS);
      return deleteRecursive(this.cnxn, path, limits);
    });
  }

  /**
   * Replaces a node's data. Pass `version` to make the write a compare-and-set, for optimistic concurrency control.
   * @param data the new data
   * @param version writes only if the node's data version matches; by default, any version matches
   * @returns the node's `Stat` after the write
   * @example
   * ```ts
   * const { data, stat } = await client.getData('/done');
   * await client.setData('/done', String(Number(data) + 1), stat.version); // BadVersion after a concurrent write
   * ```
   * @throws {OperationError} NoNode; BadVersion if the version does not match
   */
  setData(path: string, data: Data, version: number = ANY_VERSION, limits?: CallOptions): Promise<Stat> {
    return this.submitWithin(limits, () => setDataRequest(this.cnxn.chroot, path, data, version));
  }

  /**
   * Replaces a node's access control list. The ACLs of its children are not affected.
   * @param version writes only if the node's ACL version (`stat.aversion`) matches; by default, any version matches
   * @returns the node's `Stat` after the write
   * @throws {OperationError} NoNode, BadVersion, InvalidACL
   */
  setACL(path: string, acl: readonly ACL[], version: number = ANY_VERSION, limits?: CallOptions): Promise<Stat> {
    return this.submitWithin(limits, () => setAclRequest(this.cnxn.chroot, path, acl, version));
  }

  /**
   * Runs several operations as one atomic transaction: either all of them take effect, or none does.
   *
   * The steps must be either all writes (`create`, `delete`, `setData`, `check`) or all reads (`getData`,
   * `getChildren`). Reads succeed or fail independently, and a failed read has the result `{ op: 'error', code }`.
   * @returns one result per step, in order
   * @example
   * ```ts
   * const [job] = await client.multi([
   *   { op: 'create', path: '/jobs/j-', mode: CreateMode.persistentSequential },
   *   { op: 'check', path: '/config', version: 7 },
   * ]);
   * console.log(job.path);
   * ```
   * @throws {MultiException} (as a rejection) if a write step fails; `failedStep` is its index
   */
  async multi<const S extends readonly Op[]>(steps: S, limits?: CallOptions): Promise<OpResults<S>> {
    checkArgument('multi steps', steps, anArray);
    if (limits !== undefined) checkOptions('multi options', limits, CALL_OPTIONS);
    if (steps.length === 0) return [] as unknown as OpResults<S>;
    const { chroot, defaultAcl } = this.cnxn;
    const results = await this.submit(limits, () => multiRequest(chroot, steps, defaultAcl));
    return toStepResults(steps, results, chroot) as OpResults<S>;
  }

  /**
   * Changes the ensemble's membership while it is running (dynamic reconfiguration). Requires `reconfigEnabled=true` in
   * zoo.cfg and write permission on `/zookeeper/config`.
   * @returns the new configuration, as `getConfig` returns it
   * @example
   * ```ts
   * await admin.reconfigure({ joining: ['server.4=host4:2888:3888;2181'], leaving: [1] });
   * ```
   * @throws {OperationError} ReconfigDisabled, NoAuth, NewConfigNoQuorum, ReconfigInProgress, BadVersion
   */
  reconfigure(change: Reconfiguration): Promise<{ data: Buffer | null; stat: Stat }> {
    return this.submit(change, () => reconfigureRequest(change));
  }

  // --------------------------------------------------------------------------------------------------- reads

  /**
   * Checks whether a node exists.
   * @param options `watch` sets a one-shot watch that fires when the node is created or deleted or its data changes.
   * The watch is set even if the node does not exist.
   * @returns the node's `Stat`, or null if the node does not exist
   */
  exists(path: string, options?: WatchOptions): Promise<Stat | null> {
    return this.submit(options, () => existsRequest(this.cnxn.chroot, path, this.watcherOf(options)));
  }

  /**
   * Reads a node's data.
   * @param options `watch` sets a one-shot watch that fires when the data changes or the node is deleted. No watch is
   * set if the read fails.
   * @returns the data (null if null was written) and the node's `Stat`
   * @example
   * ```ts
   * const { data } = await client.getData('/config', { watch: (event) => console.log(event.type, event.path) });
   * ```
   * @throws {OperationError} NoNode
   */
  getData(path: string, options?: WatchOptions): Promise<{ data: Buffer | null; stat: Stat }> {
    return this.submit(options, () => getDataRequest(this.cnxn.chroot, path, this.watcherOf(options)));
  }

  /**
   * Lists a node's children.
   * @param options `watch` sets a one-shot watch that fires when a child is created or deleted, or the node itself is
   * deleted. No watch is set if the read fails.
   * @returns the children's names (not their paths) in no particular order, and the node's `Stat`
   * @throws {OperationError} NoNode
   */
  getChildren(path: string, options?: WatchOptions): Promise<{ children: string[]; stat: Stat }> {
    return this.submit(options, () => getChildrenRequest(this.cnxn.chroot, path, this.watcherOf(options)));
  }

  /**
   * Counts a node's descendants at all depths, not including the node itself.
   * @throws {OperationError} NoNode
   */
  getAllChildrenNumber(path: string, limits?: CallOptions): Promise<number> {
    return this.submitWithin(limits, () => getAllChildrenNumberRequest(this.cnxn.chroot, path));
  }

  /**
   * Lists the ephemeral nodes that this session owns.
   * @param path a string prefix to filter by: `/job` also matches `/jobs/1`
   * @returns their paths, in no particular order
   */
  getEphemerals(path = '/', limits?: CallOptions): Promise<string[]> {
    return this.submitWithin(limits, () => getEphemeralsRequest(this.cnxn.chroot, path));
  }

  /**
   * Reads the ensemble's membership from `/zookeeper/config`, in zoo.cfg syntax. The chroot is ignored.
   * @param options `watch` sets a one-shot watch that fires on the next reconfiguration
   */
  getConfig(options?: WatchOptions): Promise<{ data: Buffer | null; stat: Stat }> {
    return this.submit(options, () => getConfigRequest(this.watcherOf(options)));
  }

  /**
   * Lists the identities that the server has authenticated for this client: one per credential, plus its IP address.
   */
  whoAmI(limits?: CallOptions): Promise<ClientInfo[]> {
    return this.submitWithin(limits, whoAmIRequest);
  }

  /**
   * Reads a node's access control list and its `Stat`.
   * @throws {OperationError} NoNode
   */
  getACL(path: string, limits?: CallOptions): Promise<{ acl: ACL[]; stat: Stat }> {
    return this.submitWithin(limits, () => getAclRequest(this.cnxn.chroot, path));
  }

  /**
   * Waits until this client's server has caught up with the leader, so that a subsequent read sees the writes that were
   * committed before the call.
   * @example
   * ```ts
   * await client.sync('/config');
   * const { data } = await client.getData('/config');
   * ```
   */
  sync(path = '/', limits?: CallOptions): Promise<void> {
    return this.submitWithin(limits, () => syncRequest(this.cnxn.chroot, path));
  }

  // --------------------------------------------------------------------------------- watches and the session

  /**
   * Sets a persistent watch, which stays registered after it fires. The node does not have to exist.
   *
   * The watch is restored after a reconnect, but changes made while the client was disconnected are not reported.
   * `changes` tells you when to reread for that reason.
   * @param options the watcher, and whether to watch all descendants too
   */
  addWatch(path: string, options: AddWatchOptions): Promise<void> {
    return this.submit(options, () => addWatchRequest(this.source, path, options));
  }

  /**
   * Watches a node and yields its events as an async iterator. Leaving the loop removes the watch.
   *
   * An event of type `None` means that changes may have been missed. One is yielded first, after every reconnect, and
   * in place of the backlog if the loop falls more than 1000 events behind. If you reread the node on every event, you
   * always end up with its latest state. The loop ends normally when the client is closed.
   * @param options whether to watch all descendants too, and a signal that ends the loop with an `AbortError`
   * @example
   * ```ts
   * for await (const event of client.changes('/config')) {
   *   const stat = await client.exists('/config');
   *   if (stat) apply((await client.getData('/config')).data);
   * }
   * ```
   * @throws {OperationError} (from the loop) AuthFailed; SessionExpired, unless the client has `renewSession`
   */
  changes(path: string, options: ChangesOptions = {}): AsyncGenerator<WatchedEvent, void, void> {
    return watchChanges(this.source, path, options);
  }

  /**
   * Removes watches from a path. Each removed watcher receives a `DataWatchRemoved`, `ChildWatchRemoved` or
   * `PersistentWatchRemoved` event.
   * @param options which watcher and which type of watch to remove; by default, all of this client's watches on exactly
   * this path
   * @throws {OperationError} NoWatcher if no watch matches
   */
  removeWatches(path: string, options: RemoveWatchesOptions = {}): Promise<void> {
    return withCallerStack(() => removeWatches(this.source, path, options));
  }

  /**
   * Replaces the default watcher, which receives session events and the events of watches set with `watch: true`. Pass
   * null to remove it. Watches that are already set keep their watcher.
   * @throws {InvalidArgumentError} if `watcher` is neither a function nor null
   */
  setDefaultWatcher(watcher: Watcher | null): void {
    checkArgument('the default watcher', watcher, NULLABLE_WATCHER_OPTION);
    this.cnxn.watches.defaultWatcher = watcher;
  }

  /**
   * Adds credentials to the session. They are sent to the current server and again after every reconnect. If a server
   * rejects them, the client enters the terminal `AuthFailed` state.
   * @param scheme the authentication scheme, such as `digest`
   * @param auth the credentials in the scheme's format, such as `user:password` for `digest`
   * @throws {InvalidArgumentError} if an argument has the wrong type
   */
  addAuthInfo(scheme: string, auth: Uint8Array | string): void {
    const info = { scheme, auth };
    checkAuthInfo(info);
    this.cnxn.addAuthInfo(info);
  }

  /**
   * Replaces the list of servers. To keep the load balanced, the client may switch to another server once its in-flight
   * requests have completed. The session is preserved.
   * @param connectString the complete new list; if it has a chroot, that must be the client's current one
   * @throws {InvalidArgumentError} if the connect string is invalid or has a different chroot
   */
  updateServerList(connectString: string): void {
    this.cnxn.updateServers(parseServerList(this.cnxn.chroot, connectString));
  }

  /**
   * Keeps the list of servers in sync with the ensemble's configuration, now and after every reconfiguration. The list
   * is left unchanged if any server in the configuration has no client address.
   *
   * The configuration lists only plaintext ports. A TLS client therefore keeps its port and follows the host names. If
   * its servers have different ports, or none of their names is in the configuration, it keeps its list and warns.
   * @returns a function that stops following the configuration
   */
  followServerList(): () => void {
    return trackEnsemble(this.source);
  }

  /**
   * Calls `listener` whenever `status` changes. The calls are delivered in order with results and watch events.
   * @returns a function that removes the listener
   * @example
   * ```ts
   * client.onStatus((status) => {
   *   if (status === 'suspended') pause(); // another client may soon take over this session's locks
   *   if (status === 'connected') resume(); // same session, and its ephemeral nodes still exist
   *   if (status === 'lost') shutDown(); // the session has ended, and its ephemeral nodes with it
   * });
   * ```
   */
  onStatus(listener: (status: SessionStatus) => void): () => void {
    checkArgument('the listener', listener, aFunction);
    return onStatus(this.source, listener);
  }

  /**
   * Waits until the session has the given status. Resolves immediately if it already does.
   * @example
   * ```ts
   * await client.until('connected', { timeoutMs: 5000 });
   * ```
   * @throws {OperationError} SessionExpired or AuthFailed if the session is lost before it reaches the status and
   * will not be renewed; RequestTimeout if `timeoutMs` elapses
   */
  until(status: SessionStatus, limits: CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkArgument('status', status, STATUS_OPTION);
      checkOptions('until options', limits, CALL_OPTIONS);
      return waitForStatus(this.source, status, limits);
    });
  }

  /**
   * Waits until `currentSession` is a later session than the given one, and rejects like `until`.
   * @internal
   */
  untilRenewed(session: ZooKeeper, limits: CallOptions = {}): Promise<void> {
    const isRenewed = (): boolean => this.currentSession !== session && this.status !== 'lost';
    return waitForState(this.source, 'renewed', isRenewed, limits);
  }

  /**
   * Like `onStatus`, for every change of `state`.
   * @internal
   */
  onState(listener: (state: KeeperStateName) => void): () => void {
    return onState(this.source, listener);
  }

  /**
   * Calls `listener` when the client is closed or has lost its last session.
   * @returns a function that removes the listener
   * @internal
   */
  onEnd(listener: () => void): () => void {
    return onState(this.source, (state) => {
      if (this.source.isFinal(state)) listener();
    });
  }

  /**
   * Closes the session, which deletes its ephemeral nodes. Requests made earlier are sent first, and later ones fail
   * with SessionExpired. Safe to call more than once, and rejects only for invalid `limits`.
   *
   * If no server is reachable, it resolves after one attempt per server, and the ephemeral nodes can remain until the
   * session expires.
   * @param limits make the client stop waiting for a server, drop its connection and resolve
   */
  close(limits?: CallOptions): Promise<void> {
    const { cnxn } = this;
    if (limits === undefined) return cnxn.close();
    return withCallerStack(() => {
      const picked = pickLimits(limits);
      checkOptions('close options', picked, CALL_OPTIONS);
      const closed = cnxn.close();
      const call = { operation: 'close', path: undefined };
      return withinLimits(cnxn.world, call, picked, () => closed).catch(() => cnxn.abandon());
    });
  }

  /** Calls `close`, so that the client can be declared with `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ------------------------------------------------------------------------------------------------- helpers

  /**
   * A session watcher keeps the process alive, so the client has one only while it has listeners.
   * @hidden
   */
  protected override onListenersChanged(): void {
    if (this.eventNames().length > 0) this.stopEvents ??= emitClientEvents(this.source, this);
    else {
      this.stopEvents?.();
      this.stopEvents = null;
    }
  }

  private get cnxn(): ClientCnxn {
    return this.source.cnxn;
  }

  /**
   * Builds and submits a request.
   * @param options the call's options, which `buildRequest` validates
   * @param buildRequest may throw; the error becomes a rejection like any other failure
   */
  private submit<T>(options: CallOptions | undefined, buildRequest: () => ClientRequest<T>): Promise<T> {
    return withCallerStack(() => this.cnxn.submit(buildRequest(), options));
  }

  /** Like `submit`, for operations whose only options are `CallOptions`. Validates those options. */
  private submitWithin<T>(limits: CallOptions | undefined, buildRequest: () => ClientRequest<T>): Promise<T> {
    return this.submit(limits, () => {
      const request = buildRequest();
      if (limits !== undefined) checkOptions(`${request.operation} options`, limits, CALL_OPTIONS);
      return request;
    });
  }

  /** Resolves the `watch` option to a watcher. `true` selects the default watcher. */
  private watcherOf(options: WatchOptions | undefined): RequestedWatcher | undefined {
    if (options === undefined) return undefined;
    checkOptions('read options', options, WATCH_OPTIONS);
    const { watch = false, once = true } = options;
    if (watch === false) return undefined;
    const watcher = watch === true ? this.cnxn.watches.defaultWatcher : watch;
    if (!watcher) {
      throw new InvalidArgumentError(
        'watch: true requires a default watcher; pass a watcher to connect, or pass a function as watch',
      );
    }
    return { watcher, isOnce: once, isKept: this.source.renews };
  }
}
