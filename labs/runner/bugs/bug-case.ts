/**
 * A case of `npm run bug`: a file of a server or a client that is wrong in one place, and what becomes of that. The wrong
 * file is an answer of `solutions/NN-name/wrong/`, so it has to pass the unit checks of its lab; the simulated check that
 * catches it there is what learners run here.
 */
export interface BugCase {
  /** Of the lab whose file is wrong: `11`. */
  readonly lab: string;
  /** The wrong answer, by its name in `solutions/NN-name/wrong/`. */
  readonly answer: string;
  readonly title: string;
  /** What users complain of. They know nothing of the inside. */
  readonly ticket: string;
  /** Promises that other checks find broken, too, as those have them. */
  readonly alsoViolated?: readonly string[];
  /** From the run to the place: each a little nearer. */
  readonly hints: readonly string[];
  /** What happened, why it is so, and who has had it. */
  readonly explanation: string;
}
