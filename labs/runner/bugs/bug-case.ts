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
  /** The invariants of the lab's checks that the bug violates, quoted exactly. */
  readonly violated: readonly string[];
  /** An invariant that the bug violates and no check names. It is offered among the lab's. */
  readonly ownInvariant?: string;
  /** The invariants that hold although a check that names them fails, because it sees another symptom of the bug. */
  readonly holding?: readonly string[];
  /** Each leads closer from the failing run to the faulty line. */
  readonly hints: readonly string[];
  /** The root cause, and where the bug has occurred in practice. */
  readonly explanation: string;
}
