/** Comma-separated values, as RFC 4180 has them. */

export const formatCsvLine = (values: readonly (string | number)[]): string =>
  `${values.map(formatCsvValue).join(',')}\r\n`;

/** A sheet that opens the file must not take what a student has written for a formula. */
function formatCsvValue(value: string | number): string {
  if (typeof value === 'number') return String(value);
  const text = /^[=+\-@\t\r]/.test(value) ? `'${value}` : value;
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
