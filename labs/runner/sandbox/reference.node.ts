/**
 * Loads the reference next to the learner's file for the differential test. The learner's file must not load it, so the
 * checks use a secret URL.
 */
import { pathToFileURL } from 'node:url';
import { REFERENCE_URL_SUFFIX, request } from './events.node.js';

/** @typeParam Module the exports of both files */
export async function loadBothModules<Module>(): Promise<{
  readonly learnerModule: Module;
  readonly referenceModule: Module;
}> {
  if (request === null) throw new Error('a differential test can only run under the grader');
  const { learnerFile, referenceFile } = request;
  const [learnerModule, referenceModule] = await Promise.all([
    import(pathToFileURL(learnerFile).href),
    import(pathToFileURL(referenceFile).href + REFERENCE_URL_SUFFIX),
  ]);
  return { learnerModule, referenceModule };
}

export const isReferenceUrl = (url: string): boolean => url.endsWith(REFERENCE_URL_SUFFIX);
