/**
 * Runtime assertions for invariants: conditions that must hold whatever a peer does. A violation is always a bug in
 * this program, never bad input.
 *
 * Each invariant has a name that tests, log lines and the book share. The checks are cheap and stay enabled in
 * production, so that a server with inconsistent state stops before it acknowledges anything else.
 */

export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation';
  readonly invariant: string;
  constructor(invariant: string) {
    super(`invariant violated: ${invariant}`);
    this.invariant = invariant;
  }
}

/**
 * @param name a kebab-case name, which appears in the error message
 * @throws {InvariantViolation} if `condition` is false
 */
export function invariant(name: string, condition: boolean): asserts condition {
  if (!condition) throw new InvariantViolation(name);
}
