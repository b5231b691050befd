/** Servers that are wrong on purpose, each by something that somebody could believe: what the simulation has to find. */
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
  /** What somebody could believe. */
  readonly assumption: string;
  /** Where Apache ZooKeeper had it. */
  readonly apache?: string;
  /** What brings it to light soon. Default: anything does. */
  readonly plan?: EnsemblePlanOptions;
  /** Which promises are broken by it, one of these first. */
  readonly caughtBy: readonly string[];
  readonly roles: RolesFactory;
}

interface Mutation {
  /** What the roles are given in place of what is right. */
  readonly overrides?: (member: EnsembleMember) => Partial<EnsembleMember>;
  readonly createLeader?: (member: EnsembleMember) => Leader;
}

/** Servers that are right but for that. */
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

/** Of wrong servers, one of so many runs has to break a promise. */
const MAX_SEEDS = 40;

/** Runs them until a promise is broken. @returns null when they seem to be right */
export async function findViolation({ plan, roles }: EnsembleDefect, firstSeed = 1): Promise<EnsembleFaultRun | null> {
  for (let seed = firstSeed; seed < firstSeed + MAX_SEEDS; seed++) {
    const run = await runEnsemblePlan(createEnsemblePlan(seed, plan), roles);
    if (run.violation) return run;
  }
  return null;
}
