/** The plan of `npm run bench page`: the commands behind every published figure. */

/** Replacement values for options of the plan, by flag. */
export type Overrides = Readonly<Record<string, string>>;

export const PLAN_MINUTES = 30;

/** Single rounds are noisy, so several short ones give a steadier median than a few long ones. */
const ROUNDS = '--rounds 5 --seconds 1.5 --warm-up 0.5';
const STANDALONE = `${ROUNDS} --first-warm-up 8`;
/** These workloads grow the tree while they run. Deleting their znodes afterward continues the warm-up. */
const GROWING = `${ROUNDS} --first-warm-up 5`;
/** Three JVMs compile their code on the cores that also serve the load, so they need much longer. */
const ENSEMBLE = '--members 3 --rounds 5 --seconds 1.5 --warm-up 1 --first-warm-up 30';

/** The first step includes Apache's server, because it describes the machine for the whole run. */
const STEPS: readonly string[] = [
  'startup -- --vs apache --rounds 7',
  'fanout -- --vs apache,ceiling --watchers 1000,10000 --rounds 5',
  `get -- --vs apache,ceiling --load 1:1,10:16 ${STANDALONE}`,
  `children mixed -- --vs apache,ceiling --load 10:16 ${STANDALONE}`,
  `set -- --vs apache,ceiling --load 1:1,10:1,10:16 ${STANDALONE}`,
  `create -- --vs apache,ceiling --load 10:16 ${GROWING}`,
  `multi -- --vs apache,ceiling --load 10:1,10:4 ${GROWING}`,
  `churn -- --vs apache,ceiling --load 10:1 ${STANDALONE}`,
  `get set -- --vs apache --tls --load 10:16 ${STANDALONE}`,
  `get set -- --vs apache --rate 10000 ${STANDALONE}`,
  `set -- --vs apache --load 10:1,10:16 ${ENSEMBLE}`,
  `set -- --vs apache --load 1:1 --per-role ${ENSEMBLE}`,
  'failover -- --vs apache --rounds 5',
  'lock -- --waiters 1000 --rounds 5',
  'memory -- --vs apache',
  'restart -- --vs apache --nodes 1000000 --rounds 3',
];

export const SCALING_FLAGS: readonly string[] = [
  '--rounds',
  '--seconds',
  '--warm-up',
  '--first-warm-up',
  '--nodes',
  '--watchers',
  '--waiters',
];

/** A cold server may not reply at all in less time. */
export const MIN_FIRST_WARM_UP_SECONDS = 1;

/** Returns the arguments of `npm run bench` for each step. `--warm-up` also replaces the first warm-up. */
export function planSteps(overrides: Overrides = {}): string[] {
  const warmUp = overrides['--warm-up'];
  const values: Overrides = {
    ...(warmUp !== undefined && { '--first-warm-up': `${Math.max(Number(warmUp), MIN_FIRST_WARM_UP_SECONDS)}` }),
    ...overrides,
  };
  return STEPS.map((step) =>
    step.replace(/(--[a-z-]+) (\d\S*)/g, (_, flag: string, value: string) => `${flag} ${values[flag] ?? value}`),
  );
}
