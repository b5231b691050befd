/** How many servers are one ZooKeeper: a load is put on several of these, one after the other, to see what more servers do. */

export interface Topology {
  readonly voters: number;
  readonly observers: number;
}

export type Role = 'leader' | 'follower' | 'observer';

const MAX_VOTERS = 9;
const MAX_OBSERVERS = 20;

/** `3`, or `3+10`: three that vote and ten that don't. */
export const formatTopology = ({ voters, observers }: Topology): string =>
  observers === 0 ? String(voters) : `${voters}+${observers}`;

/** The roles that a client can connect to in this layout. A standalone server has none. */
export function rolesOf({ voters, observers }: Topology): Role[] {
  const learners: Role[] = [];
  if (voters > 1) learners.push('follower');
  if (observers > 0) learners.push('observer');
  return learners.length === 0 ? [] : ['leader', ...learners];
}

/** @throws {RangeError} when the text is not a list of such names */
export function parseTopologies(text: string): Topology[] {
  return text.split(',').map((name) => {
    const [, voters, observers = '0'] = /^(\d{1,2})(?:\+(\d{1,2}))?$/.exec(name.trim()) ?? [];
    const topology = { voters: Number(voters), observers: Number(observers) };
    if (topology.voters >= 1 && topology.voters <= MAX_VOTERS && topology.observers <= MAX_OBSERVERS) return topology;
    throw new RangeError(
      `"${name}" is no ensemble: write how many servers vote, up to ${MAX_VOTERS}, and with a + how many observe, up to ` +
        `${MAX_OBSERVERS}, such as 3 or 3+10`,
    );
  });
}
