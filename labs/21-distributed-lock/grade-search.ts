/** The searches of lab 21: every order of round trips, departures and a few faults in a short queue. */
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { type LockSpec, makePath } from '#21-distributed-lock/lock-internals.js';
import type { Attempt } from '../runner/checks/attempt.js';
import type { SearchSpec } from '../runner/checks/search.js';
import { reach } from '../runner/checks/situations.js';
import { Contender, withoutIds } from './grade-contender.js';
import { runClients } from './grade-fake-cnxn.js';
import { childrenOf, FakeServer, isWrite, nameOf } from './grade-fake-server.js';

export const WAIT_SITUATIONS = {
  blockerVanishes: 'the blocker leaves while a request is in flight',
  otherLeaves: 'a contender other than the blocker leaves',
  missedDeparture: 'a contender leaves while a waiter is suspended',
  readOnlyListing: 'the first waiter lists the queue on a read-only server',
  ownNodeDeleted: "a waiter's node is deleted while a request is in flight",
  blockerWritten: "a write consumes the watch on a waiter's blocker",
  abortWhileSuspended: 'a caller aborts while its client is suspended',
  waiterExpires: "a waiter's session expires",
} as const;

export const ACQUIRE_SITUATIONS = {
  lostCreateReply: 'the reply to a create is lost',
  lostDeleteReply: 'the reply to a delete is lost',
  directoryDeleted: 'the new directory is deleted before the first node is created',
  releaserExpires: 'the session expires during a release',
  abortWhileSuspended: WAIT_SITUATIONS.abortWhileSuspended,
  ownNodeDeleted: WAIT_SITUATIONS.ownNodeDeleted,
} as const;

type LockKind = 'mutex' | 'read lock' | 'semaphore with two leases';

interface Config {
  readonly kind: LockKind;
  readonly directory: string;
  /** The lock names of the nodes that other programs already have in the queue. */
  readonly ahead: readonly string[];
  /** The contenders that run the learner's code. */
  readonly workers: readonly string[];
  readonly faults: number;
  /** Whether the caller's signal is aborted before the call. */
  readonly isAborted?: boolean;
  /** What an ACL forbids the workers to read. */
  readonly unreadable?: 'the directory' | 'the nodes of other programs';
}

type Action = 'answer' | 'release' | 'reconnect' | 'fireTimers' | 'leave';
type Fault =
  'disconnect' | 'loseReplies' | 'readOnly' | 'expire' | 'abort' | 'deleteNode' | 'write' | 'deleteDirectory';

interface Step {
  readonly action: Action | Fault;
  /** The index of a contender. */
  readonly worker: number;
  /** The node of another program, for `leave`. */
  readonly path?: string;
}

interface System {
  readonly attempt: Attempt;
  readonly config: Config;
  readonly server: FakeServer;
  readonly contenders: readonly Contender[];
  faultsLeft: number;
  /** The states that the contenders have been in since the last step that was not a round trip. */
  readonly recentStates: Set<string>;
}

const DIRECTORY = '/payout/lock';
const OTHER_PROGRAM = 'other';
/** More than any change can justify. */
const MAX_ROUND_TRIPS = 10;
const MUTEX: Config = { kind: 'mutex', directory: DIRECTORY, ahead: [], workers: ['w1'], faults: 2 };
const ACTIONS: readonly string[] = ['answer', 'release', 'reconnect', 'fireTimers', 'leave'] satisfies Action[];

export const WAIT_SEARCH = createSearch(
  (contender) => contender.joinAndWait(),
  [
    { ...MUTEX, ahead: ['lock-'] },
    { ...MUTEX, ahead: ['lock-', 'lock-'], faults: 1 },
    { ...MUTEX, kind: 'read lock', ahead: ['__WRIT__', '__READ__'], faults: 0 },
    { ...MUTEX, kind: 'semaphore with two leases', directory: '/', ahead: ['lease-', 'lease-'], faults: 1 },
    { ...MUTEX, ahead: ['lock-'], faults: 0, isAborted: true },
    { ...MUTEX, ahead: ['lock-'], faults: 0, unreadable: 'the nodes of other programs' },
  ],
);

export const ACQUIRE_SEARCH = createSearch(
  (contender) => contender.acquire(),
  [
    MUTEX,
    { ...MUTEX, kind: 'read lock', directory: '/', ahead: ['__WRIT__'], faults: 1 },
    { ...MUTEX, workers: ['w1', 'w2'], faults: 0 },
    { ...MUTEX, ahead: ['lock-'], faults: 0, isAborted: true },
    { ...MUTEX, ahead: ['lock-'], faults: 0, unreadable: 'the directory' },
  ],
);

