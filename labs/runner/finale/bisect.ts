/**
 * Finds the learner's file that makes the finale fail, by rerunning it with subsets of the files and the reference in
 * place of the rest.
 */
import type { Lab } from '../project.node.js';

export interface LearnerFileError {
  /** `TypeError: x is not a function`. */
  readonly message: string;
  /** `labs/17-leader/proposals.ts:120`. */
  readonly location: string;
}

/** Matches an error whose stack trace includes a learner's file. */
export const LEARNER_FILE_ERROR =
  /^([^\n]*)\n(?: +at [^\n]*\n)*? +at [^\n]*\b(labs[\\/]\d\d-[\w-]+[\\/][\w.-]+\.ts:\d+)/m;

/** The first such error in a server's log; null if there is none. */
export function findLearnerError(log: string): LearnerFileError | null {
  const [, line = '', location = ''] = LEARNER_FILE_ERROR.exec(log) ?? [];
  if (location === '') return null;
  return { message: line.replace(/^\S+ ERROR +/, '').trim(), location: location.replaceAll('\\', '/') };
}

/**
 * @param log the servers' log
 * @param fails runs the servers with these labs' files
 * @returns the lab that fails on its own, or all labs if there is none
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
