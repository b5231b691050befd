/**
 * Whose file is it, when a server that is made of many breaks a promise? The same again, with some of them in it and ours in the
 * place of the others, tells.
 */
import type { Lab } from '../project.node.js';

export interface LearnerFileError {
  /** `TypeError: x is not a function`. */
  readonly message: string;
  /** `labs/17-leader/proposals.ts:120`. */
  readonly location: string;
}

/** An error with its stack, in which is a learner's file. */
export const LEARNER_FILE_ERROR =
  /^([^\n]*)\n(?: +at [^\n]*\n)*? +at [^\n]*\b(labs[\\/]\d\d-[\w-]+[\\/][\w.-]+\.ts:\d+)/m;

/** The first of them in the log of a server. One that is well has none. */
export function findLearnerError(log: string): LearnerFileError | null {
  const [, line = '', location = ''] = LEARNER_FILE_ERROR.exec(log) ?? [];
  if (location === '') return null;
  return { message: line.replace(/^\S+ ERROR +/, '').trim(), location: location.replaceAll('\\', '/') };
}

/**
 * @param log of the servers
 * @param fails runs a server with these files
 * @returns the one that does it alone; all, when no one does
 */
export async function bisectLabs(
  labs: readonly Lab[],
  log: string,
  fails: (labs: readonly Lab[]) => Promise<boolean>,
): Promise<readonly Lab[]> {
  const mentioned = labs.find(({ folder }) => findLearnerError(log)?.location.startsWith(`labs/${folder}/`));
  if (mentioned !== undefined && (await fails([mentioned]))) return [mentioned];
  let suspects = labs;
  while (suspects.length > 1) {
    const half = suspects.slice(0, Math.ceil(suspects.length / 2));
    suspects = (await fails(half)) ? half : suspects.slice(half.length);
  }
  return (await fails(suspects)) ? suspects : labs;
}
