/** The two building blocks of a report: text beside a label, and a horizontal rule with a title. */
import { type Theme, truncate, wrap } from './theme.js';

const INDENT = 13;

/** The columns beside a label. */
export const labeledWidth = ({ terminal }: Theme): number => terminal.width - INDENT - 3;

export function formatLabeled(
  label: string,
  texts: readonly string[],
  theme: Theme,
  style: (text: string) => string = (text) => text,
): string[] {
  const lines = texts.flatMap((text) => wrap(text, labeledWidth(theme)));
  return lines.map(
    (line, index) => `  ${index === 0 ? theme.bold(label.padEnd(INDENT)) : ' '.repeat(INDENT)} ${style(line)}`,
  );
}

export function formatRule(title: string, theme: Theme): string {
  const { symbols, terminal } = theme;
  const text = ` ${truncate(title, terminal.width - 8)} `;
  return `${symbols.rule.repeat(2)}${theme.bold(text)}${symbols.rule.repeat(Math.max(2, terminal.width - text.length - 2))}`;
}
