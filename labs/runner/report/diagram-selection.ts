/** Selects which entries of a long run to show: the start, the end, and those related to the failure. */
import type { DiagramEntry } from '../grading/result.js';

export interface DiagramLimits {
  /** The number of entries from the start. */
  readonly first: number;
  /** The number of entries from the end. */
  readonly last: number;
  /** The number of entries in between, preferring the latest ones related to the failure. */
  readonly relevant: number;
}

/**
 * @param failureText the failure message, whose paths and client names select entries; null if there is no failure
 * @returns ascending indexes into `entries`; all of them for a short run
 */
export function selectEntries(
  entries: readonly DiagramEntry[],
  failureText: string | null,
  { first, last, relevant }: DiagramLimits,
): number[] {
  const all = [...entries.keys()];
  if (all.length <= first + last + relevant) return all;
  const [head, tail] = [all.slice(0, first), all.slice(-last)];
  const middle = all.slice(first, -last);
  const isRelevant = relevanceFilter(entries, failureText ?? '');
  const relevantIndexes = middle.filter((position) => isRelevant(entries[position] as DiagramEntry)).slice(-relevant);
  // Fill any remaining room with the entries just before the end.
  const selected = new Set(relevantIndexes);
  const others = middle.filter((position) => !selected.has(position));
  const padding = others.slice(others.length - (relevant - relevantIndexes.length));
  return fillSingleGaps([...head, ...[...relevantIndexes, ...padding].sort((a, b) => a - b), ...tail]);
}

/** A single hidden entry takes no more room than its "1 more" marker, so show it. */
function fillSingleGaps(positions: readonly number[]): number[] {
  return positions.flatMap((position, index) => {
    const previous = positions[index - 1];
    return previous !== undefined && position === previous + 2 ? [position - 1, position] : [position];
  });
}

/** Matches the paths that the failure names, or else the clients. The check's own notes always match. */
function relevanceFilter(entries: readonly DiagramEntry[], failureText: string): (entry: DiagramEntry) => boolean {
  const paths = [...new Set(failureText.match(/\/[\w/-]*\w/g) ?? [])];
  if (paths.length > 0) return ({ kind, text }) => kind === 'note' || paths.some((path) => mentions(text, path));
  const machines = new Set(entries.flatMap(({ from, to }) => [from, to]).filter((name) => name !== ''));
  const names = [...machines].filter((name) => name !== SERVER && mentions(failureText, name));
  if (names.length === 0) return ({ kind }) => kind === 'note';
  return ({ kind, from, to, text }) =>
    kind === 'note' || names.some((name) => name === from || name === to || mentions(text, name));
}

/** The simulated server's machine name, which is too common to select by. */
const SERVER = 'server';

/** Matches whole words only: `/n10` does not mention `/n1`. */
function mentions(text: string, word: string): boolean {
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!/\w/.test(text[at - 1] ?? ' ') && !/[\w-]/.test(text[at + word.length] ?? ' ')) return true;
  }
  return false;
}
