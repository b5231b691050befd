/**
 * The load generator. It runs in the benchmark's own process, so that it is equally warm for every server.
 *
 *     open sessions → create nodes → warm up → measure → drain replies → undo → close sessions
 *
 * The load does not pause between warm-up and measurement; only recording is switched on and off. A workload that
 * consumes nodes is seeded first and measured from its first request to its last. Every phase has a timeout, so an
 * unresponsive server causes an error instead of a hang.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '#06-network-protocol/error-codes.js';
import { eventually } from '#tests/harness/eventually.node.js';
import { type Workload, workloads } from '../workloads.js';
import type { Target } from './connection.node.js';
import type { LoadPlan, LoadResult } from './load-plan.js';
import { LoadSession } from './load-session.node.js';
import { LoadTally } from './load-tally.node.js';
import { startPacer } from './pacer.node.js';
import { Schedule } from './schedule.js';
import { SessionChurn } from './session-churn.node.js';
import { withTimeout } from './timeout.node.js';

/** Generous, because ten servers on two cores are slow. */
const OPEN_TIMEOUT_MS = 60_000;
const PREPARE_TIMEOUT_MS = 60_000;
const DRAIN_TIMEOUT_MS = 30_000;
const UNDO_TIMEOUT_MS = 120_000;
const REPLY_POLL_INTERVAL_MS = 5;

/** How long an open loop keeps sending overdue requests after its schedule has ended. */
const BACKLOG_TIMEOUT_MS = 2000;

/** Time to build the request frames of an open loop before the first request is due. */
const SETUP_MS = 100;

/** Undoing is not measured, so it uses a deep pipeline to finish quickly. */
const UNDO_OUTSTANDING = 64;

/**
 * @param counts may hold earlier runs of the same load, which the result then includes
 * @throws {Error} (as a rejection) if the server times out, closes the connection, violates the protocol or returns errors
 */
export async function runLoad(plan: LoadPlan, counts: LoadTally = new LoadTally()): Promise<LoadResult> {
  const workload = workloads.get(plan.workload);
  if (!workload) throw new Error(`unknown workload "${plan.workload}"`);
  await (workload.isChurn ? runChurn(plan, counts) : runSessions(plan, workload, counts));
  const errors = [...counts.errors].map(([name, count]) => `${count} × ${name}`);
  if (errors.length > 0) throw new Error(`the server returned errors: ${errors.join(', ')}`);
  return counts.toResult();
}

async function runSessions(plan: LoadPlan, workload: Workload, counts: LoadTally): Promise<void> {
  const sessions = Array.from({ length: plan.sessions }, (_, i) => new LoadSession(targetOf(plan, i), counts));
  try {
    await withTimeout(OPEN_TIMEOUT_MS, 'sessions to open', Promise.all(sessions.map(({ opened }) => opened)));
    await withTimeout(PREPARE_TIMEOUT_MS, 'nodes to be created', prepare(workload, sessions));
    const run = workload.seed ? runFixedCount : plan.rate === undefined ? runClosedLoop : runOpenLoop;
    await run(plan, workload, sessions, counts);
    await withTimeout(UNDO_TIMEOUT_MS, 'the load to be undone', undo(workload, sessions));
    await withTimeout(OPEN_TIMEOUT_MS, 'sessions to close', Promise.all(sessions.map((session) => session.close())));
  } finally {
    for (const session of sessions) session.destroy();
  }
}

/** Opens and closes sessions for the planned duration. */
function runChurn(plan: LoadPlan, counts: LoadTally): Promise<void> {
  const clients = Array.from({ length: plan.sessions }, (_, i) => new SessionChurn(targetOf(plan, i), counts));
  return runForDuration(
    plan,
    counts,
    clients,
    (client) => client.loop(),
    () => true,
  );
}

