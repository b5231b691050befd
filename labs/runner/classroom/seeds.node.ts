/** A teacher's own seeds: numbers in a file, with spaces, commas or lines between. */
import { LabError, readText } from '../project.node.js';

/** @throws {LabError} the file can't be read, or has something else in it */
export function readSeeds(path: string): number[] {
  let text: string;
  try {
    text = readText(path);
  } catch (error) {
    throw new LabError(`The seeds can't be read: ${(error as Error).message}`);
  }
  const tokens = text.split(/[\s,]+/).filter((token) => token !== '');
  const invalid = tokens.find((token) => !/^\d{1,9}$/.test(token));
  if (invalid !== undefined)
    throw new LabError(`${path}: "${invalid}" is no seed; seeds are whole numbers below 10^9.`);
  if (tokens.length === 0) throw new LabError(`${path} has no seeds.`);
  return tokens.map(Number);
}
