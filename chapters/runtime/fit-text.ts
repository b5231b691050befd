/** Fits text to the width of a terminal. */
import { wrapAnsi } from 'fast-wrap-ansi';

/**
 * Wraps text between words. Continuation lines keep the indentation of the original line.
 * @param breaksWords whether to split a word that is longer than a line; false keeps paths copyable
 */
export function wrap(text: string, width: number, breaksWords = true): string[] {
  return text.split('\n').flatMap((line) => {
    const indent = /^ */.exec(line)?.[0] ?? '';
    const availableWidth = Math.max(10, width - indent.length);
    const wrapped = wrapAnsi(line.slice(indent.length), availableWidth, { hard: breaksWords });
    return wrapped.split('\n').map((part) => indent + part);
  });
}

/** Truncates to a width, ending with an ellipsis. */
export const truncate = (text: string, width: number): string =>
  text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`;
