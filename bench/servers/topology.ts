/** How many servers are one ZooKeeper: a load is put on several of these, one after the other, to see what more servers do. */

export interface Layout {
  readonly voters: number;
  readonly observers: number;
}

export type Role = 'leader' | 'follower' | 'observer';

const MOST_VOTERS = 9;
const MOST_OBSERVERS = 20;

/** `3`, or `3+10`: three that vote and ten that don't. */
export const layoutName = ({ voters, observers }: Layout): string =>
  observers === 0 ? String(voters) : `${voters}+${observers}`;

/** The roles that a client can connect to in this layout. A standalone server has none. */
export function rolesOf({ voters, observers }: Layout): Role[] {
  const learners: Role[] = [];
  if (voters > 1) learners.push('follower');
  if (observers > 0) learners.push('observer');
  return learners.length === 0 ? [] : ['leader', ...learners];
}

/** @throws {RangeError} when the text is not a list of such names */
export function parseLayouts(text: string): Layout[] {
  return text.split(',').map((name) => {
    const [, voters, observers = '0'] = /^(\d{1,2})(?:\+(\d{1,2}))?$/.exec(name.trim()) ?? [];
    const layout = { voters: Number(voters), observers: Number(observers) };
    if (layout.voters >= 1 && layout.voters <= MOST_VOTERS && layout.observers <= MOST_OBSERVERS) return layout;
    throw new RangeError(
      `"${name}" is no ensemble: write how many servers vote, up to ${MOST_VOTERS}, and with a + how many observe, up to ` +
        `${MOST_OBSERVERS}, such as 3 or 3+10`,
    );
  });
}