function createSearch(start: (contender: Contender) => void, configs: Config[]): SearchSpec<System, Step, Config> {
  return {
    configurations: configs,
    setup: async (attempt, config) => {
      const server = createQueue(attempt, config);
      const contenders = config.workers.map((name) => new Contender(attempt, server, createLockSpec(config), name));
      if (config.isAborted) attempt.record('the signal is already aborted');
      for (const contender of contenders) {
        if (config.isAborted) contender.abort();
        start(contender);
      }
      await runClients(contenders.map(({ cnxn }) => cnxn));
      return { attempt, config, server, contenders, faultsLeft: config.faults, recentStates: new Set() };
    },
    enabledSteps,
    apply,
    fingerprint: ({ server, contenders, faultsLeft }) => {
      const nodes = [...server.tree].map(([path, { owner }]) => `${path} ${owner}`);
      return withoutIds([faultsLeft, nodes, ...contenders.map((contender) => contender.fingerprint())].join('\n'));
    },
    maxSteps: 24,
    maxStates: 5000,
  };
}

function createQueue(attempt: Attempt, { kind, directory, ahead, unreadable }: Config): FakeServer {
  const server = new FakeServer();
  attempt.record(`the lock is a ${kind} in ${directory}`);
  if (ahead.length > 0 && directory === DIRECTORY)
    for (const path of ['/payout', DIRECTORY]) server.create('', path, CreateMode.container);
  for (const name of ahead) {
    const path = server.create(OTHER_PROGRAM, makePath(directory, name), CreateMode.ephemeralSequential);
    attempt.record(`another program joins the queue as ${nameOf(path as string)}`);
  }
  if (!unreadable) return server;
  attempt.record(`an ACL forbids reading ${unreadable}`);
  for (const path of unreadable === 'the directory' ? [directory] : childrenOf(server.tree, directory))
    server.unreadable.add(path);
  return server;
}

/** Its `blocker` does not use gap 21.1, because the invariants rely on it. */
export function createLockSpec({ kind, directory }: Pick<Config, 'kind' | 'directory'>): LockSpec {
  const isSemaphore = kind === 'semaphore with two leases';
  const numberOf = (name: string): number => Number(name.slice(-10));
  return {
    directory,
    name: isSemaphore ? 'lease-' : kind === 'mutex' ? 'lock-' : '__READ__',
    data: '',
    watchesAllChildren: isSemaphore,
    blocker: (names, ownName) =>
      names
        .filter((name) => numberOf(name) < numberOf(ownName) && !name.includes('__READ__'))
        .sort((a, b) => numberOf(b) - numberOf(a))[isSemaphore ? 1 : 0] ?? null,
  };
}

// ------------------------------------------------------------------------------------------------------ steps

function enabledSteps(system: System): Step[] {
  const { server, contenders, config, faultsLeft } = system;
  const steps = contenders.flatMap((contender, worker) =>
    [...actionsOf(contender), ...(faultsLeft > 0 ? faultsOf(contender) : [])].map(
      (action): Step => ({ action, worker }),
    ),
  );
  if (!contenders.some(({ state }) => state === 'waiting')) return steps;
  for (const [path, { owner }] of server.tree)
    if (owner === OTHER_PROGRAM) steps.push({ action: 'leave', worker: 0, path });
  const isEmpty = server.tree.has(DIRECTORY) && childrenOf(server.tree, config.directory).length === 0;
  return faultsLeft > 0 && isEmpty ? [...steps, { action: 'deleteDirectory', worker: 0 }] : steps;
}

function actionsOf({ cnxn, canRelease }: Contender): Action[] {
  return enabled<Exclude<Action, 'leave'>>({
    answer: cnxn.keeperState !== 'Disconnected' && cnxn.requests.length > 0,
    release: canRelease,
    reconnect: cnxn.client.status === 'suspended',
    fireTimers: cnxn.hasTimers,
  });
}

function faultsOf({ cnxn, state, path, blocker, isConnected, isAborted, isExpired, isIdle }: Contender): Fault[] {
  if (state === 'done' && isIdle) return [];
  const isQueued = path !== null && (state === 'waiting' || state === 'holding');
  return enabled<Exclude<Fault, 'deleteDirectory'>>({
    disconnect: isConnected,
    loseReplies: isConnected && cnxn.requests.some(isWrite),
    readOnly: isConnected && state === 'waiting',
    expire: !isExpired && state !== 'done',
    abort: state === 'waiting' && !isAborted,
    deleteNode: isQueued,
    write: isQueued && blocker !== null,
  });
}

const enabled = <T extends string>(conditions: Record<T, boolean>): T[] =>
  (Object.keys(conditions) as T[]).filter((key) => conditions[key]);

async function apply(system: System, { action, worker, path = '' }: Step): Promise<void> {
  const { attempt, contenders, config } = system;
  const contender = contenders[worker] as Contender;
  const isUnaffected = action === 'leave' && contender.isIdle && contender.blocker !== nameOf(path);
  if (ACTIONS.includes(action)) applyAction(system, contender, action as Action, path);
  else applyFault(system, contender, action as Fault);
  await runAndCheck(system);
  if (action === 'answer') await checkNoBusyWaiting(system, contender);
  else system.recentStates.clear();
  if (!isUnaffected || config.kind === 'semaphore with two leases') return;
  reach(WAIT_SITUATIONS.otherLeaves);
  if (!contender.isIdle) attempt.fail('only its blocker wakes it', 'it wakes up', `the contender ${contender.name}`);
}

