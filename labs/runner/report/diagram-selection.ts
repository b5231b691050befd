/** Which lines of a long run are worth showing: how it began, how it ended, and what has to do with what is wrong. */
import type { DiagramEntry } from '../grading/result.js';

export interface DiagramLimits {
  /** So many of the beginning … */
  readonly first: number;
  /** … of the end … */
  readonly last: number;
  /** … and, of those between, so many of the last ones that tell of what is wrong. */
  readonly relevant: number;
}

/**
 * @param failureText what is said about the failure; what it names is looked for in the run. Null when there is none.
 * @returns places in `entries`, in order; all of them when they are not too many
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
  // When there are not enough of them, the room is for how it ended.
  const selected = new Set(relevantIndexes);
  const others = middle.filter((position) => !selected.has(position));
  const padding = others.slice(others.length - (relevant - relevantIndexes.length));
  return fillSingleGaps([...head, ...[...relevantIndexes, ...padding].sort((a, b) => a - b), ...tail]);
}

/** Instead of "1 more" there is room for that one. */
function fillSingleGaps(positions: readonly number[]): number[] {
  return positions.flatMap((position, index) => {
    const previous = positions[index - 1];
    return previous !== undefined && position === previous + 2 ? [position - 1, position] : [position];
  });
}

/** By the paths that are named; without any, by the clients. What the check itself did tells always. */
function relevanceFilter(entries: readonly DiagramEntry[], failureText: string): (entry: DiagramEntry) => boolean {
  const paths = [...new Set(failureText.match(/\/[\w/-]*\w/g) ?? [])];
  if (paths.length > 0) return ({ kind, text }) => kind === 'note' || paths.some((path) => mentions(text, path));
  const machines = new Set(entries.flatMap(({ from, to }) => [from, to]).filter((name) => name !== ''));
  const names = [...machines].filter((name) => name !== SERVER && mentions(failureText, name));
  if (names.length === 0) return ({ kind }) => kind === 'note';
  return ({ kind, from, to, text }) =>
    kind === 'note' || names.some((name) => name === from || name === to || mentions(text, name));
}

/** What the simulated server calls its machine; all runs are about it. */
const SERVER = 'server';

/** As a whole word: `/n1` is not in `/n10`. */
function mentions(text: string, word: string): boolean {
  for (let at = text.indexOf(word); at >= 0; at = text.indexOf(word, at + 1)) {
    if (!/\w/.test(text[at - 1] ?? ' ') && !/[\w-]/.test(text[at + word.length] ?? ' ')) return true;
  }
  return false;
}
