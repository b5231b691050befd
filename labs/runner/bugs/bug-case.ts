/**
 * A case of `npm run bug`: a server or client file with one bug, and its symptoms. The file is a wrong answer from
 * `solutions/NN-name/wrong/` that passes the lab's unit checks. Learners run the simulated check that catches it.
 */
export interface BugCase {
  /** The number of the lab whose file has the bug: `11`. */
  readonly lab: string;
  /** The wrong answer, by its name in `solutions/NN-name/wrong/`. */
  readonly answer: string;
  readonly title: string;
  /** The bug report, written by users who know nothing about the internals. */
  readonly ticket: string;
  /** Invariants of other checks that the bug also violates, quoted exactly. */
  readonly alsoViolated?: readonly string[];
  /** Each leads closer from the failing run to the faulty line. */
  readonly hints: readonly string[];
  /** The root cause, and where the bug has occurred in practice. */
  readonly explanation: string;
}