async function runAndCheck({ contenders }: System): Promise<void> {
  await runClients(contenders.map(({ cnxn }) => cnxn));
  for (const contender of contenders) contender.check();
}

/** The search does not continue from a state that it has seen, so a loop of requests has to be followed here. */
async function checkNoBusyWaiting(system: System, contender: Contender): Promise<void> {
  if (!contender.isBusy) return;
  const { attempt, recentStates } = system;
  const state = `${contender.name} ${contender.fingerprint()}`;
  for (let trip = 0; recentStates.has(state) && contender.isBusy; trip++) {
    if (trip === MAX_ROUND_TRIPS)
      attempt.fail('no requests while nothing changes', 'it keeps sending requests', `the contender ${contender.name}`);
    contender.answerRequests();
    await runAndCheck(system);
  }
  recentStates.add(state);
}

function applyAction({ attempt, server }: System, contender: Contender, action: Action, path: string): void {
  const { name, cnxn, isConnected, blocker } = contender;
  if (action === 'answer') {
    const isListing = cnxn.requests.some(({ operation }) => operation === 'getChildren');
    if (isListing && !isConnected && contender.path !== null && blocker === null)
      reach(WAIT_SITUATIONS.readOnlyListing);
    contender.answerRequests();
  } else if (action === 'release') contender.release();
  else if (action === 'fireTimers') {
    attempt.record(`the timers of ${name} fire`);
    cnxn.fireTimers(Number.POSITIVE_INFINITY);
  } else if (action === 'leave') {
    attempt.record(`${nameOf(path)} leaves the queue`);
    if (!isConnected) reach(WAIT_SITUATIONS.missedDeparture);
    else if (!contender.isIdle && blocker === nameOf(path)) reach(WAIT_SITUATIONS.blockerVanishes);
    server.delete(path);
  } else {
    attempt.record(`${name} reconnects${contender.isExpired ? ', and learns that its session has expired' : ''}`);
    cnxn.disconnect();
    if (contender.isExpired) cnxn.reportExpiry();
    else cnxn.reconnect();
  }
}

function applyFault(system: System, contender: Contender, fault: Fault): void {
  const { attempt, server, config, contenders } = system;
  const { name, cnxn, state, isIdle, isConnected } = contender;
  system.faultsLeft--;
  switch (fault) {
    case 'disconnect':
      attempt.record(`${name} loses its connection${isIdle ? '' : ', and its requests in flight are lost'}`);
      cnxn.disconnect();
      break;
    case 'loseReplies':
      for (const { operation, path } of cnxn.requests) {
        attempt.record(`the server executes ${operation} ${withoutIds(path ?? '')} for ${name}, but the reply is lost`);
        if (operation === 'delete') reach(ACQUIRE_SITUATIONS.lostDeleteReply);
        if (operation.startsWith('create')) reach(ACQUIRE_SITUATIONS.lostCreateReply);
      }
      cnxn.disconnect(true);
      break;
    case 'readOnly':
      attempt.record(`${name} loses its connection, and connects to a read-only server`);
      cnxn.disconnect();
      cnxn.connectReadOnly();
      break;
    case 'expire':
      attempt.record(`${name} is disconnected until the server expires its session`);
      if (state === 'waiting') reach(WAIT_SITUATIONS.waiterExpires);
      if (state === 'releasing') reach(ACQUIRE_SITUATIONS.releaserExpires);
      cnxn.disconnect();
      contender.isExpired = true;
      server.expireSession(name);
      break;
    case 'abort':
      attempt.record(`the caller of ${name} aborts its signal`);
      if (!isConnected) reach(WAIT_SITUATIONS.abortWhileSuspended);
      contender.abort();
      break;
    case 'deleteNode':
      attempt.record(`an operator deletes the node of ${name}`);
      if (state === 'waiting' && isConnected && !isIdle) reach(WAIT_SITUATIONS.ownNodeDeleted);
      contender.hasLostNode = true;
      server.delete(contender.path as string);
      break;
    case 'write':
      attempt.record(`another program writes to ${withoutIds(contender.blocker ?? '')}`);
      if (isIdle) reach(WAIT_SITUATIONS.blockerWritten);
      server.write(makePath(config.directory, contender.blocker as string));
      break;
    case 'deleteDirectory':
      attempt.record(`the server deletes the empty container ${DIRECTORY}`);
      if (!contender.hasLostNode) reach(ACQUIRE_SITUATIONS.directoryDeleted);
      for (const each of contenders) each.hasLostDirectory = each.hasLostNode;
      server.delete(DIRECTORY);
  }
}
