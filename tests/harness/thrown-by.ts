/**
 * Runs a function that must throw `errorClass`, so that a test can inspect the error.
 * @returns the error; errors of other classes are rethrown
 * @throws {Error} if nothing was thrown
 */
export function thrownBy<E extends Error>(errorClass: new (...args: never[]) => E, run: () => unknown): E {
  try {
    run();
  } catch (error) {
    if (error instanceof errorClass) return error;
    throw error;
  }
  throw new Error(`no ${errorClass.name} was thrown`);
}
