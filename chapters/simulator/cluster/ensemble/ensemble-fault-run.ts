/**
 * Runs an ensemble plan: clients work continuously while the faults are injected, then all faults are healed and the
 * ensemble must recover. A failing plan can be shrunk to a minimal one.
 *
 * Invariants, in addition to those of `ZabChecker` and `checkSessions`:
 *
 * - `ensemble-recovers`: soon after the faults are healed, all servers are serving, have caught up, and answer clients.
 * - `replicas-converge`: servers that have applied the same zxid have the same tree.
 * - `no-ephemeral-outlives-its-session`, on any server.
 * - `only-disk-errors-stop-a-server`.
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

/** Short, so that most faults outlast the servers' timeouts of a few ticks and have an effect. */
const TICK_MS = 500;
const OBSERVER_MASTER_PORT = 2191;
const MANY_FILES = { snapCount: 20, txnLogSizeLimitBytes: 2000 };
/** A healthy ensemble recovers within this time. */
const RECOVERY_LIMIT_MS = 120_000;

/** @param createRoles replaces the servers' roles, for testing that the checkers catch defects */
export async function runEnsemblePlan(
  plan: EnsemblePlan,
  createRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  const run = new EnsembleFaultRun(plan, createRoles);
  await run.run();
  return run;
}

/** Even a slightly smaller plan gives a very different run, so each candidate is tried with several seeds. */
const SEED_STRIDE = 1_000_003;
const SEEDS_PER_SHRINK = 3;

/** Shrinks the plan of a failed run for as long as it violates the same invariant. */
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
  /** All traffic between clients and servers. */
  readonly transcript: Transcript;
  readonly faults: EnsembleFaultInjector;
  /** The servers' Zab events. */
  readonly events: (ZabEvent & { readonly atMs: number })[] = [];
  /** The first violation; null if every invariant held. */
  violation: Violation | null = null;
  readonly nemesis: ReconfigNemesis | null;
  private readonly clients: readonly ClientWorkload[];

  constructor(plan: EnsemblePlan, createRoles: RolesFactory) {
    this.plan = plan;
    const { seed, participants, observers, clients } = plan;
    const network = { ideal: IDEAL_NETWORK, normal: DEFAULT_NETWORK, faulty: FAULTY_NETWORK }[plan.network];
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
    // Stop at a violation, so that the transcript ends with its cause.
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

  /** Whether all servers are serving and have applied every committed transaction. */
  private get isConverged(): boolean {
    const { members } = this.zoo;
    const { lastZxid } = this.checker.history;
    // An observer that syncs from a follower may name an outdated leader and still be up to date.
    const others = members.filter(({ state }) => state !== 'observing');
    return (
      this.zoo.isAgreed(others) &&
      members.every(({ peer }) => peer?.report.isServing && peer.database.tree.lastProcessedZxid === lastZxid)
    );
  }

  /** Reports a server that stopped for any reason other than a disk error. */
  private get unexpectedStop(): Violation | null {
    const member = this.zoo.members.find(({ failure }) => failure !== null && !(failure instanceof DiskError));
    if (!member) return null;
    return {
      invariant: 'only-disk-errors-stop-a-server',
      details: `server ${member.id}: ${member.failure?.message}`,
    };
  }

  private checkFinalState(isDone: boolean): Violation | null {
    const servers = this.zoo.members.flatMap(({ id, peer }) => (peer ? [{ id, peer }] : []));
    if (!isDone) {
      const states = servers.map(
        ({ id, peer }) =>
          `server ${id} is ${peer.state} at zxid 0x${hex(peer.database.lastAppendedZxid)}${peer.report.isServing ? '' : ' and not serving'}`,
      );
      return { invariant: 'ensemble-recovers', details: states.join(', ') };
    }
    const trees = servers.map(({ id, peer }) => ({ id, tree: peer.database.tree, database: peer.database }));
    const contents = trees.map(
      ({ id, tree }) => `server ${id} has ${tree.nodeCount} nodes, digest ${tree.digest?.value}`,
    );
    if (new Set(contents.map((text) => text.replace(/^server \d+/, ''))).size > 1) {
      return { invariant: 'replicas-converge', details: contents.join(', ') };
    }
    for (const { id, tree, database } of trees) {
      const orphan = [...tree.ephemeralOwners()].find((session) => !database.sessionTimeoutsMs.has(session));
      if (orphan === undefined) continue;
      const details = `server ${id} still has ${[...tree.ephemerals(orphan)]}, owned by the closed session 0x${hex(orphan)}`;
      return { invariant: 'no-ephemeral-outlives-its-session', details };
    }
    return null;
  }
}

/** Wraps the roles so that they report their Zab events. */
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
