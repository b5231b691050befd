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
import { type QuorumPeer, rolesOfServer } from '#08-cluster-startup/quorum-peer.js';
import type { Roles } from '#08-cluster-startup/role.js';
import { checkSessions } from '#29-zab/simulation/session-checker.js';
import { type Breach, ZabChecker } from '#29-zab/simulation/zab-checker.js';
import { witnessed, type ZabEvent } from '#29-zab/simulation/zab-event.js';
import { BusyClient } from '#simulator/cluster/ensemble/client-workload.js';
import { EnsembleFaults } from '#simulator/cluster/ensemble/ensemble-fault-injector.js';
import { type EnsemblePlan, smallerPlans } from '#simulator/cluster/ensemble/ensemble-plan.js';
import { RestlessOperator } from '#simulator/cluster/ensemble/reconfig-nemesis.js';
import { CLIENT_PORT, SimulatedEnsemble } from '#simulator/cluster/ensemble/simulated-ensemble.js';
import { Transcript } from '#simulator/cluster/server/transcript.js';
import { CALM_NETWORK, ORDINARY_NETWORK, ROUGH_NETWORK } from '#simulator/world/network/network-conditions.js';
import { shrinkPlan } from '#simulator/world/shrink-plan.js';

export type MakeRoles = (peer: Pick<QuorumPeer, 'member'>) => Roles;

/** Servers give each other up after a few of these: shorter than most faults, so that faults have consequences. */
const TICK_MS = 500;
const OBSERVER_MASTER_PORT = 2191;
const MANY_FILES = { snapCount: 20, txnLogSizeLimitBytes: 2000 };
/** An ensemble that nothing is wrong with needs no longer than this. */
const RECOVERY_LIMIT_MS = 120_000;

/** @param makeRoles servers that are not right, for tests of the tests */
export async function runEnsemblePlan(
  plan: EnsemblePlan,
  makeRoles: MakeRoles = rolesOfServer,
): Promise<PlannedEnsemble> {
  const run = new PlannedEnsemble(plan, makeRoles);
  await run.run();
  return run;
}

/** Another seed for all that is left to chance: a plan that is a little smaller gives a run that is quite another one. */
const SEEDS_APART = 1_000_003;
const SEEDS_TRIED = 3;

/** Makes the plan of a run that has broken a promise smaller, as long as the same promise is broken. */
export function shrinkEnsemblePlan(
  failed: PlannedEnsemble,
  makeRoles: MakeRoles = rolesOfServer,
): Promise<PlannedEnsemble> {
  return shrinkPlan(failed, smallerPlans, async (plan) => {
    for (let i = 0; i < SEEDS_TRIED; i++) {
      const run = await runEnsemblePlan({ ...plan, seed: plan.seed + i * SEEDS_APART }, makeRoles);
      if (run.breach?.promise === failed.breach?.promise) return run;
    }
    return null;
  });
}

export class PlannedEnsemble {
  readonly plan: EnsemblePlan;
  readonly zoo: SimulatedEnsemble;
  readonly checker = new ZabChecker();
  /** All that clients and servers have said. */
  readonly conversations: Transcript;
  readonly faults: EnsembleFaults;
  /** What the servers did. */
  readonly events: (ZabEvent & { readonly atMs: number })[] = [];
  /** The first promise that was not kept; null when all were. */
  breach: Breach | null = null;
  readonly operator: RestlessOperator | null;
  private readonly clients: readonly BusyClient[];

  constructor(plan: EnsemblePlan, makeRoles: MakeRoles) {
    this.plan = plan;
    const { seed, participants, observers, clients } = plan;
    const network = { calm: CALM_NETWORK, ordinary: ORDINARY_NETWORK, rough: ROUGH_NETWORK }[plan.network];
    const server = { tickTimeMs: TICK_MS, skipAcl: plan.changes, ...(plan.files === 'many' && MANY_FILES) };
    const roles = witnessedRoles(makeRoles, (event) => this.note(event));
    this.zoo = new SimulatedEnsemble({
      seed,
      participants,
      observers,
      network,
      roles,
      server,
      peer: {
        reconfigEnabled: plan.changes,
        ...(plan.observed === 'followers' && { observerMasterPort: OBSERVER_MASTER_PORT }),
      },
    });
    this.operator = plan.changes ? new RestlessOperator(this.zoo) : null;
    this.conversations = new Transcript(this.zoo.simulation, CLIENT_PORT);
    this.clients = Array.from({ length: clients }, (_, i) => new BusyClient(this.zoo, `client${i + 1}`, i !== 1));
    const names = this.clients.map(({ name }) => name);
    this.faults = new EnsembleFaults(this.zoo, plan.disks, names, () => this.isWhole);
  }

