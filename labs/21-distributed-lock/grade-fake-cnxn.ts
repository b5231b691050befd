/**
 * A replacement for `ClientCnxn` whose requests stay in flight until a check has them answered or lost. The client API,
 * the watch registry and the order of delivery above it are the real ones.
 */

import type { Clock, World } from '#00-introduction/world.js';
import { ErrorCode, errorCodeName } from '#06-network-protocol/error-codes.js';
import type { EventTypeName, KeeperStateName } from '#06-network-protocol/event-types.js';
import { sessionId } from '#06-network-protocol/ids.js';
import { ClientCnxn } from '#10-client-cnxn/client-cnxn.js';
import { DeliveryQueue } from '#10-client-cnxn/delivery-queue.js';
import { applyCallLimits, type CallOptions } from '#10-client-cnxn/requests/call-limits.js';
import { Chroot } from '#10-client-cnxn/requests/chroot.js';
import { type ClientRequest, Packet } from '#10-client-cnxn/requests/client-request.js';
import { ClientWatchRegistry, type WatchKind, watchKinds } from '#10-client-cnxn/watches/client-watch-registry.js';
import type { Watcher } from '#10-client-cnxn/watches/watched-event.js';
import { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import { SILENT_LOG } from '#runtime/silent-log.js';
import { queueMacrotask } from '#simulator/world/macrotask.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import type { FakeServer, Tree } from './grade-fake-server.js';

/** Timers up to this long, such as the backoff of `withRetry`, fire within the step that sets them. */
const SHORT_TIMER_MS = 100;

export class FakeCnxn {
  readonly chroot = new Chroot('');
  readonly watches = new ClientWatchRegistry(null);
  readonly world: World;
  readonly client: ZooKeeper;
  private readonly server: FakeServer;
  private readonly name: string;
  private readonly deliveries: DeliveryQueue;
  private readonly endOfTurn: (() => void)[] = [];
  private readonly timers = new Set<{ readonly delayMs: number; readonly run: () => void }>();
  private packets: Packet[] = [];
  private reportedState: KeeperStateName = 'SyncConnected';
  /** The tree as it was when the client lost its connection to the quorum; null while it has one. */
  private snapshot: Tree | null = null;

  constructor(server: FakeServer, name: string, seed: number) {
    this.server = server;
    this.name = name;
    const clock: Clock = {
      monotonicMs: () => 0,
      wallMs: () => 0,
      atEndOfTurn: (run) => void this.endOfTurn.push(run),
      schedule: (delayMs, run) => {
        const timer = { delayMs, run };
        this.timers.add(timer);
        return { cancel: () => void this.timers.delete(timer) };
      },
    };
    this.world = { clock, random: new SeededRandom(seed), log: SILENT_LOG } as unknown as World;
    this.deliveries = new DeliveryQueue(clock, SILENT_LOG);
    this.client = new ZooKeeper(this as unknown as ClientCnxn);
    server.listeners.push((type, path) => {
      if (this.snapshot === null) this.notify(type, path);
    });
  }

  // ------------------------------------------------------------------------------- what the client API uses

  get keeperState(): KeeperStateName {
    return this.reportedState;
  }

  readonly session = { id: sessionId(1n) };

  get sessionTimeoutMs(): number {
    return 30_000;
  }

  submit<T>(request: ClientRequest<T>, limits: CallOptions = {}): Promise<T> {
    return new Promise((resolve, reject) => {
      const packet = new Packet(request, resolve, reject) as Packet;
      if (request.watch) packet.onWatchSettled = this.watches.trackPending(request.watch.path);
      applyCallLimits(packet, limits, this.world.clock);
      this.packets.push(packet);
      if (this.reportedState === 'Expired') this.failRequests(ErrorCode.SessionExpired);
      else this.send();
    });
  }

  readonly notifier = {
    removeLocalWatches: (kinds: readonly WatchKind[], path: string, watcher?: Watcher): void => {
      for (const [type, watchers] of this.watches.remove(kinds, path, watcher))
        this.deliveries.queueEvent({ type, state: 'SyncConnected', path }, watchers);
    },
  };

  // ----------------------------------------------------------------------------------- what the checks use

  /** The requests that have no reply yet, whether or not they could be sent. */
  get requests(): ClientRequest<unknown>[] {
    return this.packets.filter(({ xid, isCanceled }) => xid !== 0 || !isCanceled).map(({ request }) => request);
  }

  get hasTimers(): boolean {
    return this.timers.size > 0;
  }

  /** Completes one round trip. @returns a description of each request and its reply */
  answerRequests(): string[] {
    return this.packets.splice(0).map((packet) => {
      const { code, body } = this.server.execute(this.name, packet.request, this.snapshot);
      packet.receive(code, body, this.watches);
      if (!packet.isCanceled) this.deliveries.settle(packet);
      return `${packet.request.operation} ${packet.request.path}: ${errorCodeName(code)}`;
    });
  }

  /** @param executesRequests whether the requests in flight reach the server before the connection breaks */
  disconnect(executesRequests = false): void {
    this.snapshot ??= new Map(this.server.tree);
    if (executesRequests) for (const { request } of this.packets) this.server.execute(this.name, request, null);
    if (this.reportedState !== 'Disconnected') this.failRequests(ErrorCode.ConnectionLoss);
    this.changeState('Disconnected');
  }

  /** Connects to a server that has seen no write since the client lost the quorum. */
  connectReadOnly(): void {
    this.changeState('ConnectedReadOnly');
    this.send();
  }

  reconnect(): void {
    const missedEvents = this.missedEvents();
    this.snapshot = null;
    this.changeState('SyncConnected');
    for (const [type, path] of missedEvents) this.notify(type, path);
    this.send();
  }

  reportExpiry(): void {
    this.failRequests(ErrorCode.SessionExpired);
    this.changeState('Expired');
  }

  /** Ends a turn of the event loop. @returns whether anything ran */
  endTurn(): boolean {
    const callbacks = this.endOfTurn.splice(0);
    for (const run of callbacks) run();
    return callbacks.length > 0;
  }

  /** @returns whether any timer fired */
  fireTimers(maxDelayMs = SHORT_TIMER_MS): boolean {
    const due = [...this.timers].filter(({ delayMs }) => delayMs <= maxDelayMs);
    for (const timer of due) if (this.timers.delete(timer)) timer.run();
    return due.length > 0;
  }

  fingerprint(): string {
    if (this.reportedState === 'Expired') return `Expired ${this.timers.size}`;
    const requests = this.packets.map(({ request, isCanceled }) => [request.operation, request.path, isCanceled]);
    const watched = watchKinds.map((kind) => [...this.watches.paths(kind)].sort());
    const visible = this.reportedState === 'ConnectedReadOnly' ? [...(this.snapshot?.keys() ?? [])] : [];
    return [this.reportedState, requests, watched.join(';'), this.missedEvents(), visible, this.timers.size].join('|');
  }

  /** The events that a server sends when the client restores its one-time watches. */
  private missedEvents(): [EventTypeName, string][] {
    const { snapshot, watches, server } = this;
    const events: [EventTypeName, string][] = [];
    if (snapshot === null) return events;
    for (const path of watches.paths('exist')) if (server.tree.has(path)) events.push(['NodeCreated', path]);
    for (const [kind, field, type] of [
      ['data', 'mzxid', 'NodeDataChanged'],
      ['child', 'pzxid', 'NodeChildrenChanged'],
    ] as const) {
      for (const path of watches.paths(kind)) {
        const stat = server.tree.get(path)?.stat;
        if (stat?.[field] !== snapshot.get(path)?.stat[field]) events.push([stat ? type : 'NodeDeleted', path]);
      }
    }
    return events;
  }

  /** Marks the queued requests as sent, which makes their outcome unknown if they fail. */
  private send(): void {
    this.packets = this.packets.filter(({ xid, isCanceled }) => xid !== 0 || !isCanceled);
    if (this.reportedState !== 'Disconnected') for (const packet of this.packets) packet.xid = 1;
  }

  private failRequests(code: ErrorCode): void {
    for (const packet of this.packets.splice(0)) {
      if (packet.isCanceled) continue;
      packet.fail(code);
      this.deliveries.settle(packet);
    }
  }

  private notify(type: EventTypeName, path: string): void {
    const watchers = this.watches.materialize(type, path);
    if (watchers.size > 0) this.deliveries.queueEvent({ type, state: 'SyncConnected', path }, watchers);
  }

  private changeState(state: KeeperStateName): void {
    if (state === this.reportedState) return;
    this.reportedState = state;
    this.deliveries.queueEvent({ type: 'None', state, path: null }, this.watches.all());
  }
}

// The constructor of `ZooKeeper` accepts only a `ClientCnxn`.
Object.setPrototypeOf(FakeCnxn.prototype, ClientCnxn.prototype);

/** Runs the clients until they all wait for a reply, an event or a timer. */
export async function runClients(connections: readonly FakeCnxn[]): Promise<void> {
  const runTurns = async (): Promise<void> => {
    do await new Promise<void>(queueMacrotask);
    while (connections.filter((cnxn) => cnxn.endTurn()).length > 0);
  };
  await runTurns();
  // Only once, because code that polls always has another timer.
  if (connections.filter((cnxn) => cnxn.fireTimers()).length > 0) await runTurns();
}
