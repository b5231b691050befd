/**
 * Our answer, loaded beside the learner's file to compare them. A learner's file must not load it; so the checks do it by
 * an address that nobody else knows.
 */
import { pathToFileURL } from 'node:url';
import { COMPARED_ADDRESS_END, request } from './events.node.js';

/** @typeParam Module of both files */
export async function bothModules<Module>(): Promise<{ readonly learners: Module; readonly ours: Module }> {
  if (request === null) throw new Error('only a run of the grader says which files are to be compared');
  const { learnerFile, referenceFile } = request;
  const [learners, ours] = await Promise.all([
    import(pathToFileURL(learnerFile).href),
    import(pathToFileURL(referenceFile).href + COMPARED_ADDRESS_END),
  ]);
  return { learners, ours };
}

export const isForComparison = (url: string): boolean => url.endsWith(COMPARED_ADDRESS_END);