  async run(): Promise<void> {
    const { zoo, plan, faults, checker } = this;
    const clients = [...this.clients, ...(this.operator ? [this.operator] : [])];
    const { simulation } = zoo;
    const isBroken = (): boolean => checker.breach !== null || this.wrongStop !== null;
    zoo.startAll().catch(() => {});
    for (const fault of plan.faults) simulation.schedule(fault.atMs, () => faults.strike(fault));
    let atWork = clients.length;
    const work = Promise.all(clients.map((client) => client.run().then(() => atWork--)));
    work.catch(() => {});
    await simulation.run({ until: isBroken, untilMs: plan.lastsMs });
    const isDone = (): boolean => isBroken() || (atWork === 0 && this.isWhole);
    // What is broken by now is seen best if nothing comes after it.
    if (!isBroken()) {
      faults.mendAll();
      for (const client of clients) client.stop();
      await simulation.run({ until: isDone, untilMs: simulation.nowMs + RECOVERY_LIMIT_MS });
    }
    this.breach = checker.breach ?? this.wrongStop ?? this.checkEnd(isDone());
    this.breach ??= checkSessions(this.conversations.entries, checker.history);
  }

  private note(event: ZabEvent): void {
    this.events.push(Object.assign(event, { atMs: this.zoo.simulation.nowMs }));
    this.checker.note(event);
  }

  /** All servers serve, and know all that was committed. */
  private get isWhole(): boolean {
    const { members } = this.zoo;
    const { last } = this.checker.history;
    // An observer that learns from a follower may take another server for the leader, and misses nothing.
    const others = members.filter(({ state }) => state !== 'observing');
    return (
      this.zoo.isAgreed(others) &&
      members.every(({ peer }) => peer?.report.isServing && peer.database.tree.lastProcessedZxid === last)
    );
  }

  /** A server that has stopped itself without need. */
  private get wrongStop(): Breach | null {
    const member = this.zoo.members.find(({ failure }) => failure !== null && !(failure instanceof DiskError));
    if (!member) return null;
    return { promise: 'only-a-broken-disk-stops-a-server', story: `server ${member.id}: ${member.failure?.message}` };
  }

  private checkEnd(isDone: boolean): Breach | null {
    const servers = this.zoo.members.flatMap(({ id, peer }) => (peer ? [{ id, peer }] : []));
    if (!isDone) {
      const states = servers.map(
        ({ id, peer }) => `server ${id} ${peer.state} with 0x${hex(peer.database.lastLoggedZxid)}`,
      );
      return { promise: 'the-ensemble-comes-to-itself', story: states.join(', ') };
    }
    const trees = servers.map(({ id, peer }) => ({ id, tree: peer.database.tree, database: peer.database }));
    const contents = trees.map(
      ({ id, tree }) => `server ${id} has ${tree.nodeCount} nodes, digest ${tree.digest?.value}`,
    );
    if (new Set(contents.map((text) => text.replace(/^server \d+/, ''))).size > 1) {
      return { promise: 'all-servers-hold-the-same', story: contents.join(', ') };
    }
    for (const { id, tree, database } of trees) {
      const orphan = [...tree.ephemeralOwners()].find((session) => !database.sessionTimeoutsMs.has(session));
      if (orphan === undefined) continue;
      const story = `server ${id} has ${[...tree.ephemerals(orphan)]} of session 0x${hex(orphan)}, which has ended`;
      return { promise: 'no-ephemeral-outlives-its-session', story };
    }
    return null;
  }
}

/** The same roles, which tell what they do. */
export function witnessedRoles(makeRoles: MakeRoles, tell: (event: ZabEvent) => void): MakeRoles {
  return (peer) => {
    const as = (isLeader: boolean): Roles =>
      makeRoles({
        get member() {
          return witnessed(peer.member, isLeader, tell);
        },
      });
    const { following, observing } = as(false);
    return { leading: as(true).leading, following, observing };
  };
}
