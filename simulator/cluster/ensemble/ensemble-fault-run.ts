/**
 * Runs an ensemble plan: clients work continuously while the faults are injected, then all faults are healed and the
 * ensemble must recover. A failing plan can be shrunk to a minimal one.
 *
 * Invariants, in addition to those of `ZabChecker`, `StateChecker`, `BackupJob` and `checkSessions`:
 *
 * - `ensemble-recovers`: soon after the faults are healed, all running servers are serving, have caught up, and answer
 *   clients, even if a minority stays down.
 * - `changes-cause-no-outage`: without faults, a voter of the latest configuration leads within three seconds.
 * - `clients-cause-no-outage`: in a plain ensemble where only clients have failed, no server stops serving.
 * - `replicas-converge`: servers that have applied the same zxid have the same tree.
 * - `no-ephemeral-outlives-its-session`, on any server.
 * - `only-disk-errors-stop-a-server`, and `roles-throw-no-exceptions`.
 * - Those of `checkCalmPeriod`, with which the run ends.
 */

import { DiskError } from '#00-introduction/world.js';
import { hex } from '#06-network-protocol/ids.js';
import { createServerRoles, type QuorumPeer } from '#08-cluster-startup/quorum-peer.js';
import type { Roles } from '#08-cluster-startup/role.js';
import type { ServerId } from '#14-leader-election/servers/server-id.js';
import { Leader } from '#17-leader/leader.js';
import type { LeaderBroadcast } from '#17-leader/leader-broadcast.js';
import { thresholdScale } from '#runtime/threshold.js';
import { checkSessions } from '#simulator/checkers/session-checker.js';
import { type Violation, ZabChecker } from '#simulator/checkers/zab-checker.js';
import { instrumentMember, instrumentStandalone, type ZabEvent } from '#simulator/checkers/zab-event.js';
import { BackupJob } from '#simulator/cluster/ensemble/backup-job.js';
import { checkCalmPeriod } from '#simulator/cluster/ensemble/calm-period.js';
import { ClientWorkload } from '#simulator/cluster/ensemble/client-workload.js';
import { MAX_STALL_MS } from '#simulator/cluster/ensemble/ensemble-fault.js';
import { EnsembleFaultInjector } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { type EnsemblePlan, type Feature, shrinkCandidates } from '#simulator/cluster/ensemble/ensemble-plan.js';
import {
  clientProfileOf,
  ensembleOptionsOf,
  leaveZxids,
  setUpMachines,
  thresholdFactorOf,
  throttleLearners,
} from '#simulator/cluster/ensemble/ensemble-setup.js';
import {
  occurrenceAtClient,
  occurrenceInZab,
  occurrenceOfIo,
  occurrenceOnDisk,
} from '#simulator/cluster/ensemble/protocol-events.js';
import { ReconfigNemesis } from '#simulator/cluster/ensemble/reconfig-nemesis.js';
import {
  CLIENT_PORT,
  SimulatedEnsemble,
  type SimulatedMember,
} from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { StateChecker } from '#simulator/cluster/ensemble/state-checker.js';
import { Transcript } from '#simulator/cluster/server/transcript.js';
import { shrinkPlan } from '#simulator/world/shrink-plan.js';

export type RolesFactory = (peer: Pick<QuorumPeer, 'member'>) => Roles;

/** A healthy ensemble recovers within this time. */
const RECOVERY_LIMIT_MS = 120_000;
/** After the last stall or reset, the timeouts that it caused have expired within this time. */
const SETTLING_MS = 3000;
/** Less than `initLimit`, for which a leader without a quorum would wait. */
const MAX_OUTAGE_MS = 4000;
const MAX_ZXIDS_BEFORE_ROLLOVER = 100;