/** Repeats the workload's requests for the planned duration. */
function runClosedLoop(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadTally,
): Promise<void> {
  // The first requests meet an empty queue, so they would understate the latency of a slow server.
  const isSteady = (): boolean => sessions.every(({ answered }) => answered >= plan.outstanding);
  return runForDuration(
    plan,
    counts,
    sessions,
    (session, i) => session.loop(workload.requests(i), plan.outstanding),
    isSteady,
  );
}

/** Sends evenly spaced requests at the planned rate, with the sessions taking turns. */
async function runOpenLoop(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadTally,
): Promise<void> {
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
  const measuring = sleepUntil(measured.fromMs).then(() => counts.measure(() => sleepUntil(measured.untilMs)));
  try {
    await Promise.race([measuring, loops.then(() => measuring)]);
    // The slowest requests are answered after the measured interval, or never sent. Both kinds must count.
    await Promise.race([loops, sleep(BACKLOG_TIMEOUT_MS, null, { ref: false })]);
  } finally {
    stopPacer();
  }
  for (const session of sessions) session.stop();
  await withTimeout(DRAIN_TIMEOUT_MS, 'the last replies', loops);
  for (const [i, schedule] of schedules.entries()) {
    schedule.record(counts.latencies, (sessions[i] as LoadSession).sent, schedule.count, performance.now());
  }
}

/** Warms up, measures and then stops loops that would otherwise run forever. */
async function runForDuration<T extends { stop(): void }>(
  plan: LoadPlan,
  counts: LoadTally,
  clients: readonly T[],
  loop: (client: T, index: number) => Promise<void>,
  isSteady: () => boolean,
): Promise<void> {
  const loops = Promise.all(clients.map(loop));
  let isStopped = false;
  const waitUntil = (condition: () => boolean): Promise<void> =>
    eventually('the server replies', () => isStopped || condition(), undefined, { intervalMs: REPLY_POLL_INTERVAL_MS });
  const warmUpAndMeasure = async (): Promise<void> => {
    await sleep(plan.warmUpMs);
    await waitUntil(isSteady);
    // A stall can outlast a short interval, and a throughput of 0 has no ratio.
    await counts.measure(() => sleep(plan.measuredMs).then(() => waitUntil(() => counts.operations > 0)));
  };
  try {
    await Promise.race([warmUpAndMeasure(), loops.then(throwEndedEarly)]);
  } finally {
    isStopped = true;
    for (const client of clients) client.stop();
  }
  await withTimeout(DRAIN_TIMEOUT_MS, 'the last replies', loops);
}

/** Seeds the workload, then sends one request per seeded item. */
async function runFixedCount(
  plan: LoadPlan,
  workload: Workload,
  sessions: readonly LoadSession[],
  counts: LoadTally,
): Promise<void> {
  const requests = Math.ceil(fixedRequestCount(plan) / sessions.length);
  const seeding = sessions.map((session, i) => session.loop(workload.seed?.(i) ?? [], UNDO_OUTSTANDING, requests));
  await withTimeout(UNDO_TIMEOUT_MS, 'the workload to be seeded', Promise.all(seeding));
  await sleep(plan.warmUpMs);
  const startLoops = () => sessions.map((session, i) => session.loop(workload.requests(i), plan.outstanding, requests));
  await counts.measure(() => withTimeout(FIXED_COUNT_TIMEOUT_MS, 'the load to finish', Promise.all(startLoops())));
}

/** Enough requests for a turn of about a quarter of a second. */
function fixedRequestCount({ sessions, outstanding }: LoadPlan): number {
  return Math.min(MAX_FIXED_REQUESTS, Math.max(MIN_FIXED_REQUESTS, 250 * sessions * outstanding));
}

const MIN_FIXED_REQUESTS = 1000;
const MAX_FIXED_REQUESTS = 40_000;
const FIXED_COUNT_TIMEOUT_MS = 60_000;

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

function throwEndedEarly(): never {
  throw new Error('the load ended before it was stopped');
}
