/**
 * The load generator, a child process started with `fork`. It receives one `LoadPlan`, runs that load against a server,
 * and replies with one `LoadResult`.
 *
 *     open sessions → create nodes → warm up → measure → drain replies → undo → close sessions
 *
 * The load does not pause between warm-up and measurement; only recording is switched on and off. A workload that
 * consumes nodes is seeded first and measured from its first request to its last. Every phase has a timeout, so an
 * unresponsive server causes an error instead of a hang.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { LatencyHistogram } from '#runtime/latency-histogram.js';
import { cpuSecondsOf, rssBytesOf } from '#tests/processes/process-stat.node.js';
import { type Workload, workloads } from '../workloads.js';
import type { Target } from './connection.node.js';
import type { GeneratorMessage, LoadPlan, LoadResult } from './load-plan.js';
import { type LoadCounters, type LoadSession, openLoadSession } from './load-session.node.js';
import { startPacer } from './pacer.node.js';
import { Schedule } from './schedule.js';
import { SessionChurn } from './session-churn.node.js';
import { withTimeout } from './timeout.node.js';

/** Generous, because ten servers on two cores are slow. */
const OPEN_TIMEOUT_MS = 60_000;
const PREPARE_TIMEOUT_MS = 60_000;
const DRAIN_TIMEOUT_MS = 10_000;
const UNDO_TIMEOUT_MS = 120_000;

/** How long an open loop keeps sending overdue requests after its schedule has ended. */
const BACKLOG_TIMEOUT_MS = 2000;

/** Time to build the request frames of an open loop before the first request is due. */
const SETUP_MS = 200;

/** Undoing is not measured, so it uses a deep pipeline to finish quickly. */
const UNDO_OUTSTANDING = 64;

process.once('message', (plan: LoadPlan) => {
  runLoad(plan).then(
    (result) => sendToParent({ type: 'result', result }),
    (error: Error) => sendToParent({ type: 'failed', message: error.message }),
  );
});
process.once('disconnect', () => process.exit());

/** @throws {Error} (as a rejection) if the server times out, closes the connection or violates the protocol */
async function runLoad(plan: LoadPlan): Promise<LoadResult> {
  const workload = workloads.get(plan.workload);
  if (!workload) throw new Error(`unknown workload "${plan.workload}"`);
  const counts: LoadCounters = {
    recording: false,
    operations: 0,
    latencies: new LatencyHistogram(),
    errors: new Map(),
  };
  if (workload.isChurn) return { ...(await runChurn(plan, counts)), errors: Object.fromEntries(counts.errors) };
  const sessions = await withTimeout(OPEN_TIMEOUT_MS, 'sessions to open', openSessions(plan, counts));
  await withTimeout(PREPARE_TIMEOUT_MS, 'nodes to be created', prepare(workload, sessions));
  const run = workload.seed ? runFixedCount : plan.rate === undefined ? runClosedLoop : runOpenLoop;
  const result = await run(plan, workload, sessions, counts);
  await withTimeout(UNDO_TIMEOUT_MS, 'the load to be undone', undo(workload, sessions));
  await withTimeout(OPEN_TIMEOUT_MS, 'sessions to close', Promise.all(sessions.map((session) => session.close())));
  return { ...result, errors: Object.fromEntries(counts.errors) };
}

type Measurement = Omit<LoadResult, 'errors'>;

/** Opens and closes sessions for the planned duration. */
function runChurn(plan: LoadPlan, counts: LoadCounters): Promise<Measurement> {
  const clients = Array.from({ length: plan.sessions }, (_, i) => new SessionChurn(targetOf(plan, i), counts));
  return runForDuration(plan, counts, clients, (client) => client.loop());
}

/** Repeats the workload's requests for the planned duration. */
function runClosedLoop(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadCounters,
): Promise<Measurement> {
  return runForDuration(plan, counts, sessions, (session, i) => session.loop(workload.requests(i), plan.outstanding));
}

/** Sends evenly spaced requests at the planned rate, with the sessions taking turns. */
async function runOpenLoop(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadCounters,
): Promise<Measurement> {
  const requests = sessions.map((_, i) => workload.requests(i));
  const gapMs = 1000 / (plan.rate as number);
  const startMs = performance.now() + SETUP_MS;
  const measured = { fromMs: startMs + plan.warmUpMs, untilMs: startMs + plan.warmUpMs + plan.measuredMs };
  const schedules = sessions.map((_, i) => new Schedule(startMs + i * gapMs, sessions.length * gapMs, measured));
  const loops = Promise.all(
    sessions.map((session, i) => session.follow(requests[i] ?? [], plan.outstanding, schedules[i] as Schedule)),
  );
  const stopPacer = startPacer(sessions);
  const sleepUntil = (timeMs: number): Promise<void> => sleep(Math.max(0, timeMs - performance.now()));
  const measuring = sleepUntil(measured.fromMs).then(() => measure(plan, counts, () => sleepUntil(measured.untilMs)));
  const result = await Promise.race([measuring, loops.then(() => measuring)]);
  // The slowest requests are answered after the measured interval, or never sent. Both kinds must count.
  await Promise.race([loops, sleep(BACKLOG_TIMEOUT_MS)]);
  stopPacer();
  for (const session of sessions) session.stop();
  await withTimeout(DRAIN_TIMEOUT_MS, 'the last replies', loops);
  for (const [i, schedule] of schedules.entries()) {
    schedule.record(counts.latencies, (sessions[i] as LoadSession).sent, schedule.count, performance.now());
  }
  return { ...result, ...percentilesOf(counts.latencies) };
}

