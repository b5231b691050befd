/** The result of grading, as consumed by the report, the JSON and CSV output, and `labs:verify`. */
import type { DiagramEntry } from '#simulator/diagram/sequence-diagram.js';
import type { SafetyInvariant } from './safety.js';
import type { UnwrittenGap } from './unwritten.js';

export type Layer =
  'step' | 'types' | 'unit' | 'simulation' | 'comparison' | 'search' | 'budget' | 'benchmark' | 'corner';

/** In report order. */
export const LAYERS: readonly Layer[] = [
  'step',
  'unit',
  'types',
  'simulation',
  'comparison',
  'search',
  'budget',
  'benchmark',
  'corner',
];

export interface CheckInfo {
  /** The gap that the check tests: `11.2`. */
  readonly gap: string;
  /** The expected behavior, in a few words. */
  readonly name: string;
  /** The general rule of which this check tests one example. */
  readonly invariant: string;
  readonly points: number;
  /** Moves the check into the layer `corner`, which blocks no other. The text is the hint that its failure shows. */
  readonly cornerCase?: string;
}

export interface CheckResult extends CheckInfo {
  /** `u3`, `s1`, `c1`, `e1`, `m1`, `b2`: the kind of check, and its one-based position among those of that kind. */
  readonly id: string;
  readonly layer: Layer;
  readonly state: 'passed' | 'failed' | 'unwritten' | 'not run';
  readonly failure: Failure | null;
  /** Present for a passing check if its trace was requested. */
  readonly trace?: Trace;
  /** What a search, a budget or a benchmark measured, in one line. */
  readonly measured?: string;
  /** For a budget. */
  readonly cost?: Cost;
  readonly timeline?: Timeline;
  /** How often the check reached each situation that it lists. */
  readonly reached?: Readonly<Record<string, number>>;
  /** Set if a search stopped at its limit of states, before its limit of steps. */
  readonly isTruncated?: true;
  /** Set if the check passed on the public seeds, and failed on one derived from the teacher's. */
  readonly isSecretSeed?: true;
}

export interface Cost {
  /** What is counted: `messages per write`. */
  readonly unit: string;
  readonly used: number;
  /** What the reference solution uses. */
  readonly reference: number;
  readonly limit: number;
  /** Whether more is better, so that `limit` is the least that passes. */
  readonly isMinimum?: true;
  /** Whether the check passes even if it misses `limit`, as the reference does. It has no points. */
  readonly isChallenge?: true;
  /** The figure that no answer can beat. A personal best is kept for a budget that has one. */
  readonly ideal?: number;
  /** The name of the figure's column on Gradescope's leaderboard, if it has one. */
  readonly leaderboard?: string;
}

/** Where the time of a measured run goes. */
export interface Timeline {
  readonly caption: string;
  readonly lanes: readonly {
    readonly name: string;
    /** A digit for each slot of time, from 0 (idle) to `FULL_LEVEL`. */
    readonly levels: string;
    readonly note: string;
  }[];
}

export const FULL_LEVEL = 8;

export interface Failure extends Trace {
  readonly kind: 'wrong' | 'error' | 'unwritten' | 'hang' | 'memory' | 'crash';
  /** One line: what went wrong. */
  readonly summary: string;
  /** The value that was checked; null if it is the result of the last call, or if no assertion failed. */
  readonly subject: string | null;
  readonly expected: string | null;
  readonly got: string | null;
  /** The location in the learner's file; null if unknown. */
  readonly place: SourceLocation | null;
  /** For the kind `unwritten`: the gap and function that were reached. */
  readonly unwritten?: UnwrittenGap;
  /** Set if the failure shows that the code is unsafe. */
  readonly violated?: SafetyInvariant;
}

/** What happened in a check. */
export interface Trace {
  /** The calls to the learner's code and its prints, in order. What happens inside a call is indented. */
  readonly sent: readonly string[];
  /** For a simulated run: its seed, and its events and prints. */
  readonly seed: number | null;
  readonly diagram: readonly DiagramEntry[];
  /** The start of the console output, as plain text. */
  readonly printed: string;
  /** Whether the player can show the run. */
  readonly isPlayable?: true;
  /** In a replay: the tick at which a debugger stops for the start, and for each step of `diagram`, or else of `sent`. */
  readonly stopTicks?: readonly number[];
  /** If it was requested: the run for the player, packed by player/recording.ts. */
  readonly recording?: string;
}

export interface SourceLocation {
  /** One-based. */
  readonly line: number;
  readonly column: number;
}

export type { DiagramEntry };

