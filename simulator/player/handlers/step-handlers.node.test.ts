/** Runs the site's scenarios, and checks that the function named for each step really ran there and then. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CreateMode } from '#06-network-protocol/znode/create-mode.js';
import { QuorumTranscript } from '#simulator/cluster/ensemble/quorum-transcript.js';
import { QUORUM_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { CommitCluster } from '#simulator/cluster/protocols/commit-cluster.js';
import { ElectionRun } from '#simulator/player/election-run.js';
import { electionScenarios } from '#simulator/player/election-scenarios.js';
import { EnsembleRun } from '#simulator/player/ensemble-run.js';
import type { EnsembleScenario } from '#simulator/player/ensemble-scenario.js';
import { ensembleScenarios } from '#simulator/player/ensemble-scenarios.js';
import { allHandlers, type HandlerSymbol } from '#simulator/player/handlers/handler-table.js';
import { type RecordedRun, type StepHandler, stepHandlers } from '#simulator/player/handlers/step-handlers.js';
import { type ProtocolAction, ProtocolRun } from '#simulator/player/protocol-run.js';
import { protocolScenarios } from '#simulator/player/protocol-scenarios.js';
import type { Scenario } from '#simulator/player/scenario.js';
import { ScenarioRun } from '#simulator/player/scenario-run.js';
import { scenarios } from '#simulator/player/server-scenarios.js';
import type { ScheduledAction } from '#simulator/player/stepped-run.js';
import type { EventQueue } from '#simulator/world/event-queue.js';
import { Timeline } from '#simulator/world/timeline.js';
import { traceCalls } from '#tests/harness/call-tracer.node.js';

const SEED = 7;

/** How many simulated milliseconds before and after its step a function may be called. */
type Window = readonly [beforeMs: number, afterMs: number];

/** A receiver handles a message in the instant in which it arrives, unless `WINDOWS` says otherwise. */
const ON_ARRIVAL: Window = [0, 0];
/** A server flushes its output at the end of a turn of its event loop. */
const BEFORE_SENDING: Window = [2, 0];
/** A write or an fsync ends after the call that started it. */
const BEFORE_EVENT: Window = [10, 0];
/** Some scenarios slow a disk down to five seconds per fsync. */
const BEFORE_SLOW_DISK: Window = [5100, 0];
/** A read waits for the earlier writes of its session. */
const AFTER_WRITES: Window = [0, 50];
/** A Raft server finishes the fsync for one message before it takes the next. */
const AFTER_FSYNC: Window = [0, 5];

const WINDOWS: Partial<Record<HandlerSymbol, Window>> = {
  // These are called first, and then await their packets.
  beginSync: BEFORE_EVENT,
  syncWithLeader: BEFORE_SLOW_DISK,
  receiveTxnsUntil: BEFORE_EVENT,
  // This one is called when the role begins, and returns to LOOKING when it ends.
  'PeerStateMachine.runRole': [Number.POSITIVE_INFINITY, 0],
  // The state is LOOKING from the start, while the server still loads its data.
  'FastLeaderElection.lookForLeader': [10, 10],
  // The refusal has to travel back to the client.
  'ClientCnxn.onConnectionLost': [0, 2],
  'SyncRequestProcessor.forwardBatch': [0, 0],
  'TxnLog.writePending': [0, 0],
  'PrimaryChain.expire': BEFORE_EVENT,
  'TxnLog.commit': BEFORE_SLOW_DISK,
  'getData.writeReply': AFTER_WRITES,
  'sync.writeReply': AFTER_WRITES,
  'RaftServer.onAppendEntries': AFTER_FSYNC,
  'RaftServer.onRequestVote': AFTER_FSYNC,
  'RaftServer.advanceCommitIndex': AFTER_FSYNC,
  'RaftServer.onVote': AFTER_FSYNC,
};

interface Call {
  readonly symbol: string;
  readonly atMs: number;
  /** Null if a script or the reader caused the call. */
  readonly machine: string | null;
}

type Entry = { readonly kind: string; readonly atMs: number; readonly text: string } & (
  | { readonly from: string; readonly to: string; readonly arrivedMs: number | null }
  | { readonly machine: string }
);

const calls: Call[] = [];
const confirmed = new Set<string>();
const { runNext } = Timeline.prototype;
let stopTracing: () => void;

beforeAll(async () => {
  let current: { timeline: Timeline; machine: string | null } | null = null;
  Timeline.prototype.runNext = function (this: Timeline): void {
    current = { timeline: this, machine: (Reflect.get(this, 'queue') as EventQueue).first?.owner?.name ?? null };
    runNext.call(this);
  };
  stopTracing = await traceCalls(allHandlers, (symbol) => {
    calls.push({ symbol, atMs: current?.timeline.nowMs ?? 0, machine: current?.machine ?? null });
  });
});

afterAll(() => {
  stopTracing();
  Timeline.prototype.runNext = runNext;
});

