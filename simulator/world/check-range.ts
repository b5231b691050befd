/** The simulated `World` refuses the numbers that Node.js refuses or misreads, so that a bug cannot hide in a simulation. */

/** @throws {RangeError} unless the value is an integer from 0 to `max` */
export function checkRange(name: string, value: number, max = Number.MAX_SAFE_INTEGER): void {
  if (!Number.isInteger(value) || value < 0 || value > max)
    throw new RangeError(`${name} must be an integer from 0 to ${max}, but it is ${value}`);
}
