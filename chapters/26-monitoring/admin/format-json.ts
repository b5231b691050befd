/**
 * Pretty-prints JSON in the layout of Jackson, Apache's JSON library, because scripts search for text such as
 * `"error" : null`.
 *
 * @apache server.admin.JsonOutputter
 */
import { PathMap } from '#01-data-model/path-map.js';
import { formatDecimal } from '#26-monitoring/four-letter-words/text-format.js';
import { printableJson } from '#runtime/printable.js';

/** A number that is written with a decimal point even if it is whole, like a Java `double`. */
export class Decimal {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** Unlike `JSON.stringify`, it writes a bigint as a number with full precision. */
export function formatJson(value: unknown, indent = ''): string {
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'string') return quote(value);
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  if (value instanceof Decimal) return formatDecimal(value.value);
  if (Array.isArray(value)) return `[${value.map((item) => ` ${formatJson(item, indent)}`).join(',')} ]`;
  const inner = `${indent}  `;
  const entries = value instanceof Map || value instanceof PathMap ? [...value] : Object.entries(value);
  const lines = entries.map(([name, item]) => `${inner}${quote(String(name))} : ${formatJson(item, inner)}`);
  return lines.length === 0 ? '{ }' : `{\n${lines.join(',\n')}\n${indent}}`;
}

/** Jackson writes the digits of an escape in uppercase. */
const quote = (text: string): string =>
  printableJson(text).replace(/\\(?:u(.{4})|.)/g, (sequence, digits?: string) =>
    digits ? `\\u${digits.toUpperCase()}` : sequence,
  );