/** Checks every step against the calls since the last check. @param startMs the simulated time of the entries' zero */
function expectTrueHandlers(run: RecordedRun, startMs = 0): void {
  const runCalls = calls.splice(0).map((call) => ({ ...call, atMs: call.atMs - startMs }));
  const problems = (run.entries as readonly Entry[]).flatMap((entry, index) => {
    const { functions = [], reason } = stepHandlers(run, index) ?? {};
    const step = `${entry.atMs.toFixed(3)} ${'from' in entry ? `${entry.from} -> ${entry.to}` : entry.machine} ${entry.text}`;
    const isDelivered = 'from' in entry && entry.arrivedMs !== null;
    if (reason === 'unknown' || (isDelivered && reason !== null)) return [`${step}: no handler`];
    return functions
      .filter((named) => !wasCalled(named, entry, runCalls))
      .map(({ symbol }) => `${step}: ${symbol} did not run`);
  });
  expect(problems).toEqual([]);
}

function wasCalled({ symbol, relation }: StepHandler, entry: Entry, runCalls: readonly Call[]): boolean {
  const [machine, atMs, window] = placeOf(entry, relation);
  const [beforeMs, afterMs] = WINDOWS[symbol] ?? window;
  // A script restarts a server from the callback of any machine, and only the leader expires sessions.
  const isAnywhere = symbol === 'recover' || entry.kind === 'restart' || relation === 'cause';
  const isCalled = runCalls.some((call) => {
    const delayMs = Math.round((call.atMs - atMs) * 1000) / 1000;
    const isThere = isAnywhere || call.machine === machine || call.machine === null;
    return call.symbol === symbol && isThere && -beforeMs <= delayMs && delayMs <= afterMs;
  });
  if (isCalled) confirmed.add(symbol);
  return isCalled;
}

function placeOf(entry: Entry, relation: StepHandler['relation']): [machine: string, atMs: number, window: Window] {
  if (!('from' in entry)) return [entry.machine, entry.atMs, BEFORE_EVENT];
  if (relation === 'handler') return [entry.to, entry.arrivedMs ?? Number.NaN, ON_ARRIVAL];
  return [entry.from, entry.atMs, BEFORE_SENDING];
}

/** Every scenario with its defaults. The named ones also run with each other value of each option. */
function casesOf<S extends Pick<Scenario, 'choices'>>(
  all: Readonly<Record<string, S>>,
  varied: readonly string[],
): (readonly [name: string, choices: Record<string, string>, scenario: S])[] {
  return Object.entries(all).flatMap(([name, scenario]) => {
    const options = varied.includes(name) ? Object.entries(scenario.choices ?? {}) : [];
    const variants = options.flatMap(([option, values]) => values.slice(1).map((value) => ({ [option]: value })));
    return [{}, ...variants].map((choices) => [name, choices, scenario] as const);
  });
}

/** The operations that no scenario of the book sends, and a watch that fires while its client is disconnected. */
const remainingOperations: Scenario = {
  title: '',
  description: '',
  clients: ['w1', 'w2'],
  async run({ zoo, connect, wait, timeFsyncs }) {
    await zoo.start();
    const [w1, w2] = [await connect('w1'), await connect('w2')];
    const watcher = (): void => {};
    w1.addAuthInfo('digest', 'w1:secret');
    await w1.createWithStat('/a');
    await w1.create('/container', '', { mode: CreateMode.container });
    await w1.setACL('/a', (await w1.getACL('/a')).acl);
    await w1.multi([{ op: 'check', path: '/a', version: 0 }]);
    await w1.multi([{ op: 'getData', path: '/a' }]);
    await Promise.all([w1.getAllChildrenNumber('/'), w1.getEphemerals(), w1.whoAmI(), w1.sync()]);
    await w1.addWatch('/a', { watch: watcher });
    await w1.addWatch('/a', { watch: () => {} });
    await w1.removeWatches('/a', { watch: watcher });
    await w1.removeWatches('/a');
    // The server's configuration rejects both, in the functions that prepare them.
    await Promise.allSettled([
      w1.create('/ttl', '', { mode: CreateMode.persistentWithTtl, ttlMs: 1000 }),
      w1.reconfigure({ leaving: [1] }),
    ]);
    await w1.getData('/a', { watch: watcher });
    zoo.simulation.network.breakConnections('w1', 'server');
    await w2.delete('/a');
    await wait(3000);
    await w1.close();
    // The connection breaks while a read waits behind a write.
    timeFsyncs();
    zoo.machine.disk.faults.syncMs = [40, 40];
    void Promise.allSettled([w2.create('/b'), w2.exists('/b')]);
    await wait(5);
    zoo.simulation.network.breakConnections('w2', 'server');
    await wait(3000);
    // w2 tries to reconnect while no server is listening.
    await zoo.stop();
    await wait(2000);
    return '';
  },
};