/** Warms up, measures and then stops loops that would otherwise run forever. */
async function runForDuration<T extends { stop(): void }>(
  plan: LoadPlan,
  counts: LoadCounters,
  clients: readonly T[],
  loop: (client: T, index: number) => Promise<void>,
): Promise<Measurement> {
  const loops = Promise.all(clients.map(loop));
  const measuring = sleep(plan.warmUpMs).then(() => measure(plan, counts, () => sleep(plan.measuredMs)));
  const result = await Promise.race([measuring, loops.then(throwEndedEarly)]);
  for (const client of clients) client.stop();
  await withTimeout(DRAIN_TIMEOUT_MS, 'the last replies', loops);
  return result;
}

/** Seeds the workload, then sends one request per seeded item. */
async function runFixedCount(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadCounters,
): Promise<Measurement> {
  const requests = Math.ceil(fixedRequestCount(plan) / sessions.length);
  const seeding = sessions.map((session, i) => session.loop(workload.seed?.(i) ?? [], UNDO_OUTSTANDING, requests));
  await withTimeout(UNDO_TIMEOUT_MS, 'the workload to be seeded', Promise.all(seeding));
  await sleep(plan.warmUpMs);
  const startLoops = () => sessions.map((session, i) => session.loop(workload.requests(i), plan.outstanding, requests));
  return measure(plan, counts, () =>
    withTimeout(FIXED_COUNT_TIMEOUT_MS, 'the load to finish', Promise.all(startLoops())),
  );
}

/** Enough requests for about one second. */
function fixedRequestCount({ sessions, outstanding }: LoadPlan): number {
  return Math.min(MAX_FIXED_REQUESTS, Math.max(MIN_FIXED_REQUESTS, 1000 * sessions * outstanding));
}

const MIN_FIXED_REQUESTS = 4000;
const MAX_FIXED_REQUESTS = 160_000;
const FIXED_COUNT_TIMEOUT_MS = 60_000;

function openSessions(plan: LoadPlan, counts: LoadCounters): Promise<LoadSession[]> {
  return Promise.all(Array.from({ length: plan.sessions }, (_, i) => openLoadSession(targetOf(plan, i), counts)));
}

const targetOf = ({ ports, caCert }: LoadPlan, session: number): Target => ({
  port: ports[session % ports.length] as number,
  caCert,
});

async function prepare(workload: Workload, sessions: readonly LoadSession[]): Promise<void> {
  const nodes = workload.nodes();
  await (sessions[0] as LoadSession).loop(nodes, UNDO_OUTSTANDING, nodes.length, ErrorCode.NodeExists);
}

async function undo(workload: Workload, sessions: readonly LoadSession[]): Promise<void> {
  const { undo } = workload;
  if (!undo) return;
  await Promise.all(sessions.map((session, i) => session.loop(undo(i), UNDO_OUTSTANDING, session.sent)));
}

/** @param load the measurement lasts until its promise resolves */
async function measure(plan: LoadPlan, counts: LoadCounters, load: () => Promise<unknown>): Promise<Measurement> {
  const startMs = performance.now();
  const generatorStart = process.cpuUsage();
  const serverStart = cpuSecondsOf(plan.serverPids);
  counts.recording = true;
  await load();
  counts.recording = false;
  const seconds = (performance.now() - startMs) / 1000;
  const generator = process.cpuUsage(generatorStart);
  const serverEnd = cpuSecondsOf(plan.serverPids);
  const { operations, latencies } = counts;
  // In an open loop, a stall is a result: its requests are answered later, and count with their full latency.
  if (operations === 0 && plan.rate === undefined) throw new Error(`no reply in ${seconds.toFixed(1)} s`);
  return {
    seconds,
    operations,
    opsPerSecond: operations / seconds,
    ...percentilesOf(latencies),
    generatorCores: (generator.user + generator.system) / 1e6 / seconds,
    serverCores: serverStart === null || serverEnd === null ? null : (serverEnd - serverStart) / seconds,
    serverRssBytes: rssBytesOf(plan.serverPids),
  };
}

function percentilesOf(latencies: LatencyHistogram): Pick<LoadResult, `${'p50' | 'p90' | 'p99' | 'p999' | 'max'}Us`> {
  return {
    p50Us: latencies.percentileUs(50),
    p90Us: latencies.percentileUs(90),
    p99Us: latencies.percentileUs(99),
    p999Us: latencies.percentileUs(99.9),
    maxUs: latencies.maxUs,
  };
}

function throwEndedEarly(): never {
  throw new Error('the load ended before it was stopped');
}

function sendToParent(message: GeneratorMessage): void {
  process.send?.(message, () => process.exit());
}
