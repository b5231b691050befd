/**
 * Builds deliberately broken servers, each based on a plausible but false assumption, and searches for a run that
 * exposes them.
 */
import { createServerRoles } from '#08-cluster-startup/quorum-peer.js';
import type { Leader } from '#17-leader/leader.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  type EnsembleFaultRun,
  type RolesFactory,
  runEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { createEnsemblePlan, type EnsemblePlanOptions } from '#simulator/cluster/ensemble/ensemble-plan.js';

export interface EnsembleDefect {
  /** The false assumption behind the defect. */
  readonly assumption: string;
  /** The Apache ZooKeeper issues in which it occurred. */
  readonly apache?: string;
  /** Plan options that expose the defect quickly. Default: any plan. */
  readonly plan?: EnsemblePlanOptions;
  /** The first invariant that the defect violates must be one of these. */
  readonly caughtBy: readonly string[];
  readonly roles: RolesFactory;
}

interface Mutation {
  /** Replaces dependencies of the roles with broken ones. */
  readonly overrides?: (member: EnsembleMember) => Partial<EnsembleMember>;
  readonly createLeader?: (member: EnsembleMember) => Leader;
}

/** Servers that are correct except for the mutation. */
export function defectiveRoles({ overrides = () => ({}), createLeader }: Mutation): RolesFactory {
  return (peer) => {
    const mutatedPeer = {
      get member() {
        const { member } = peer;
        return { ...member, ...overrides(member) };
      },
    };
    const roles = createServerRoles(mutatedPeer);
    return createLeader ? { ...roles, leading: () => createLeader(mutatedPeer.member) } : roles;
  };
}

/** A defect must cause a violation within this many runs. */
const MAX_SEEDS = 40;

/**
 * Tries successive seeds until an invariant is violated.
 * @returns the failing run, or null if the defect went undetected
 */
export async function findViolation({ plan, roles }: EnsembleDefect, firstSeed = 1): Promise<EnsembleFaultRun | null> {
  for (let seed = firstSeed; seed < firstSeed + MAX_SEEDS; seed++) {
    const run = await runEnsemblePlan(createEnsemblePlan(seed, plan), roles);
    if (run.violation) return run;
  }
  return null;
}
