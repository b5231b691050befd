/** Formats CSV according to RFC 4180. */

export const formatCsvLine = (values: readonly (string | number)[]): string =>
  `${values.map(formatCsvValue).join(',')}\r\n`;

/** Escapes text that a spreadsheet would otherwise evaluate as a formula. */
function formatCsvValue(value: string | number): string {
  if (typeof value === 'number') return String(value);
  const text = /^[=+\-@\t\r]/.test(value) ? `'${value}` : value;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
