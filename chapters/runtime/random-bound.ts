/** The check that every implementation of `Random` shares, so that the simulator accepts no more than a real process. */

/** @throws {RangeError} unless the bound is an integer from 1 to 2^32 */
export function checkRandomBound(bound: number): void {
  if (!Number.isInteger(bound) || bound < 1 || bound > 2 ** 32)
    throw new RangeError(`the bound of a random integer must be an integer from 1 to 2^32, but it is ${bound}`);
}