/** A client of a follower reconnects and closes its session. Another one retries after the quorum is lost. */
const sessionOnFollower: EnsembleScenario = {
  title: '',
  description: '',
  clients: {},
  async run({ zoo, wait }) {
    const client = await zoo.connect('w1', { to: 1 });
    zoo.simulation.network.breakConnections('w1', 'zoo1');
    await wait(3000);
    await client.close();
    await zoo.connect('w2', { to: 1 });
    zoo.member(2).crash();
    zoo.member(3).crash();
    await wait(3000);
    return '';
  },
};

const standaloneCases = casesOf({ ...scenarios, remainingOperations }, ['outstanding-write']);
const ensembleCases = casesOf({ ...ensembleScenarios, sessionOnFollower }, ['divergent-history']);
const protocolCases = casesOf(protocolScenarios, ['atomic-commit', 'earlier-term']);

test.each(standaloneCases)('standalone: %s %j', async (name, choices, scenario) => {
  const { entries } = await ScenarioRun.of(scenario, { seed: SEED, choices });
  expectTrueHandlers({ kind: 'server', scenario: name, entries });
});

test.each(casesOf(electionScenarios, []))('election: %s %j', async (name, choices, scenario) => {
  const { entries } = await ElectionRun.of(scenario, { seed: SEED, choices });
  expectTrueHandlers({ kind: 'election', scenario: name, entries });
});

test.each(ensembleCases)('ensemble: %s %j', async (name, choices, scenario) => {
  const { entries, frames, zoo } = await EnsembleRun.of(scenario, { seed: SEED, choices });
  expectTrueHandlers({ kind: 'ensemble', scenario: name, entries }, zoo.simulation.nowMs - (frames.at(-1)?.atMs ?? 0));
});

test('ensemble: the pings that the scenarios hide', async () => {
  const zoo = new SimulatedEnsemble({ seed: SEED, participants: 2, observers: 1 });
  const transcript = new QuorumTranscript(zoo.simulation, QUORUM_PORT);
  await zoo.settle(zoo.startAll());
  await zoo.simulation.runFor(3000);
  expectTrueHandlers({ kind: 'ensemble', scenario: '', entries: transcript.entries });
});

const threePhaseVariants = protocolCases
  .filter(([name, choices]) => name === 'atomic-commit' && !('protocol' in choices))
  .map(([name, choices, scenario]) => [name, { ...choices, protocol: 'three phases' }, scenario] as const);

test.each([...protocolCases, ...threePhaseVariants])('protocol: %s %j', async (name, choices, scenario) => {
  const check = async (actions: readonly ScheduledAction<ProtocolAction>[]): Promise<ProtocolRun> => {
    const run = await ProtocolRun.of(scenario, { seed: SEED, choices, actions });
    expectTrueHandlers({ kind: 'parties', scenario: name, choices, entries: run.entries });
    return run;
  };
  const { frames } = await check([]);
  if ('w1 crashes' in choices || 'network' in choices) return;
  for (const { name: node } of frames[0]?.nodes.slice(0, 2) ?? []) {
    const at = (afterFrame: number, action: ProtocolAction) => ({ afterFrame, action });
    await check([at(2, { kind: 'kill', name: node }), at(4, { kind: 'start', name: node })]);
    await check([at(2, { kind: 'isolate', name: node }), at(20, { kind: 'heal all' })]);
  }
});

test.each(['two phases', 'three phases'] as const)('protocol: a participant votes no in %s', async (protocol) => {
  const cluster = new CommitCluster(protocol, { seed: SEED, canCommit: (name) => name !== 'bank2' });
  await cluster.begin();
  await cluster.nodes.simulation.runFor(100);
  const { entries } = cluster.nodes;
  expectTrueHandlers({ kind: 'parties', scenario: 'atomic-commit', choices: { protocol }, entries });
});

test('the runs above have confirmed every function of the table', () => {
  expect(allHandlers.map(({ symbol }) => symbol).filter((symbol) => !confirmed.has(symbol))).toEqual([]);
});

test('a lost message has a sender but no handler, and a fault has neither', async () => {
  const scenario = ensembleScenarios['observer-read'] as EnsembleScenario;
  const { entries } = await EnsembleRun.of(scenario, { seed: SEED });
  const proposal = entries.find(({ text }) => text.startsWith('PROPOSAL'));
  const crash = { kind: 'crash', atMs: 0, machine: 'zoo1', to: null, text: '' };
  const run: RecordedRun = { kind: 'ensemble', scenario: '', entries: [{ ...proposal, arrivedMs: null }, crash] };
  const sender = { path: 'chapters/17-leader/proposals.ts', symbol: 'Proposals.propose', apache: 'Leader.propose' };
  expect([-1, 0, 1].map((index) => stepHandlers(run, index))).toEqual([
    null,
    { functions: [{ ...sender, relation: 'sender' }], reason: 'undelivered' },
    { functions: [], reason: 'fault' },
  ]);
});