/** @param createRoles replaces the servers' roles, for testing that the checkers catch defects */
export async function runEnsemblePlan(
  plan: EnsemblePlan,
  createRoles: RolesFactory = createServerRoles,
): Promise<EnsembleFaultRun> {
  const run = new EnsembleFaultRun(plan, createRoles);
  await run.run().catch((error: Error) => {
    // Such as a malformed reply, an exception that nothing catches, or an endless exchange of messages.
    run.violation = { invariant: 'the-run-completes', details: `${error.name}: ${error.message}` };
  });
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
  readonly stateChecker: StateChecker | null;
  readonly backupJob: BackupJob | null;
  private readonly clients: readonly ClientWorkload[];
  private servingCount = 0;
  private lastLedMs = Number.POSITIVE_INFINITY;

  /** @param checksState false for a lab, whose file may keep other state, and whose report shows the harm to a client */
  constructor(plan: EnsemblePlan, createRoles: RolesFactory, checksState = true) {
    this.plan = plan;
    const roles = instrumentRoles(this.withLeaderHook(createRoles), (event) => this.record(event));
    const zoo = new SimulatedEnsemble({ ...ensembleOptionsOf(plan), roles });
    this.zoo = zoo;
    setUpMachines(zoo, plan);
    if (this.has('standalone'))
      zoo.member(1).startListeners.push((database) => instrumentStandalone(database, (event) => this.record(event)));
    this.nemesis = plan.reconfig ? new ReconfigNemesis(zoo, plan.features) : null;
    this.stateChecker = checksState ? new StateChecker(zoo, this.checker, this.has('restores')) : null;
    const takesBackups = this.has('backups') || this.has('restores');
    this.backupJob =
      takesBackups && this.stateChecker ? new BackupJob(zoo, this.has('restores'), this.stateChecker.fail) : null;
    this.transcript = new Transcript(zoo.simulation, CLIENT_PORT, (entry) => {
      this.stateChecker?.replies.onPacket(entry, this.has('standalone'));
      this.faults.onOccurrence(occurrenceAtClient(entry));
    });
    const names = Array.from({ length: plan.clients }, (_, index) => `client${index + 1}`);
    this.clients = names.map((name, index) => new ClientWorkload(zoo, name, clientProfileOf(plan, index)));
    // Only the election keeps an empty server from discarding writes. In a lab, a wipe always waits for convergence.
    const trustsElection = checksState && plan.faults.every(({ kind }) => kind !== 'wrong leader');
    const mayWipe = (member: SimulatedMember): boolean =>
      (trustsElection || this.isConverged) && (this.stateChecker?.isExpendable(member) ?? true);
    this.faults = new EnsembleFaultInjector(zoo, plan.disks, names, mayWipe);
    this.faults.restartClient = (name) => this.clients[names.indexOf(name)]?.restart();
    this.faults.onWipe = (member) => this.stateChecker?.onWipe(member);
    zoo.simulation.onEvent((event) => this.faults.onOccurrence(occurrenceOnDisk(event)));
    if (plan.isShort) zoo.simulation.onEvent((event) => this.faults.onOccurrence(occurrenceOfIo(event)));
  }

  async run(): Promise<void> {
    thresholdScale.factor = thresholdFactorOf(this.plan);
    try {
      await this.runAndCheck();
    } finally {
      thresholdScale.factor = 1;
    }
  }

  private async runAndCheck(): Promise<void> {
    const { zoo, plan, faults, checker, stateChecker, nemesis } = this;
    const clients = [...this.clients, ...(nemesis && !plan.reconfigs ? [nemesis] : [])];
    const { simulation } = zoo;
    const findViolation = (): Violation | null => {
      stateChecker?.check();
      if (stateChecker) this.checkOutage(stateChecker);
      return checker.violation ?? stateChecker?.violation ?? this.unexpectedStop;
    };
    const hasViolation = (): boolean => findViolation() !== null;
    zoo.startAll().catch(() => {});
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.inject(fault));
    if (plan.reconfigs) nemesis?.runScript(plan.reconfigs, plan.participants).catch(() => {});
    this.backupJob?.runUntil(plan.durationMs);
    let activeClients = clients.length;
    const work = Promise.all(clients.map((client) => client.run().then(() => activeClients--)));
    work.catch(() => {});
    await simulation.run({ until: hasViolation, untilMs: plan.durationMs });
    const isDone = (): boolean => hasViolation() || (activeClients === 0 && this.isConverged);
    // Stop at a violation, so that the transcript ends with its cause.
    if (!hasViolation()) {
      faults.healAll();
      // Small thresholds cut a large reply into so many segments that a reset would hit every attempt.
      if (this.has('large values') && thresholdFactorOf(plan) < 1) simulation.network.conditions.resetProbability = 0;
      for (const client of this.clients) client.stop();
      // The original membership may have no quorum without the lost servers, or be out of reach with a feature.
      nemesis?.stop(faults.lostServers.size === 0 && plan.features.length === 0);
      await simulation.run({ until: isDone, untilMs: simulation.nowMs + RECOVERY_LIMIT_MS });
    }
    this.violation = findViolation() ?? this.checkFinalState(isDone());
    // Too few zxids and a tight throttle are faults that do not end.
    const staysCalm = !this.has('zxid rollover') && !this.has('throttled requests');
    if (stateChecker && this.violation === null && staysCalm && !plan.isShort) {
      Object.assign(simulation.network.conditions, { resetProbability: 0, refuseProbability: 0, slowProbability: 0 });
      faults.speedUpDisks();
      const lastFaultMs = Math.max(plan.durationMs + MAX_STALL_MS, simulation.nowMs);
      await simulation.run({ until: hasViolation, untilMs: lastFaultMs + SETTLING_MS });
      await simulation.run({ until: isDone, untilMs: simulation.nowMs + RECOVERY_LIMIT_MS });
      this.violation =
        findViolation() ?? this.checkFinalState(isDone()) ?? (await checkCalmPeriod(zoo)) ?? findViolation();
    }
    this.violation ??= this.roleFailure;
    // A restore takes back what the clients have been promised.
    if (!this.has('restores')) this.violation ??= checkSessions(this.transcript.entries, checker.history);
  }

  private checkOutage({ configurations, fail }: StateChecker): void {
    const { zoo, plan, faults } = this;
    if (faults.hasStruck || plan.network === 'faulty' || this.has('zxid rollover') || this.has('restores')) return;
    const servingCount = zoo.members.filter(({ server }) => server).length;
    if (servingCount < this.servingCount && !plan.reconfig && plan.features.length === 0)
      fail('clients-cause-no-outage', `only ${servingCount} servers are still serving`);
    this.servingCount = servingCount;
    if (!plan.reconfig) return;
    const { nowMs } = zoo.simulation;
    if (zoo.leaders.some(({ id, server }) => server && configurations.at(-1)?.weightOf(id))) this.lastLedMs = nowMs;
    else if (nowMs - this.lastLedMs > MAX_OUTAGE_MS)
      fail('changes-cause-no-outage', `no server has led since ${Math.round(this.lastLedMs)} ms`);
  }

  private has(feature: Feature): boolean {
    return this.plan.features.includes(feature);
  }

  private record(event: ZabEvent): void {
    this.events.push(Object.assign(event, { atMs: this.zoo.simulation.nowMs }));
    this.checker.onEvent(event);
    this.faults.onOccurrence(occurrenceInZab(event, this.zoo.member(event.server).peer, this.checker.history));
  }

  /** Passes each leader that starts to broadcast to the state checker, and may bring it close to its limits. */
  private withLeaderHook(createRoles: RolesFactory): RolesFactory {
    const onBroadcastStart = (id: ServerId, broadcast: LeaderBroadcast): void => {
      const { server } = broadcast;
      const { random } = this.zoo.simulation;
      this.stateChecker?.onBroadcastStart(id, broadcast);
      if (this.has('throttled learners')) throttleLearners(broadcast);
      if (this.has('zxid rollover') && this.zoo.simulation.nowMs < this.plan.durationMs)
        leaveZxids(server, random.integer(MAX_ZXIDS_BEFORE_ROLLOVER));
    };
    return (peer) => {
      const roles = createRoles(peer);
      const leading: Roles['leading'] = (vote) => {
        const role = roles.leading(vote);
        if (!(role instanceof Leader)) return role;
        this.stateChecker?.leaders.watchDiscovery(role);
        void role.broadcastStarted.promise.then((broadcast) => onBroadcastStart(vote.leader, broadcast));
        return role;
      };
      return { ...roles, leading };
    };
  }

  /** Whether all servers but the lost ones are serving and have applied every committed transaction. */
  private get isConverged(): boolean {
    const members = this.zoo.members.filter((member) => !this.faults.lostServers.has(member));
    const { lastZxid } = this.checker.history;
    if (this.has('standalone')) return this.zoo.member(1).database?.lastAppendedZxid === lastZxid;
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

  /** A server logs an unexpected exception in a role and starts an election, which would hide the bug. */
  private get roleFailure(): Violation | null {
    for (const { id, events } of this.zoo.members) {
      const failure = events.find((event) => event.kind === 'role-failure' && !(event.error instanceof DiskError));
      if (failure && 'error' in failure)
        return { invariant: 'roles-throw-no-exceptions', details: `server ${id}: ${failure.error}` };
    }
    return null;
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
    const trees = this.zoo.members.flatMap(({ id, database }) =>
      database ? [{ id, tree: database.tree, database }] : [],
    );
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
