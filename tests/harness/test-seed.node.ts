/** The seed of all randomized test inputs. It is fixed, so that the same commit always gets the same verdict. */

const DEFAULT_SEED = 1;

/** Set ZOOWALK_TEST_SEED to explore other inputs. */
export const testSeed: number = parseSeed(process.env.ZOOWALK_TEST_SEED);

/** Set by `npm run test:exhaustive`. An expensive test then adds its further seeds or variants. */
export const isExhaustive: boolean = process.env.ZOOWALK_EXHAUSTIVE === '1';

/** The further cases of a test, which repeat its first ones with other inputs. */
export const ifExhaustive = <const T>(...cases: T[]): T[] => (isExhaustive ? cases : []);

/** @throws {Error} if the string is not an integer */
function parseSeed(text: string | undefined): number {
  if (!text) return DEFAULT_SEED;
  if (!/^-?\d{1,15}$/.test(text)) throw new Error(`ZOOWALK_TEST_SEED must be an integer, not "${text}"`);
  return Number(text);
}
