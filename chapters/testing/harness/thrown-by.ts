/**
 * For what has to fail, and to say how.
 * @returns the error; others are thrown on
 * @throws {Error} nothing was thrown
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
