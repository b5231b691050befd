/** Formats CSV according to RFC 4180. */
import { truncate } from '#runtime/fit-text.js';

/** That of a spreadsheet. */
const MAX_CELL_LENGTH = 32_767;

export const formatCsvLine = (values: readonly (string | number)[]): string =>
  `${values.map(formatCsvValue).join(',')}\r\n`;

/**
 * In many locales, a spreadsheet splits a line at semicolons. A value's opening quote is then in the middle of a cell
 * and protects nothing, so a cell can begin after any separator in the value. An import may trim spaces and quotes.
 */
const FORMULA_START = /^(?=[\t\r])|(?<=^|[;\t\r\n])(?="*[+\-@]|[ "]*=)/g;

/** Escapes text that a spreadsheet would otherwise evaluate as a formula. */
function formatCsvValue(value: string | number): string {
  if (typeof value === 'number') return String(value);
  const text = truncate(value.replaceAll(FORMULA_START, "'"), MAX_CELL_LENGTH);
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
