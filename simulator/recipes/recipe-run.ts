/**
 * Runs a recipe's plan: processes use the recipe while the faults are injected, then all faults are healed, and the
 * recipe's model checks the history and the final state.
 *
 * - `waiters-make-progress`: once the faults are over, a call without limits ends unless its model lets it wait.
 * - `calls-complete`: every call ends within its limits, once the faults are over.
 */
import type { RequestHeader } from '#05-jute/records/proto.js';
import { OpCode } from '#06-network-protocol/opcodes.js';
import type { ZooKeeper } from '#10-client-cnxn/zookeeper.js';
import type { Violation } from '#simulator/checkers/zab-checker.js';
import { MAX_FAULT_MS } from '#simulator/cluster/ensemble/ensemble-fault.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { formatPlan, shrinkCandidates } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { ensembleOptionsOf } from '#simulator/cluster/ensemble/ensemble-setup.js';
import { occurrenceAtClient } from '#simulator/cluster/ensemble/protocol-events.js';
import { CLIENT_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { type PacketEntry, Transcript } from '#simulator/cluster/server/transcript.js';
import { RECIPE_MODELS } from '#simulator/recipes/models/recipe-models.js';
import type { RecipePlan } from '#simulator/recipes/recipe-plan.js';
import {
  BrokenPromise,
  type Call,
  describeCall,
  ensure,
  History,
  type RecipeModel,
  RecipeProcess,
} from '#simulator/recipes/recipe-process.js';
import { ignoreSessionLoss } from '#simulator/workloads/lock-workload.js';
import { DEFAULT_NETWORK } from '#simulator/world/network/network-conditions.js';
import { shrinkPlan } from '#simulator/world/shrink-plan.js';

/** A server expires a session up to a tick late, so it often keeps one of a single tick that its client has given up. */
const SERVER = { tickTimeMs: 1000, minSessionTimeoutMs: 1000, containerCheckIntervalMs: 200 };
/** With the usual single request, no recipe could pipeline a sync and a read. */
const THROTTLE = { requestThrottleMaxRequests: 3, throttledOpWaitTimeMs: 2 };
const WRITES: readonly number[] = [OpCode.create, OpCode.create2, OpCode.delete, OpCode.setData, OpCode.multi];
const RETRY_DELAY_MS = 50;
const RECOVERY_LIMIT_MS = 120_000;
/** The last stall has ended by then, and the sessions that were given up have expired. */
const QUIET_MS = MAX_FAULT_MS + 8000;

export async function runRecipePlan(plan: RecipePlan): Promise<RecipeRun> {
  const run = new RecipeRun(plan);
  await run.run().catch(run.fail);
  return run;
}

/** Shrinks the plan of a failed run for as long as it violates the same invariant. */
export const shrinkRecipePlan = (failed: RecipeRun): Promise<RecipeRun> =>
  shrinkPlan(failed, shrinkCandidates, async (smaller) => {
    const run = await runRecipePlan({ ...failed.plan, ...smaller });
    return run.violation?.invariant === failed.violation?.invariant ? run : null;
  });

export function formatRecipePlan(plan: RecipePlan): string {
  const renewal = plan.renewSession ? 'with' : 'without';
  const faults = formatPlan(plan).replaceAll(
    'sends a request',
    plan.strikesWaiters ? 'sends a write or an addWatch' : 'sends a write',
  );
  return `${plan.recipe}, in sessions of ${plan.sessionTimeoutMs} ms ${renewal} renewal, ${faults}`;
}

/** A search that never reaches these cases proves nothing. */
const MARKS: Readonly<Record<string, (run: RecipeRun) => number>> = {
  'a call succeeded': ({ history }) => history.calls.filter(({ outcome }) => outcome === 'ok').length,
  'a call failed without effect': ({ history }) => history.calls.filter(({ outcome }) => outcome === 'notDone').length,
  'a call had an unknown outcome': ({ history }) => history.calls.filter(({ outcome }) => outcome === 'unknown').length,
  'a call waited until the end': ({ history }) =>
    history.calls.filter(({ controller }) => controller.signal.aborted).length,
  'a client renewed its session': ({ renewalCount }) => renewalCount,
  'a request was throttled': ({ transcript }) =>
    transcript.entries.filter(({ text }) => text.includes('ThrottledOp')).length,
};
export const RECIPE_MARKS = Object.keys(MARKS);

export const countRecipeMarks = (run: RecipeRun): ReadonlyMap<string, number> =>
  new Map(Object.entries(MARKS).map(([mark, count]) => [mark, count(run)]));

export class RecipeRun {
  readonly plan: RecipePlan;
  readonly zoo: SimulatedEnsemble;
  readonly history = new History();
  /** All traffic between clients and servers. */
  readonly transcript: Transcript;
  /** The first violation; null if every invariant held. */
  violation: Violation | null = null;
  renewalCount = 0;
  private readonly model: RecipeModel;
  private readonly faults: EnsembleFaultInjector;
  /** The machines whose process has not finished yet. */
  private readonly working: Set<string>;
  private isStopped = false;

  constructor(plan: RecipePlan) {
    this.plan = plan;
    const options = ensembleOptionsOf(plan);
    const throttle = plan.features.includes('throttled requests') && THROTTLE;
    const zoo = new SimulatedEnsemble({ ...options, server: { ...options.server, ...SERVER, ...throttle } });
    this.zoo = zoo;
    this.model = RECIPE_MODELS[plan.recipe](this.history, zoo.simulation.random.fork('model'));
    this.working = new Set(Array.from({ length: plan.clients }, (_, index) => `client${index + 1}`));
    this.faults = new EnsembleFaultInjector(zoo, plan.disks, [...this.working], () => false);
    this.faults.restartClient = (name) => this.restartProcess(name);
    this.transcript = new Transcript(zoo.simulation, CLIENT_PORT, (entry) => {
      if (isTrigger(entry, plan)) this.faults.onOccurrence(occurrenceAtClient(entry));
    });
  }

  readonly fail = (error: Error): void => {
    const invariant = error instanceof BrokenPromise ? error.invariant : 'the-run-completes';
    this.violation ??= { invariant, details: error.message };
  };

  async run(): Promise<void> {
    const { zoo, plan, faults, model, working } = this;
    const { simulation } = zoo;
    const hasFailed = (): boolean => this.violation !== null;
    const { conditions } = simulation.network;
    const planned = { ...conditions };
    Object.assign(conditions, DEFAULT_NETWORK);
    await zoo.settle(zoo.startAll());
    if (model.setUp) await zoo.settle(zoo.connect('setup').then(model.setUp));
    Object.assign(conditions, planned);
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    for (const name of working) this.runProcesses(name).catch(this.fail);
    await simulation.run({ until: hasFailed, untilMs: simulation.nowMs + plan.durationMs });
    this.isStopped = true;
    faults.healAll();
    Object.assign(conditions, DEFAULT_NETWORK);
    await simulation.run({ until: hasFailed, untilMs: simulation.nowMs + QUIET_MS });
    if (hasFailed()) return;
    const auditor = await zoo.settle(zoo.connect('auditor'));
    if (working.size > 0) {
      await this.checkProgress(auditor);
      for (const { controller } of this.history.pending) controller.abort();
      const isIdle = (): boolean => hasFailed() || working.size === 0;
      await simulation.run({ until: isIdle, untilMs: simulation.nowMs + RECOVERY_LIMIT_MS });
      await simulation.run({ until: hasFailed, untilMs: simulation.nowMs + QUIET_MS });
    }
    if (hasFailed()) return;
    ensure('calls-complete', working.size === 0, `a call of ${[...working].join(' and ')} never ends`);
    await zoo.settle(model.check(auditor));
  }

  private async checkProgress(auditor: ZooKeeper): Promise<void> {
    const { zoo, model, history } = this;
    const endMs = zoo.simulation.nowMs + RECOVERY_LIMIT_MS;
    for (;;) {
      const stuck: Call[] = [];
      for (const call of history.pending) {
        if (!(model.mayWait && (await zoo.settle(model.mayWait(call, auditor))))) stuck.push(call);
      }
      if (stuck.length === 0) return;
      const details = `nothing ends the wait of ${stuck.map(describeCall).join(' and ')}`;
      ensure('waiters-make-progress', zoo.simulation.nowMs < endMs, details);
      await zoo.simulation.runFor(QUIET_MS);
    }
  }

  private restartProcess(name: string): void {
    const machine = this.zoo.simulation.machine(name);
    machine.kill();
    machine.restart();
    this.runProcesses(name).catch(this.fail);
  }

  /** If the machine is killed, the calls of its process never settle, and neither does this one. */
  private async runProcesses(name: string): Promise<void> {
    const { zoo, history } = this;
    const { sessionTimeoutMs, renewSession } = this.plan;
    const random = zoo.simulation.random.fork(`${name} at ${zoo.simulation.nowMs}`);
    while (!this.isStopped) {
      const options = { sessionTimeoutMs, renewSession, retryDelayMs: RETRY_DELAY_MS };
      const client = await zoo.connect(name, options).catch(ignoreSessionLoss);
      if (!client) continue;
      const process = new RecipeProcess(zoo.simulation.machine(name), client, random, history);
      history.record(process, 'starts');
      client.on('renewed', () => {
        history.record(process, 'opens a new session');
        this.renewalCount++;
      });
      const step = this.model.start(process);
      while (!this.isStopped && process.isAlive) {
        await step();
        await process.pause();
      }
    }
    this.working.delete(name);
  }
}

/** Most requests are reads and pings, whose loss or delay does little harm, so they trigger no fault. */
function isTrigger({ packet }: PacketEntry, { strikesWaiters }: RecipePlan): boolean {
  if (packet.kind !== 'request') return false;
  const { type } = packet.details.header as RequestHeader;
  return WRITES.includes(type) || (strikesWaiters && type === OpCode.addWatch);
}
