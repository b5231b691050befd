/**
 * Our answer, loaded beside the learner's file to compare them. A learner's file must not load it; so the checks do it by
 * an address that nobody else knows.
 */
import { pathToFileURL } from 'node:url';
import { REFERENCE_URL_SUFFIX, request } from './events.node.js';

/** @typeParam Module of both files */
export async function loadBothModules<Module>(): Promise<{
  readonly learnerModule: Module;
  readonly referenceModule: Module;
}> {
  if (request === null) throw new Error('only a run of the grader says which files are to be compared');
  const { learnerFile, referenceFile } = request;
  const [learnerModule, referenceModule] = await Promise.all([
    import(pathToFileURL(learnerFile).href),
    import(pathToFileURL(referenceFile).href + REFERENCE_URL_SUFFIX),
  ]);
  return { learnerModule, referenceModule };
}

export const isReferenceUrl = (url: string): boolean => url.endsWith(REFERENCE_URL_SUFFIX);
