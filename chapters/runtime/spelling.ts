/** Finds the name that a misspelled one was meant to be. */
import editDistance from 'leven';

const MAX_TYPOS = 2;

/** @returns the nearest candidate that differs only in case, underscores and a few typos, if there is one */
export function similarName(name: string, candidates: readonly string[]): string | undefined {
  const letters = (text: string): string => text.toLowerCase().replaceAll('_', '');
  // Any two short names are only a few edits apart.
  const limit = Math.min(MAX_TYPOS, name.length / 2);
  const typos = (candidate: string): number => editDistance(letters(name), letters(candidate));
  return candidates
    .filter((candidate) => typos(candidate) <= limit)
    .sort((a, b) => typos(a) - typos(b) || editDistance(name, a) - editDistance(name, b))[0];
}

/** @returns the end of an error message, which is empty if no candidate is similar */
export function suggestion(name: string, candidates: readonly string[]): string {
  const similar = similarName(name, candidates);
  return similar === undefined ? '' : `. Did you mean ${similar}?`;
}
