/** Benchmarks a learner's file against the reference, by the rules in `bench/rounds.node.ts`. */
import { median } from '#runtime/median.js';
import { column } from '../../../bench/report/table.js';
import { inBalancedOrder, repeatRounds, waitUntilIdle, warmUp } from '../../../bench/rounds.node.js';
import { buildServer, type ServerBuild } from '../finale/build-server.node.js';
import { hasSlowStarter } from '../manifest.js';
import type { Lab, Workspace } from '../project.node.js';
import { type BenchResult, PRODUCTION } from './bench-report.js';
import { Contender } from './contender.node.js';
import type { Measurement } from './measurement.js';
import type { LabWorkload } from './workloads.node.js';

export interface BenchOptions {
  readonly withApache: boolean;
  /** By default, rounds repeat for about a minute. */
  readonly rounds?: number | undefined;
  readonly seconds: number;
  readonly onProgress: (text: string) => void;
}

interface Entrant {
  readonly name: string;
  readonly server: ServerBuild | 'apache';
  readonly client: ServerBuild;
}

/** Time decides when the rounds end. Stopping as soon as they show a difference would find many false ones. */
const TIME_BUDGET_MS = 55_000;
const MIN_ROUNDS = 6;
const MAX_TURNS = 6;
/** A turn waits for its last replies, so a slow server on a slow disk can overrun. A round then has fewer turns. */
const MAX_OVERRUN = 1.5;
/** V8 compiles a function after a number of calls, so a busy machine needs a longer warm-up. */
const WARM_UP_OPERATIONS = 15_000;
/** The longest warm-ups, as multiples of a round's length. */
const WARM_UP_FACTORS = { perServer: 2, jvm: 30 };

/** @throws {LabError} (as a rejection) if a server or a client fails */
export async function runBench(
  workspace: Workspace,
  lab: Lab,
  workload: LabWorkload,
  options: BenchOptions,
): Promise<BenchResult> {
  const { isClientSide = false, substitutes } = lab.manifest;
  options.onProgress('building');
  using yours = await buildServer(workspace, [lab]);
  using starter = hasSlowStarter(lab.manifest) ? await buildServer(workspace, [lab], 'starter') : null;
  using production = await buildServer(workspace, []);
  // A lab that replaces further modules runs in a host of its own, whose cost is not the learner's.
  using hosted = substitutes === undefined ? null : await buildServer(workspace, [lab], 'reference');
  const builds = { yours, starter, reference: hosted ?? production, [PRODUCTION]: hosted && production };
  const entrants = Object.entries(builds).flatMap(([name, build]): Entrant[] =>
    build === null ? [] : [{ name, server: build, client: build }],
  );
  if (options.withApache)
    entrants.push({ name: isClientSide ? 'yours on Apache' : 'Apache', server: 'apache', client: yours });
  const rounds = await measureRounds(entrants, lab, workload, options);
  return {
    lab: lab.folder,
    workload: workload.summary,
    servers: workload.deployment.voters + (workload.deployment.observers ?? 0),
    isSingleShot: workload.isSingleShot ?? false,
    columns: entrants.map(({ name }, index) => ({ name, rounds: column(rounds, index) })),
  };
}

async function measureRounds(
  entrants: readonly Entrant[],
  lab: Lab,
  workload: LabWorkload,
  { rounds: count, seconds, onProgress }: BenchOptions,
): Promise<Measurement[][]> {
  const running = new Map<Entrant, Contender>();
  const rounds: Measurement[][] = [];
  const prepare = async (entrant: Entrant): Promise<Contender> => {
    const { name, server, client } = entrant;
    const isNew = !running.has(entrant);
    const contender = running.get(entrant) ?? (await Contender.plan(server, client, workload.deployment, name));
    running.set(entrant, contender);
    if (isNew) await contender.attempt(lab, 'starting', () => contender.start());
    if (!workload.isSingleShot)
      await contender.attempt(lab, 'warming up', () => warmUpNode(contender, workload, seconds));
    return contender;
  };
  // A new JVM would need another long warm-up in every round.
  const jvm = entrants.find(({ server }) => server === 'apache' && !workload.isSingleShot);
  try {
    if (jvm !== undefined) {
      onProgress("warming up Apache's server");
      const contender = await prepare(jvm);
      const run = (): Promise<unknown> => workload.run(contender, seconds * 1000);
      await contender.attempt(lab, 'warming up', () =>
        warmUp(contender.pids, [run], run, WARM_UP_FACTORS.jvm * seconds * 1000),
      );
    }
    const endMs = performance.now() + TIME_BUDGET_MS;
    while (rounds.length < (count ?? MIN_ROUNDS) || (count === undefined && performance.now() < endMs)) {
      const round = rounds.length + 1;
      onProgress(`round ${round}: starting and warming up`);
      // They warm up together, but the one that starts last has the machine to itself at the end.
      const preparing = await inBalancedOrder(round, entrants, async (entrant) => [prepare(entrant)]);
      // After a failure, no server may still be starting when the others are stopped.
      await Promise.allSettled(preparing.flat());
      const contenders = await Promise.all(preparing.flat());
      onProgress(`round ${round}: measuring`);
      rounds.push(await takeTurns(round, contenders, lab, workload, seconds));
      for (const [entrant, contender] of running) {
        await contender.stopClient();
        if (entrant === jvm) continue;
        running.delete(entrant);
        await contender[Symbol.asyncDispose]();
      }
    }
  } finally {
    for (const contender of running.values()) await contender[Symbol.asyncDispose]();
  }
  return rounds;
}

async function warmUpNode(contender: Contender, workload: LabWorkload, seconds: number): Promise<void> {
  const endMs = performance.now() + WARM_UP_FACTORS.perServer * contender.pids.length * seconds * 1000;
  const runSeconds = seconds / 2;
  for (let operations = 0; operations < WARM_UP_OPERATIONS && performance.now() < endMs;) {
    operations += (await workload.run(contender, runSeconds * 1000)).opsPerSecond * runSeconds;
  }
}

/** Each figure of the round is the median of the turns, so that a stall of the machine spoils only one turn. */
async function takeTurns(
  round: number,
  contenders: readonly Contender[],
  lab: Lab,
  workload: LabWorkload,
  seconds: number,
): Promise<Measurement[]> {
  const takeTurn = async (contender: Contender): Promise<Measurement> => {
    await waitUntilIdle(contenders.flatMap(({ pids }) => pids));
    return contender.attempt(lab, `round ${round}`, () => workload.run(contender, (seconds * 1000) / MAX_TURNS));
  };
  if (workload.isSingleShot) return inBalancedOrder(round, contenders, takeTurn);
  const endMs = performance.now() + MAX_OVERRUN * contenders.length * seconds * 1000;
  const turns: Measurement[][] = [];
  // Turns come in pairs, one in each order.
  do turns.push(...(await repeatRounds(2, contenders, takeTurn, round)));
  while (turns.length < MAX_TURNS && performance.now() < endMs);
  return contenders.map((_, index) => {
    const medianOf = (key: keyof Measurement): number => median(column(turns, index).map((turn) => turn[key]));
    return { opsPerSecond: medianOf('opsPerSecond'), p50Us: medianOf('p50Us'), p99Us: medianOf('p99Us') };
  });
}
