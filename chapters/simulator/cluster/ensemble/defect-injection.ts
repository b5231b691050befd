/** Servers that are wrong on purpose, each by something that somebody could believe: what the simulation has to find. */
import { rolesOfServer } from '#08-cluster-startup/quorum-peer.js';
import type { Leader } from '#17-leader/leader.js';
import type { EnsembleMember } from '#29-zab/member/ensemble-member.js';
import {
  type MakeRoles,
  type PlannedEnsemble,
  runEnsemblePlan,
} from '#simulator/cluster/ensemble/ensemble-fault-run.js';
import { type EnsemblePlanOptions, makeEnsemblePlan } from '#simulator/cluster/ensemble/ensemble-plan.js';

export interface EnsembleDefect {
  /** What somebody could believe. */
  readonly belief: string;
  /** Where Apache ZooKeeper had it. */
  readonly apache?: string;
  /** What brings it to light soon. Default: anything does. */
  readonly plan?: EnsemblePlanOptions;
  /** Which promises are broken by it, one of these first. */
  readonly caughtBy: readonly string[];
  readonly roles: MakeRoles;
}

interface Mistake {
  /** What the roles are given in place of what is right. */
  readonly given?: (member: EnsembleMember) => Partial<EnsembleMember>;
  readonly lead?: (member: EnsembleMember) => Leader;
}

/** Servers that are right but for that. */
export function wrong({ given = () => ({}), lead }: Mistake): MakeRoles {
  return (peer) => {
    const changed = {
      get member() {
        const { member } = peer;
        return { ...member, ...given(member) };
      },
    };
    const roles = rolesOfServer(changed);
    return lead ? { ...roles, leading: () => lead(changed.member) } : roles;
  };
}

/** Of wrong servers, one of so many runs has to break a promise. */
const SEEDS = 40;

/** Runs them until a promise is broken. @returns null when they seem to be right */
export async function findOut({ plan, roles }: EnsembleDefect, firstSeed = 1): Promise<PlannedEnsemble | null> {
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
    const run = await runEnsemblePlan(makeEnsemblePlan(seed, plan), roles);
    if (run.breach) return run;
  }
  return null;
}
