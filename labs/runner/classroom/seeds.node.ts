/** Reads a teacher's seeds: numbers separated by spaces, commas or newlines. */
import { LabError, readText } from '../project.node.js';

/** @throws {LabError} if the file cannot be read, is empty or contains anything else */
export function readSeeds(path: string): number[] {
  let text: string;
  try {
    text = readText(path);
  } catch (error) {
    throw new LabError(`Cannot read the seeds file: ${(error as Error).message}`);
  }
  const tokens = text.split(/[\s,]+/).filter((token) => token !== '');
  const invalid = tokens.find((token) => !/^\d{1,9}$/.test(token));
  if (invalid !== undefined)
    throw new LabError(`${path}: "${invalid}" is not a seed. Seeds are whole numbers below 10^9.`);
  if (tokens.length === 0) throw new LabError(`${path} contains no seeds.`);
  return tokens.map(Number);
}
