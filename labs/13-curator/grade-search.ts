/** The exhaustive search of lab 13: writes and a connection loss at every point of a refresh. */
import * as submission from '#13-curator/cached-tree.js';
import type { Attempt } from '../runner/checks/attempt.js';
import { fingerprintOf, type SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { FakeServer, flushMicrotasks, ROOT } from './grade-fake-server.js';
import { isSameState, parentOf } from './grade-subscriber.js';

export const SEARCH_SITUATIONS = {
  writeDuringRead: 'a node changes while its read is in flight',
  writeAfterRead: 'a node changes after its reply, while the refresh is still running',
  childDuringListing: 'a child is created while its parent is being listed',
  parentGone: 'a read returns a node whose parent has left the cache',
  lossDuringListing: 'the connection is lost during a listing',
  connectDuringRefresh: 'a new connection is established during a refresh',
} as const;

const PATHS = [ROOT, `${ROOT}/w1`, `${ROOT}/w1/order-17`];
const MAX_WRITES = 2;

interface Config {
  readonly isOld: boolean;
  readonly connectionLosses: number;
}

type Write = 'create' | 'set' | 'delete' | 'recreate';
type Step =
  { readonly kind: 'refresh' | 'reply' | 'disconnect' | 'connect' } | { readonly kind: Write; readonly path: string };

class System {
  private readonly attempt: Attempt;
  private readonly server: FakeServer;
  private writesLeft = MAX_WRITES;
  private connectionLossesLeft: number;
  private isRefreshing = false;
  private refreshError: { readonly thrown: unknown } | null = null;

  constructor(attempt: Attempt, { isOld, connectionLosses }: Config) {
    this.attempt = attempt;
    this.connectionLossesLeft = connectionLosses;
    this.server = new FakeServer(attempt, submission, { isOld, holdsReplies: true });
    for (const path of PATHS.slice(0, 2)) this.server.create(path);
  }

  get enabledSteps(): Step[] {
    const { tree, nodes, inFlight, isConnected } = this.server;
    const steps: Step[] = [];
    if (!isConnected) steps.push({ kind: 'connect' });
    if (!this.isRefreshing && tree.hasDirtyPaths) steps.push({ kind: 'refresh' });
    if (isConnected && inFlight.length > 0) steps.push({ kind: 'reply' });
    if (isConnected && this.connectionLossesLeft > 0) steps.push({ kind: 'disconnect' });
    if (this.writesLeft === 0) return steps;
    for (const path of PATHS) {
      if (nodes.has(path)) for (const kind of ['set', 'delete', 'recreate'] as const) steps.push({ kind, path });
      else if (path === ROOT || nodes.has(parentOf(path))) steps.push({ kind: 'create', path });
    }
    return steps;
  }

  /** Zxids are left out: it matters only whether a cached node is current, stale or replaced. */
  get fingerprint(): string {
    const { tree, nodes, inFlight, watches, isConnected } = this.server;
    const freshness = PATHS.map((path) => {
      const [cached, current] = [tree.nodes.get(path), nodes.get(path)];
      if (!cached || !current) return `${!cached} ${!current}`;
      return `${cached.stat.czxid === current.stat.czxid}/${isSameState(cached, current)}`;
    });
    const counts = [isConnected, this.isRefreshing, this.writesLeft, this.connectionLossesLeft];
    return fingerprintOf([tree, freshness, inFlight, watches, counts], [this.server, tree.nodes]);
  }

  async apply(step: Step): Promise<void> {
    this.run(step);
    if (this.isRefreshing && !('path' in step)) await flushMicrotasks();
    if (this.refreshError) throw this.refreshError.thrown;
    const { attempt, server, isRefreshing } = this;
    const [pending] = server.inFlight;
    if (isRefreshing && !pending) attempt.fail('it resolves after the last reply', 'it is still pending', 'refresh()');
    if (!isRefreshing && pending)
      attempt.fail('it waits for its reads', `it has resolved with a read of ${pending.path} in flight`, 'refresh()');
    server.expectConsistent();
    const isDirty = attempt.withoutRecording(() => server.tree.hasDirtyPaths);
    if (server.isConnected && !isRefreshing && !isDirty) server.expectUpToDate();
  }

  private run(step: Step): void {
    const { server } = this;
    switch (step.kind) {
      case 'refresh':
        this.startRefresh();
        break;
      case 'reply':
        this.reply();
        break;
      case 'disconnect':
        if (server.inFlight.some(({ method }) => method === 'readChildren')) reach(SEARCH_SITUATIONS.lossDuringListing);
        this.connectionLossesLeft--;
        server.disconnect();
        break;
      case 'connect':
        if (this.isRefreshing) reach(SEARCH_SITUATIONS.connectDuringRefresh);
        this.attempt.record(`the client connects${this.isRefreshing ? ', and the earlier reads get no reply' : ''}`);
        server.connect();
        break;
      default:
        this.write(step.kind, step.path);
    }
  }

  private startRefresh(): void {
    this.isRefreshing = true;
    this.server.tree.refresh().then(
      () => {
        this.isRefreshing = false;
      },
      (thrown: unknown) => {
        this.refreshError = { thrown };
      },
    );
  }

  private reply(): void {
    const { tree, nodes, inFlight } = this.server;
    for (const { method, path, finish } of inFlight.splice(0, 1)) {
      if (method === 'readNode' && path !== ROOT && nodes.has(path) && !tree.nodes.has(parentOf(path)))
        reach(SEARCH_SITUATIONS.parentGone);
      this.attempt.record(`the server replies to ${method}('${path}')`);
      finish(true);
    }
  }

  private write(kind: Write, path: string): void {
    const { server } = this;
    const isInFlight = (method: string, target: string): boolean =>
      server.inFlight.some((request) => request.method === method && request.path === target);
    if (server.isConnected) {
      if (isInFlight('readNode', path)) reach(SEARCH_SITUATIONS.writeDuringRead);
      if (isInFlight('readChildren', path)) reach(SEARCH_SITUATIONS.writeAfterRead);
      if (kind === 'create' && isInFlight('readChildren', parentOf(path))) reach(SEARCH_SITUATIONS.childDuringListing);
    }
    this.writesLeft--;
    if (kind === 'set') server.set(path, `${MAX_WRITES - this.writesLeft}`);
    else server[kind](path);
  }
}

export const TREE_SEARCH: SearchSpec<System, Step, Config> = {
  configurations: [
    { isOld: false, connectionLosses: 1 },
    { isOld: true, connectionLosses: 0 },
  ],
  setup: (attempt, config) => new System(attempt, config),
  enabledSteps: (system) => system.enabledSteps,
  apply: (system, step) => system.apply(step),
  fingerprint: (system) => system.fingerprint,
  maxSteps: 24,
  maxStates: 8000,
};
