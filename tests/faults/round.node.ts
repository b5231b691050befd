/**
 * One round of the fault test: starts a new ensemble, injects each chosen fault once under load, and checks the history.
 *
 * The seed determines the order of the faults, their targets and durations, and the clients' requests. The operating system
 * still determines the interleaving, so the same seed repeats the schedule but not the exact run.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { shuffled } from '#runtime/shuffled.js';
import { SeededRandom } from '#simulator/world/seeded-random.js';
import { type Cluster, waitForRecovery } from '#tests/faults/availability.node.js';
import { FAULTS, type FaultName } from '#tests/faults/faults.node.js';
import { FaultyEnsemble, SERVER_IDS } from '#tests/faults/faulty-ensemble.node.js';
import { checkHistory, countHistory, type HistoryCounts } from '#tests/faults/history-check.js';
import { RECOVERY_LIMIT_MS, TICK_MS } from '#tests/faults/limits.js';
import { LogCollector } from '#tests/faults/log-collector.node.js';
import { RecordedClients } from '#tests/faults/recorded-clients.node.js';
import { Violation, waitUntilResolved, withDeadline } from '#tests/faults/violation.node.js';
import { Workload } from '#tests/faults/workload.node.js';
import { readConvergedTree } from '#tests/processes/converged-tree.node.js';

export interface RoundPlan {
  readonly seed: number;
  readonly faults: readonly FaultName[];
  /** The arguments that make Node run `zoowalk`. */
  readonly program: readonly string[];
  /** A failed round saves its logs, data and history in a new directory below this one. */
  readonly outputDirectory: string;
}

export interface FaultResult {
  readonly name: FaultName;
  readonly heldMs: number;
  readonly recoveryMs: number;
  /** Why one of the fault's checks was inconclusive, or null. */
  readonly inconclusive: string | null;
}

export interface RoundResult {
  readonly seed: number;
  /** The faults that the ensemble survived, in order. */
  readonly faults: readonly FaultResult[];
  /** Null when the round failed. */
  readonly history: HistoryCounts | null;
  readonly peakRssBytes: number;
  readonly failure: { readonly during: string; readonly message: string; readonly savedIn: string } | null;
}

export interface RoundProgress {
  faultStarted(name: FaultName): void;
  faultSurvived(result: FaultResult): void;
}

/** Longer than all waits within one fault combined, so that their more specific errors are reported first. */
const FAULT_LIMIT_MS = 5 * RECOVERY_LIMIT_MS;

export async function runRound(plan: RoundPlan, progress: RoundProgress): Promise<RoundResult> {
  await using ensemble = await FaultyEnsemble.plan(plan.program);
  using clients = new RecordedClients(ensemble.servers);
  const round = new Round({ ensemble, clients }, plan, progress);
  const result = { seed: plan.seed, faults: round.results };
  try {
    const history = await round.run();
    return { ...result, history, peakRssBytes: ensemble.peakRssBytes, failure: null };
  } catch (error) {
    // A crash or runaway memory is the cause of whatever else went wrong.
    const cause = ensemble.violation ?? error;
    const message = cause instanceof Violation ? cause.message : String((cause as Error).stack ?? cause);
    mkdirSync(plan.outputDirectory, { recursive: true });
    const savedIn = mkdtempSync(join(plan.outputDirectory, `seed-${plan.seed}-`));
    await ensemble.saveTo(savedIn);
    writeFileSync(join(savedIn, 'history.txt'), clients.historyText());
    writeFileSync(join(savedIn, 'failure.txt'), `${round.phase}\n${message}\n`);
    const failure = { during: round.phase, message, savedIn };
    return { ...result, history: null, peakRssBytes: ensemble.peakRssBytes, failure };
  }
}

class Round {
  readonly results: FaultResult[] = [];
  phase = 'startup';
  private readonly cluster: Cluster;
  private readonly plan: RoundPlan;
  private readonly progress: RoundProgress;
  private readonly random: SeededRandom;
  private readonly logs: LogCollector;

