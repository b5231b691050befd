/** Lays out a table without borders for a terminal. Color codes take no room, and wide characters take two columns. */
import stringWidth from 'fast-string-width';

export type Row = readonly (string | number)[];

export interface TableOptions {
  /** By column. The last entry also applies to the remaining columns. Default: left. */
  readonly align?: readonly ('left' | 'right')[];
  readonly indent?: string;
}

/** Makes each column as wide as its widest cell, and omits empty columns. Returns one line per row. */
export function formatTable(rows: readonly Row[], { align = [], indent = '' }: TableOptions = {}): string[] {
  const widths = Array.from({ length: Math.max(0, ...rows.map((row) => row.length)) }, (_, column) =>
    Math.max(...rows.map((row) => stringWidth(String(row[column] ?? '')))),
  );
  return rows.map((row) => {
    const cells = widths.flatMap((width, column) => {
      if (width === 0) return [];
      const text = String(row[column] ?? '');
      const padding = ' '.repeat(width - stringWidth(text));
      return (align[column] ?? align.at(-1)) === 'right' ? padding + text : text + padding;
    });
    return (indent + cells.join('  ')).trimEnd();
  });
}
