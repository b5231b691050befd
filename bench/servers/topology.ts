/** Ensemble topologies for `--members`. Running one load on several topologies shows how it scales. */

export interface Topology {
  readonly voters: number;
  readonly observers: number;
}

export type Role = 'leader' | 'follower' | 'observer';

const MAX_VOTERS = 9;
const MAX_OBSERVERS = 20;

/** Returns `3` for 3 voters, or `3+10` for 3 voters and 10 observers. */
export const formatTopology = ({ voters, observers }: Topology): string =>
  observers === 0 ? String(voters) : `${voters}+${observers}`;

export const isStandalone = ({ voters, observers }: Topology): boolean => voters === 1 && observers === 0;

/** The roles that a client can connect to in this topology. A standalone server has none. */
export function rolesOf({ voters, observers }: Topology): Role[] {
  const learners: Role[] = [];
  if (voters > 1) learners.push('follower');
  if (observers > 0) learners.push('observer');
  return learners.length === 0 ? [] : ['leader', ...learners];
}

/** @throws {RangeError} unless `text` is a comma-separated list of topologies such as `3` or `3+10` */
export function parseTopologies(text: string): Topology[] {
  return text.split(',').map((name) => {
    const [, voters, observers = '0'] = /^(\d{1,2})(?:\+(\d{1,2}))?$/.exec(name.trim()) ?? [];
    const topology = { voters: Number(voters), observers: Number(observers) };
    if (topology.voters >= 1 && topology.voters <= MAX_VOTERS && topology.observers <= MAX_OBSERVERS) return topology;
    throw new RangeError(
      `invalid ensemble "${name}": expected voters (1 to ${MAX_VOTERS}), optionally followed by + and observers (up to ` +
        `${MAX_OBSERVERS}), such as 3 or 3+10`,
    );
  });
}