  constructor(cluster: Cluster, plan: RoundPlan, progress: RoundProgress) {
    this.cluster = cluster;
    this.plan = plan;
    this.progress = progress;
    this.random = new SeededRandom(plan.seed);
    this.logs = new LogCollector(cluster.ensemble.servers);
  }

  async run(): Promise<HistoryCounts> {
    const { cluster, random } = this;
    await cluster.ensemble.startMissing();
    await waitForRecovery(cluster);
    using workload = new Workload(cluster.clients, random);
    for (const name of shuffled(this.plan.faults, random)) {
      this.enter(name);
      this.progress.faultStarted(name);
      const result = await withDeadline('every-request-completes', FAULT_LIMIT_MS, this.inject(name, workload));
      this.throwViolation(workload);
      this.results.push(result);
      this.progress.faultSurvived(result);
    }
    this.enter('the final checks');
    await workload.finish();
    this.throwViolation(workload);
    return this.checkFinalState();
  }

  private async inject(name: FaultName, workload: Workload): Promise<FaultResult> {
    const { cluster } = this;
    const random = this.random.fork(name);
    // Clients reconnect after the previous fault, so that this one finds requests in flight.
    await sleep(random.betweenMs([TICK_MS / 2, TICK_MS]));
    const { leader } = await waitForRecovery(cluster);
    const followers = SERVER_IDS.filter((id) => id !== leader);
    const follower = followers[random.integer(followers.length)] as number;
    cluster.clients.note(`the leader is server ${leader}, the chosen follower is server ${follower}`);
    const startMs = performance.now();
    let healing: Promise<Pick<FaultResult, 'heldMs' | 'recoveryMs'>> | undefined;
    let inconclusive: string | null = null;
    await FAULTS[name].inject({
      ...cluster,
      workload,
      random,
      leader,
      follower,
      heal: async () => {
        healing ??= this.heal(startMs);
        await healing;
      },
      inconclusive: (reason) => {
        inconclusive = reason;
      },
    });
    return { name, ...(await (healing ?? this.heal(startMs))), inconclusive };
  }

  private async heal(startMs: number): Promise<Pick<FaultResult, 'heldMs' | 'recoveryMs'>> {
    const healedMs = performance.now();
    this.cluster.clients.note('healing');
    await this.cluster.ensemble.heal();
    const { committed } = await waitForRecovery(this.cluster);
    const recoveryMs = performance.now() - healedMs;
    await this.logs.collectWhileRunning(committed);
    return { heldMs: healedMs - startMs, recoveryMs };
  }

  private async checkFinalState(): Promise<HistoryCounts> {
    const { ensemble, clients } = this.cluster;
    clients.closeAll();
    await this.waitForEphemeralsToVanish();
    await readConvergedTree(ensemble.servers).catch((error: Error) => {
      throw new Violation('trees-converge', error.message);
    });
    // The history ends before the last probe, so the logs are read beyond every reply in it.
    const entries = [...clients.transcript.entries];
    const { committed } = await waitForRecovery(this.cluster);
    if (ensemble.violation) throw ensemble.violation;
    await ensemble.kill(...SERVER_IDS);
    await this.logs.collectAfterStop(committed);
    const violation = checkHistory(entries, this.logs.records);
    if (violation) throw new Violation(violation.invariant, violation.details);
    return countHistory(entries, this.logs.records);
  }

  /** Once abandoned sessions have expired, the tree no longer changes and the replicas can be compared. */
  private waitForEphemeralsToVanish(): Promise<void> {
    const { ensemble } = this.cluster;
    return waitUntilResolved('no-ephemeral-outlives-its-session', 2 * RECOVERY_LIMIT_MS, async () => {
      const counts = await Promise.all(SERVER_IDS.map((id) => ensemble.metric(id, 'zk_ephemerals_count')));
      if (counts.every((count) => count === '0')) return null;
      return `all clients have closed, but the servers report zk_ephemerals_count ${counts.join(', ')}`;
    });
  }

  private enter(phase: string): void {
    this.phase = phase;
    this.cluster.clients.note(`starting ${phase} at ${new Date().toISOString()}`);
  }

  private throwViolation(workload: Workload): void {
    const violation = this.cluster.ensemble.violation ?? workload.violation;
    if (violation) throw violation;
  }
}
