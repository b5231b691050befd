/** The API that programs use: one method for each request, each with a promise. */
import type { Buffer } from 'node:buffer';
import type { World } from '#00-introduction/world.js';
import type { ACL, ClientInfo, Stat } from '#05-jute/records/data.js';
import type { KeeperStateName } from '#06-network-protocol/event-types.js';
import type { SessionId } from '#06-network-protocol/ids.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { InvalidArgumentError } from '#10-client-cnxn/client-errors.js';
import { CALL_OPTIONS, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import type { ClientRequest } from '#10-client-cnxn/requests/client-request.js';
import { type Step, type StepResults, toStepResults } from '#10-client-cnxn/requests/multi-steps.js';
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
import { parseServerList } from '#10-client-cnxn/session/connect-string.js';
import { trackEnsemble } from '#10-client-cnxn/session/ensemble-tracker.js';
import {
  createLostSignal,
  onStatus,
  type SessionStatus,
  STATUS_OPTION,
  statusOf,
  waitForStatus,
} from '#10-client-cnxn/session/session-status.js';
import { type ChangesOptions, watchChanges } from '#10-client-cnxn/watches/watch-changes.js';
import { addWatchRequest, type RemoveWatchesOptions, removeWatches } from '#10-client-cnxn/watches/watch-requests.js';
import type { WatchedEvent, Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { withCallerStack } from '#runtime/caller-stack.js';
import { aFunction, anArray } from '#runtime/option-validation.js';

/** For `version`: whatever the version is. */
export const ANY_VERSION = -1;

/**
 * A client of ZooKeeper, with its session; `connect` gives one.
 *
 * Requests that are made one after the other are sent at once, without waiting for each other's replies, and are
 * carried out in that order. A rejection is an `OperationError`: it has the server's code, or `ConnectionLoss` when the
 * connection broke, and its `outcome` says whether the request may have been carried out all the same. For a call that can't
 * be right it is an `InvalidArgumentError`, and nothing was sent.
 * @apache ZooKeeper
 */
export class ZooKeeper {
  private readonly cnxn: ClientCnxn;
  private lostSignal: AbortSignal | null = null;

  constructor(cnxn: ClientCnxn) {
    if (!(cnxn instanceof ClientCnxn)) {
      throw new InvalidArgumentError('a ZooKeeper is made by connect: await connect("host:2181")');
    }
    this.cnxn = cnxn;
  }

  /**
   * What it runs in: for recipes, which are built on the client.
   * @internal
   */
  get world(): World {
    return this.cnxn.world;
  }

  /** How the client stands with the ensemble now. */
  get state(): KeeperStateName {
    return this.cnxn.keeperState;
  }

  /** The same in three words: how far a program may rely on its session. */
  get status(): SessionStatus {
    return statusOf(this.cnxn.keeperState);
  }

  /**
   * Is aborted when the session is lost, or closed: for all that must not outlive it. Its ephemeral nodes may have gone
   * before; what only one at a time may do takes the `signal` of a lock.
   * @example
   * ```ts
   * await client.create('/workers/w1', '', { mode: CreateMode.ephemeral });
   * await fetch(url, { signal: client.lost });
   * ```
   */
  get lost(): AbortSignal {
    this.lostSignal ??= createLostSignal(this.cnxn);
    return this.lostSignal;
  }

  /** 0 before the first connection. */
  get sessionId(): SessionId {
    return this.cnxn.sessionId;
  }

  /** With the id, this lets another client go on with the session. */
  get sessionPassword(): Buffer {
    return this.cnxn.sessionPassword;
  }

  /** As the server has granted it; before the first connection, as it was asked for. */
  get sessionTimeoutMs(): number {
    return this.cnxn.sessionTimeoutMs;
  }

  // --------------------------------------------------------------------------------------- writing

  /**
   * Creates a node. Its parent must be there.
   * @param data default: no bytes
   * @param options its kind (by default it stays until it is deleted) and who may do what with it (by default, anyone)
   * @returns its path: for a sequential node, with the number
   * @example
   * ```ts
   * await client.create('/workers');
   * const path = await client.create('/workers/w-', 'host-7', { mode: CreateMode.ephemeralSequential });
   * // '/workers/w-0000000000', which goes when the session ends
   * ```
   * @throws {OperationError} NodeExists; NoNode when there is no parent; NoChildrenForEphemerals
   */
  create(path: string, data?: Data, options: CreateOptions & CallOptions = {}): Promise<string> {
    return this.submit(options, () => createRequest(this.cnxn.chroot, path, data, options));
  }

  /** As `create`, and tells the node's Stat too. */
  createWithStat(
    path: string,
    data?: Data,
    options: CreateOptions & CallOptions = {},
  ): Promise<{ path: string; stat: Stat }> {
    return this.submit(options, () => createWithStatRequest(this.cnxn.chroot, path, data, options));
  }

  /**
   * Deletes a node that has no children.
   * @param version the one that the node must still have; by default, any
   * @throws {OperationError} NoNode, NotEmpty, BadVersion
   */
  delete(path: string, version: number = ANY_VERSION, limits?: CallOptions): Promise<void> {
    return this.submitWithin(limits, () => deleteRequest(this.cnxn.chroot, path, version));
  }

  /**
   * Creates a node and all that leads to it, as far as they are not there.
   * @param options who may do what with those that are created
   * @throws {OperationError} NoAuth, NoChildrenForEphemerals
   */
  ensurePath(path: string, options: CreateOptions & CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkOptions('the options of ensurePath', options, CREATE_CALL_OPTIONS);
      return ensurePath(this.cnxn, path, options);
    });
  }

  /**
   * Deletes a node and all below it, in many steps: others can see it half done.
   * @throws {OperationError} NoNode, NoAuth
   */
  deleteRecursive(path: string, limits: CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkOptions('the options of deleteRecursive', limits, CALL_OPTIONS);
      return deleteRecursive(this.cnxn, path, limits);
    });
  }

  /**
   * Sets the data of a node.
   * @param data takes the place of what is there
   * @param version the one that the node must still have; by default, any
   * @returns the Stat that the node has now
   * @example
   * ```ts
   * const { data, stat } = await client.getData('/done');
   * await client.setData('/done', String(Number(data) + 1), stat.version); // BadVersion if another was quicker
   * ```
   * @throws {OperationError} NoNode, BadVersion
   */
  setData(path: string, data: Data, version: number = ANY_VERSION, limits?: CallOptions): Promise<Stat> {
    return this.submitWithin(limits, () => setDataRequest(this.cnxn.chroot, path, data, version));
  }

  /**
   * Says anew who may do what with a node.
   * @param version the `aversion` that the list must still have; by default, any
   * @throws {OperationError} NoNode, BadVersion, InvalidACL
   */
  setACL(path: string, acl: readonly ACL[], version: number = ANY_VERSION, limits?: CallOptions): Promise<Stat> {
    return this.submitWithin(limits, () => setAclRequest(this.cnxn.chroot, path, acl, version));
  }

  /**
   * Does several things, all or none.
   * @returns one result for each step
   * @throws {MultiException} (as a rejection) when a step was wrong
   */
  async multi<const S extends readonly Step[]>(steps: S, limits?: CallOptions): Promise<StepResults<S>> {
    checkArgument('the steps of a multi', steps, anArray);
    if (steps.length === 0) return [] as unknown as StepResults<S>;
    const { chroot } = this.cnxn;
    const results = await this.submitWithin(limits, () => multiRequest(chroot, steps));
    return toStepResults(steps, results, chroot) as StepResults<S>;
  }

  /**
   * Changes who is a member of the ensemble. It needs the right to, and `reconfigEnabled` in zoo.cfg.
   * @returns the new configuration
   * @example
   * ```ts
   * await admin.reconfigure({ joining: ['server.4=host4:2888:3888;2181'], leaving: [1] });
   * ```
   * @throws {OperationError} ReconfigDisabled, NoAuth, NewConfigNoQuorum, ReconfigInProgress, BadVersion
   */
  reconfigure(change: Reconfiguration): Promise<{ data: Buffer | null; stat: Stat }> {
    return this.submit(change, () => reconfigureRequest(change));
  }

  // --------------------------------------------------------------------------------------- reading

  /**
   * Looks whether there is a node.
   * @param options with `watch`, called when the node is created, changed or deleted next
   * @returns null when there is no such node; a watch then waits for it
   */
  exists(path: string, options?: WatchOptions): Promise<Stat | null> {
    return this.submit(options, () => existsRequest(this.cnxn.chroot, path, this.watcherOf(options)));
  }

  /**
   * Reads the data of a node.
   * @param options with `watch`, called when the data change next, or the node is deleted
   * @returns the data, null if that was written, and the Stat of the node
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
   * Lists the nodes below a node.
   * @param options with `watch`, called when a child comes or goes next, or the node is deleted
   * @returns names, not paths, in no order
   * @throws {OperationError} NoNode
   */
  getChildren(path: string, options?: WatchOptions): Promise<{ children: string[]; stat: Stat }> {
    return this.submit(options, () => getChildrenRequest(this.cnxn.chroot, path, this.watcherOf(options)));
  }

  /**
   * Counts the nodes below a node, at all depths.
   * @throws {OperationError} NoNode
   */
  getAllChildrenNumber(path: string, limits?: CallOptions): Promise<number> {
    return this.submitWithin(limits, () => getAllChildrenNumberRequest(this.cnxn.chroot, path));
  }

  /**
   * Lists the ephemeral nodes of this session.
   * @param path what their paths begin with: `/job` is for `/jobs/1`, too
   * @returns paths, in no order
   */
  getEphemerals(path = '/', limits?: CallOptions): Promise<string[]> {
    return this.submitWithin(limits, () => getEphemeralsRequest(this.cnxn.chroot, path));
  }

  /**
   * Reads the configuration of the ensemble: who is a member, as in zoo.cfg. A chroot does not matter.
   * @param options with `watch`, called when it changes next
   */
  getConfig(options?: WatchOptions): Promise<{ data: Buffer | null; stat: Stat }> {
    return this.submit(options, () => getConfigRequest(this.watcherOf(options)));
  }

  /** Tells as whom the server knows this client: one entry for each proof, and one for its address. */
  whoAmI(limits?: CallOptions): Promise<ClientInfo[]> {
    return this.submitWithin(limits, whoAmIRequest);
  }

  /**
   * Tells who may do what with a node.
   * @throws {OperationError} NoNode
   */
  getACL(path: string, limits?: CallOptions): Promise<{ acl: ACL[]; stat: Stat }> {
    return this.submitWithin(limits, () => getAclRequest(this.cnxn.chroot, path));
  }

  /** Waits until this client's server has all that the leader had when it was asked. Reads after it are up to date. */
  sync(path = '/', limits?: CallOptions): Promise<void> {
    return this.submitWithin(limits, () => syncRequest(this.cnxn.chroot, path));
  }

  // ------------------------------------------------------------------------- watches and the session

  /**
   * Sets a watch that stays when it fires. The node need not be there.
   * @param options the function that is called, and whether it is told of the nodes below as well
   */
  addWatch(path: string, options: AddWatchOptions): Promise<void> {
    return this.submit(options, () => addWatchRequest(this.cnxn, path, options));
  }

  /**
   * What happens to a node, as something to loop over; leaving the loop takes the watch away. The first event has the type
   * `None`, and so has one after each new connection, since what happened in between is told by nobody. So read what is
   * there at each event, and nothing is missed.
   * @param options whether it is about the nodes below as well, and a signal that ends it
   * @example
   * ```ts
   * for await (const event of client.changes('/config')) {
   *   const stat = await client.exists('/config');
   *   if (stat) apply((await client.getData('/config')).data);
   * }
   * ```
   * @throws {OperationError} (in the loop) SessionExpired or AuthFailed. It ends without an error when the client is closed
   */
  changes(path: string, options: ChangesOptions = {}): AsyncGenerator<WatchedEvent, void, void> {
    return watchChanges(this.cnxn, path, options);
  }

  /**
   * Takes watches away. Each function is told so: `DataWatchRemoved`, `ChildWatchRemoved`, `PersistentWatchRemoved`.
   * @param options whose watches, and which; by default, all that are set on the path itself
   * @throws {OperationError} NoWatcher when there is none
   */
  removeWatches(path: string, options: RemoveWatchesOptions = {}): Promise<void> {
    return withCallerStack(() => removeWatches(this.cnxn, path, options));
  }

  /**
   * Is called with session events, and for `watch: true`.
   * @throws {InvalidArgumentError}
   */
  setDefaultWatcher(watcher: Watcher | null): void {
    checkArgument('the default watcher', watcher, NULLABLE_WATCHER_OPTION);
    this.cnxn.watches.defaultWatcher = watcher;
  }

  /**
   * Proves who the client is, to this server and to each later one. A wrong proof ends the client: AuthFailed.
   * @param auth in the scheme's own form, such as `user:password` for digest
   * @throws {InvalidArgumentError} when it is not even of the right type
   */
  addAuthInfo(scheme: string, auth: Uint8Array | string): void {
    const info = { scheme, auth };
    checkAuthInfo(info);
    this.cnxn.addAuthInfo(info);
  }

  /**
   * Takes another list of servers. So that all of them have as many clients as before, this one may change its server, once
   * what it has asked for is answered; the session stays.
   * @param connectString the whole list; a chroot, if there is one, must be that of the client
   * @throws {InvalidArgumentError}
   */
  updateServerList(connectString: string): void {
    this.cnxn.updateServers(parseServerList(this.cnxn.chroot, connectString));
  }

  /**
   * Takes the list of servers from the ensemble, now and whenever somebody changes who is in it. It stays as it is where the
   * configuration does not say of all servers where clients connect.
   * @returns a function that ends it
   */
  followServerList(): () => void {
    return trackEnsemble(this.cnxn);
  }

  /**
   * Calls a function whenever `status` changes, in order with results and events.
   * @returns a function that ends it
   * @example
   * ```ts
   * client.onStatus((status) => {
   *   if (status === 'suspended') pause(); // somebody else may soon hold what this program holds
   *   if (status === 'connected') goOn(); // the session is the same, with all its nodes
   *   if (status === 'lost') giveUp(); // its nodes are gone
   * });
   * ```
   */
  onStatus(listener: (status: SessionStatus) => void): () => void {
    checkArgument('the listener', listener, aFunction);
    return onStatus(this.cnxn, listener);
  }

  /**
   * Waits until `status` is as it is said here.
   * @example
   * ```ts
   * await client.until('connected', { timeoutMs: 5000 });
   * ```
   * @throws {OperationError} SessionExpired or AuthFailed when that can never be any more
   */
  until(status: SessionStatus, limits: CallOptions = {}): Promise<void> {
    return withCallerStack(() => {
      checkArgument('status', status, STATUS_OPTION);
      checkOptions('the options of until', limits, CALL_OPTIONS);
      return waitForStatus(this.cnxn, status, limits);
    });
  }

  /** Ends the session: its ephemeral nodes go. Every later call fails with SessionExpired. Never fails itself. */
  close(): Promise<void> {
    return this.cnxn.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  // ---------------------------------------------------------------------------------------- helpers

  /**
   * @param options of the call, which `buildRequest` has checked
   * @param buildRequest what it finds wrong with the call becomes a rejection, like all else that goes wrong
   */
  private submit<T>(options: CallOptions | undefined, buildRequest: () => ClientRequest<T>): Promise<T> {
    return withCallerStack(() => this.cnxn.submit(buildRequest(), options));
  }

  /** The same for a call that has no options but its limits. */
  private submitWithin<T>(limits: CallOptions | undefined, buildRequest: () => ClientRequest<T>): Promise<T> {
    return this.submit(limits, () => {
      const request = buildRequest();
      if (limits !== undefined) checkOptions(`the options of ${request.operation}`, limits, CALL_OPTIONS);
      return request;
    });
  }

  /** Who is to be called: a function, the default watcher for true, or nobody. */
  private watcherOf(options: WatchOptions | undefined): Watcher | undefined {
    if (options === undefined) return undefined;
    checkOptions('the options of a read', options, WATCH_OPTIONS);
    const { watch = false } = options;
    if (watch === false) return undefined;
    const watcher = watch === true ? this.cnxn.watches.defaultWatcher : watch;
    if (watcher) return watcher;
    throw new InvalidArgumentError('watch: true needs a default watcher: give one to connect, or a function here');
  }
}
