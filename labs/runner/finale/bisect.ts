/**
 * Whose file is it, when a server that is made of many breaks a promise? The same again, with some of them in it and ours in the
 * place of the others, tells.
 */
import type { Lab } from '../project.node.js';

export interface FileError {
  /** `TypeError: x is not a function`. */
  readonly what: string;
  /** `labs/17-leader/proposals.ts:120`. */
  readonly place: string;
}

/** An error with its stack, in which is a learner's file. */
export const FILE_ERROR = /^([^\n]*)\n(?: +at [^\n]*\n)*? +at [^\n]*\b(labs[\\/]\d\d-[\w-]+[\\/][\w.-]+\.ts:\d+)/m;

/** The first of them in the log of a server. One that is well has none. */
export function errorIn(log: string): FileError | null {
  const [, line = '', place = ''] = FILE_ERROR.exec(log) ?? [];
  if (place === '') return null;
  return { what: line.replace(/^\S+ ERROR +/, '').trim(), place: place.replaceAll('\\', '/') };
}

/**
 * @param log of the servers
 * @param breaks runs a server with these files
 * @returns the one that does it alone; all, when no one does
 */
export async function findCulprits(
  labs: readonly Lab[],
  log: string,
  breaks: (labs: readonly Lab[]) => Promise<boolean>,
): Promise<readonly Lab[]> {
  const named = labs.find(({ folder }) => errorIn(log)?.place.startsWith(`labs/${folder}/`));
  if (named !== undefined && (await breaks([named]))) return [named];
  let suspects = labs;
  while (suspects.length > 1) {
    const half = suspects.slice(0, Math.ceil(suspects.length / 2));
    suspects = (await breaks(half)) ? half : suspects.slice(half.length);
  }
  return (await breaks(suspects)) ? suspects : labs;
}