export interface GradeResult {
  /** `11-session-buckets`. */
  readonly lab: string;
  readonly points: number;
  readonly of: number;
  /** The safety invariants that the checks saw violated, if any. */
  readonly violated?: readonly SafetyInvariant[];
  /** The points of the checks that passed, if a violation capped them. */
  readonly pointsBeforeCap?: number;
  /** `expected start`: the file is the untouched starter, and fails only on unwritten gaps or on budgets. */
  readonly state: 'passed' | 'failed' | 'expected start' | 'refused' | 'partial run';
  /** The types are `not run` only in an early result. `none`: the lab has no such layer. */
  readonly layers: Readonly<Record<Layer, 'passed' | 'failed' | 'not run' | 'none'>>;
  readonly checks: readonly CheckResult[];
  /** An error that blocks all checks: a type error, a forbidden import or a failure to load. */
  readonly obstacle: BlockingError | null;
  /** The file that actually ran; null if none did. */
  readonly ran: string | null;
  /** Files that were loaded, by absolute path. */
  readonly modules: readonly string[];
  readonly seconds: number;
}

export interface BlockingError {
  readonly layer: Layer;
  readonly why: 'types' | 'refused' | 'error' | 'hang' | 'memory' | 'crash';
  /** A heading: `Your file does not compile`. */
  readonly title: string;
  /** Lines that start with a space are source excerpts, and are not wrapped. */
  readonly details: readonly string[];
  /** A one-line version for lists. */
  readonly summary: string;
}

export const isStep = ({ layer }: Pick<CheckResult, 'layer'>): boolean => layer === 'step';
export const isCornerCase = ({ layer }: Pick<CheckResult, 'layer'>): boolean => layer === 'corner';

/** The first check that did not pass, of those that ran. A corner case comes after all others. */
export function firstFailure({ checks }: Pick<GradeResult, 'checks'>): CheckResult | null {
  const failed = checks.filter(({ failure }) => failure !== null);
  return failed.find((check) => !isCornerCase(check)) ?? failed[0] ?? null;
}

export const totalPoints = (checks: readonly CheckResult[]): number =>
  checks.reduce((sum, { points }) => sum + points, 0);

export const earnedPoints = (checks: readonly CheckResult[]): number =>
  totalPoints(checks.filter(({ state }) => state === 'passed'));

export const hasFailure = (result: GradeResult): boolean => result.obstacle !== null || firstFailure(result) !== null;

/** The seed with which a check can be replayed; null if it has none, or it is a teacher's or a budget's. */
export const publicSeedOf = ({ layer, isSecretSeed, failure, trace }: CheckResult): number | null =>
  isSecretSeed || layer === 'budget' ? null : ((failure ?? trace)?.seed ?? null);

/** The gap to fix first. */
export interface SuspectedGap {
  readonly gap: string;
  /** A simulation or a search shows that there is a bug, but not always in which gap. */
  readonly isGuess: boolean;
}

/** @returns null when nothing has failed */
export function suspectedGap(result: Pick<GradeResult, 'checks'>): SuspectedGap | null {
  const failed = firstFailure(result);
  if (failed === null) return null;
  const compared = failedCheckOf('comparison', result);
  if (failed.layer !== 'simulation' && failed.layer !== 'search') return { gap: failed.gap, isGuess: false };
  return { gap: (compared ?? failed).gap, isGuess: compared === null };
}

/** The first failed check of a layer; null if there is none. */
export const failedCheckOf = (layer: Layer, { checks }: Pick<GradeResult, 'checks'>): CheckResult | null =>
  checks.find((check) => check.layer === layer && check.failure !== null) ?? null;

/**
 * Whether it makes sense to measure a gap's cost. Incorrect code can be arbitrarily cheap.
 * @param checks the results so far
 */
export function isGapCorrect(gap: string, checks: readonly CheckResult[]): boolean {
  const ofGap = checks.filter((check) => check.gap === gap && check.layer !== 'budget' && !isCornerCase(check));
  return ofGap.length > 0 && ofGap.every(({ state }) => state === 'passed');
}

/** The failure category; empty for a pass. */
export function failureReason(result: GradeResult): BlockingError['why'] | Failure['kind'] | 'slow' | 'budget' | '' {
  if (result.obstacle !== null) return result.obstacle.why;
  const failed = firstFailure(result);
  if (failed?.failure?.kind === 'wrong' && failed.layer === 'benchmark') return 'slow';
  if (failed?.cost !== undefined) return 'budget';
  return failed?.failure?.kind ?? '';
}
