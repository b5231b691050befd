/** The plan of `npm run bench page`: the commands behind every published figure. */

/** Replacement values for options of the plan, by flag. */
export type Overrides = Readonly<Record<string, string>>;

export const PLAN_MINUTES = 90;

const DURATIONS = '--seconds 1 --warm-up 0.2';
/** More rounds than elsewhere, because some of these loads differ little between the servers. */
const STANDALONE = `--rounds 7 ${DURATIONS} --first-warm-up 1`;
/** Three servers compile their code on the cores that also serve the load, so they need longer. */
const ENSEMBLE = `--members 3 --rounds 7 ${DURATIONS} --first-warm-up 4`;

/** The loads of a step share one warm-up of the JVM per round, which takes longer than all of them together. */
const STANDALONE_LOADS = [
  'get:1:1 get:10:16 children:10:16 mixed:10:16',
  'set:1:1 set:10:1 set:10:16 create:10:16 multi:10:1 multi:10:4 churn:10:1',
].join(' ');

/** The first step includes Apache's server, because it describes the machine for the whole run. */
const STEPS: readonly string[] = [
  'startup -- --vs apache --rounds 7',
  'fanout -- --vs apache,ceiling --watchers 1000,10000 --rounds 5',
  `${STANDALONE_LOADS} -- --vs apache,netty,ceiling ${STANDALONE}`,
  `get-large:1:8 set-large:1:1 set-large:1:8 -- --vs apache,netty --rounds 5 ${DURATIONS} --first-warm-up 1`,
  `get set -- --vs apache --tls --load 10:16 --rounds 5 ${DURATIONS} --first-warm-up 2`,
  // Longer turns, so that a short pause at the end of one does not count as a missed rate.
  'get set -- --vs apache --rate 10000 --rounds 5 --seconds 2 --warm-up 0.2 --first-warm-up 2',
  `set:10:1 set:10:16 set:1:1:leader set:1:1:follower -- --vs apache ${ENSEMBLE}`,
  'failover -- --vs apache --rounds 5',
  'lock -- --waiters 1000 --rounds 5',
  'memory -- --vs apache',
  'restart -- --vs apache --nodes 1000000 --rounds 5',
  'successors -- --rounds 3 --seconds 5 --first-warm-up 2',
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

/** A cold server hardly replies in less time. */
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
