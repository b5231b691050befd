/** Decides which checks and seeds a known answer is graded with. */
import type { GradeOptions } from '../grading/grade.node.js';
import type { Expectation } from './expectations.js';

export const TEACHER_SEEDS: readonly number[] = [271828, 314159, 161803];

/** Both depths grade every answer. With `quick`, only the reference faces every check with all of its seeds. */
export type Depth = 'quick' | 'full';

/** Each simulated check runs once, with a seed that the lab's author did not choose. */
const ONE_SEED: GradeOptions = { seeds: TEACHER_SEEDS.slice(0, 1) };

export function selectChecks(expectation: Expectation, depth: Depth): GradeOptions {
  switch (expectation.kind) {
    case 'on the way':
      // As in a class, where the simulations must not mistake an unwritten gap for an unsafe one.
      return depth === 'full' ? { keepGoing: true, withBenchmark: false } : { slowChecks: [] };
    case 'starter':
    case 'slow':
    case 'reference':
      return {};
    case 'step':
    case 'stopped':
      return { slowChecks: ['step'] };
    case 'full marks':
      // A teacher's run includes the student's, so one run verifies both modes.
      return { teacherSeeds: TEACHER_SEEDS };
    case 'no failure':
      return { ...ONE_SEED, slowChecks: ['s1', 'comparison'], withBenchmark: false };
    case 'caught': {
      const { by } = expectation;
      if (depth === 'quick' && by.startsWith('b')) return { only: [by] };
      if (depth === 'quick') return { slowChecks: [by.startsWith('c') ? 'comparison' : by] };
      // A wrong answer must pass all other checks to reach a budget or the benchmark, which seeds do not affect.
      return /^[bm]/.test(by) ? {} : { slowChecks: [by, 'comparison'], teacherSeeds: TEACHER_SEEDS };
    }
  }
}
