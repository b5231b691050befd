/** Fits text to the width of a terminal. */

/**
 * Wraps text between words. Continuation lines keep the indentation of the original line.
 * @param breaksWords whether to split a word that is longer than a line; false keeps paths copyable
 */
export function wrap(text: string, width: number, breaksWords = true): string[] {
  return text.split('\n').flatMap((line) => {
    const indent = /^ */.exec(line)?.[0] ?? '';
    const availableWidth = Math.max(10, width - indent.length);
    return wrapLine(line.slice(indent.length), availableWidth, breaksWords).map((part) => indent + part);
  });
}

function wrapLine(text: string, width: number, breaksWords: boolean): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = '';
    }
    line = line === '' ? word : `${line} ${word}`;
    while (breaksWords && line.length > width) {
      lines.push(line.slice(0, width));
      line = line.slice(width);
    }
  }
  return [...lines, line];
}

/** Truncates to a width, ending with an ellipsis. */
export const truncate = (text: string, width: number): string =>
  text.length <= width ? text : `${text.slice(0, Math.max(0, width - 1))}…`;
