/**
 * Runs a plan: clients work without a break while everything goes wrong that is in it; then all is mended, and the ensemble
 * has to come to itself. A plan that fails is made smaller until nothing more can be left out of it.
 *
 * What is asked of each run, besides the promises of `ZabChecker` and `checkSessions`:
 *
 * - `the-ensemble-comes-to-itself` soon after nothing is wrong any more: all servers serve, know the same, and answer.
 * - `all-servers-hold-the-same` tree when they have come to the same transaction.
 * - `no-ephemeral-outlives-its-session`, on any server.
 * - `only-a-broken-disk-stops-a-server`.
 */

import { DiskError } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { createServerRoles, type QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { Roles } from '#08-cluster-startup/role.js';
import { checkSessions } from '#29-zab/simulation/session-checker.js';
import { type Violation, ZabChecker } from '#29-zab/simulation/zab-checker.js';
import { instrumentMember, type ZabEvent } from '#29-zab/simulation/zab-event.js';
import { ClientWorkload } from '#simulator/cluster/ensemble/client-workload.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { type EnsemblePlan, shrinkCandidates } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { ReconfigNemesis } from '#simulator/cluster/ensemble/reconfig-nemesis.js';
import { CLIENT_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { Transcript } from '#simulator/cluster/server/transcript.js';
import { DEFAULT_NETWORK, FAULTY_NETWORK, IDEAL_NETWORK } from '#simulator/world/network/network-conditions.js';
import { shrinkPlan } from '#simulator/world/shrink-plan.js';

export type RolesFactory = (peer: Pick<QuorumPeer, 'member'>) => Roles;

/** Servers give each other up after a few of these: shorter than most faults, so that faults have consequences. */
const TICK_MS = 500;
const OBSERVER_MASTER_PORT = 2191;
const MANY_FILES = { snapCount: 20, txnLogSizeLimitBytes: 2000 };
/** An ensemble that nothing is wrong with needs no longer than this. */
const RECOVERY_LIMIT_MS = 120_000;

/** @param createRoles servers that are not right, for tests of the tests */
export async function runEnsemblePlan(
  plan: EnsemblePlan,
  createRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  const run = new EnsembleFaultRun(plan, createRoles);
  await run.run();
  return run;
}

/** Another seed for all that is left to chance: a plan that is a little smaller gives a run that is quite another one. */
const SEED_STRIDE = 1_000_003;
const SEEDS_PER_SHRINK = 3;

/** Makes the plan of a run that has broken a promise smaller, as long as the same promise is broken. */
export function shrinkEnsemblePlan(
  failed: EnsembleFaultRun,
  createRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  return shrinkPlan(failed, shrinkCandidates, async (plan) => {
    for (let i = 0; i < SEEDS_PER_SHRINK; i++) {
      const run = await runEnsemblePlan({ ...plan, seed: plan.seed + i * SEED_STRIDE }, createRoles);
      if (run.violation?.invariant === failed.violation?.invariant) return run;
    }
    return null;
  });
}

export class EnsembleFaultRun {
  readonly plan: EnsemblePlan;
  readonly zoo: SimulatedEnsemble;
  readonly checker = new ZabChecker();
  /** All that clients and servers have said. */
  readonly transcript: Transcript;
  readonly faults: EnsembleFaultInjector;
  /** What the servers did. */
  readonly events: (ZabEvent & { readonly atMs: number })[] = [];
  /** The first promise that was not kept; null when all were. */
  violation: Violation | null = null;
  readonly nemesis: ReconfigNemesis | null;
  private readonly clients: readonly ClientWorkload[];

  constructor(plan: EnsemblePlan, createRoles: RolesFactory) {
    this.plan = plan;
    const { seed, participants, observers, clients } = plan;
    const network = { calm: IDEAL_NETWORK, ordinary: DEFAULT_NETWORK, rough: FAULTY_NETWORK }[plan.network];
    const server = { tickTimeMs: TICK_MS, skipAcl: plan.reconfig, ...(plan.files === 'many' && MANY_FILES) };
    const roles = instrumentRoles(createRoles, (event) => this.record(event));
    this.zoo = new SimulatedEnsemble({
      seed,
      participants,
      observers,
      network,
      roles,
      server,
      peer: {
        reconfigEnabled: plan.reconfig,
        ...(plan.observerSource === 'followers' && { observerMasterPort: OBSERVER_MASTER_PORT }),
      },
    });
    this.nemesis = plan.reconfig ? new ReconfigNemesis(this.zoo) : null;
    this.transcript = new Transcript(this.zoo.simulation, CLIENT_PORT);
    this.clients = Array.from({ length: clients }, (_, i) => new ClientWorkload(this.zoo, `client${i + 1}`, i !== 1));
    const names = this.clients.map(({ name }) => name);
    this.faults = new EnsembleFaultInjector(this.zoo, plan.disks, names, () => this.isConverged);
  }

  async run(): Promise<void> {
    const { zoo, plan, faults, checker } = this;
    const clients = [...this.clients, ...(this.nemesis ? [this.nemesis] : [])];
    const { simulation } = zoo;
    const hasViolation = (): boolean => checker.violation !== null || this.unexpectedStop !== null;
    zoo.startAll().catch(() => {});
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    let activeClients = clients.length;
    const work = Promise.all(clients.map((client) => client.run().then(() => activeClients--)));
    work.catch(() => {});
    await simulation.run({ until: hasViolation, untilMs: plan.durationMs });
    const isDone = (): boolean => hasViolation() || (activeClients === 0 && this.isConverged);
    // What is broken by now is seen best if nothing comes after it.
    if (!hasViolation()) {
      faults.healAll();
      for (const client of clients) client.stop();
      await simulation.run({ until: isDone, untilMs: simulation.nowMs + RECOVERY_LIMIT_MS });
    }
    this.violation = checker.violation ?? this.unexpectedStop ?? this.checkFinalState(isDone());
    this.violation ??= checkSessions(this.transcript.entries, checker.history);
  }

  private record(event: ZabEvent): void {
    this.events.push(Object.assign(event, { atMs: this.zoo.simulation.nowMs }));
    this.checker.onEvent(event);
  }

  /** All servers serve, and know all that was committed. */
  private get isConverged(): boolean {
    const { members } = this.zoo;
    const { lastZxid } = this.checker.history;
    // An observer that learns from a follower may take another server for the leader, and misses nothing.
    const others = members.filter(({ state }) => state !== 'observing');
    return (
      this.zoo.isAgreed(others) &&
      members.every(({ peer }) => peer?.report.isServing && peer.database.tree.lastProcessedZxid === lastZxid)
    );
  }

  /** A server that has stopped itself without need. */
  private get unexpectedStop(): Violation | null {
    const member = this.zoo.members.find(({ failure }) => failure !== null && !(failure instanceof DiskError));
    if (!member) return null;
    return {
      invariant: 'only-a-broken-disk-stops-a-server',
      details: `server ${member.id}: ${member.failure?.message}`,
    };
  }

  private checkFinalState(isDone: boolean): Violation | null {
    const servers = this.zoo.members.flatMap(({ id, peer }) => (peer ? [{ id, peer }] : []));
    if (!isDone) {
      const states = servers.map(
        ({ id, peer }) => `server ${id} ${peer.state} with 0x${hex(peer.database.lastLoggedZxid)}`,
      );
      return { invariant: 'the-ensemble-comes-to-itself', details: states.join(', ') };
    }
    const trees = servers.map(({ id, peer }) => ({ id, tree: peer.database.tree, database: peer.database }));
    const contents = trees.map(
      ({ id, tree }) => `server ${id} has ${tree.nodeCount} nodes, digest ${tree.digest?.value}`,
    );
    if (new Set(contents.map((text) => text.replace(/^server \d+/, ''))).size > 1) {
      return { invariant: 'all-servers-hold-the-same', details: contents.join(', ') };
    }
    for (const { id, tree, database } of trees) {
      const orphan = [...tree.ephemeralOwners()].find((session) => !database.sessionTimeoutsMs.has(session));
      if (orphan === undefined) continue;
      const details = `server ${id} has ${[...tree.ephemerals(orphan)]} of session 0x${hex(orphan)}, which has ended`;
      return { invariant: 'no-ephemeral-outlives-its-session', details };
    }
    return null;
  }
}

/** The same roles, which tell what they do. */
export function instrumentRoles(createRoles: RolesFactory, onEvent: (event: ZabEvent) => void): RolesFactory {
  return (peer) => {
    const rolesFor = (isLeader: boolean): Roles =>
      createRoles({
        get member() {
          return instrumentMember(peer.member, isLeader, onEvent);
        },
      });
    const { following, observing } = rolesFor(false);
    return { leading: rolesFor(true).leading, following, observing };
  };
}
