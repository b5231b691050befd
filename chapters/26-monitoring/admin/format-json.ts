/**
 * Pretty-prints JSON in the layout of Jackson, Apache's JSON library, because scripts search for text such as
 * `"error" : null`.
 *
 * @apache server.admin.JsonOutputter
 */
import { formatDecimal } from '#26-monitoring/four-letter-words/text-format.js';
import { printableJson } from '#runtime/printable.js';

/** A `Map`, or any other iterable but an array. */
type Entries = Iterable<[unknown, unknown]>;

/** A number that is written with a decimal point even if it is whole, like a Java `double`. */
export class Decimal {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** Unlike `JSON.stringify`, it writes a bigint as a number with full precision, and yields the text in parts. */
export function* formatJson(value: unknown, indent = ''): Generator<string> {
  if (typeof value === 'bigint') yield String(value);
  else if (typeof value === 'string') yield quote(value);
  else if (typeof value !== 'object' || value === null) yield JSON.stringify(value) ?? 'null';
  else if (value instanceof Decimal) yield formatDecimal(value.value);
  else if (Array.isArray(value)) yield* formatArray(value, indent);
  else yield* formatObject(Symbol.iterator in value ? (value as Entries) : Object.entries(value), indent);
}

function* formatArray(items: readonly unknown[], indent: string): Generator<string> {
  yield '[';
  for (const [index, item] of items.entries()) {
    yield index === 0 ? ' ' : ', ';
    yield* formatJson(item, indent);
  }
  yield ' ]';
}

function* formatObject(entries: Entries, indent: string): Generator<string> {
  const inner = `${indent}  `;
  let isEmpty = true;
  for (const [name, item] of entries) {
    yield `${isEmpty ? '{' : ','}\n${inner}${quote(String(name))} : `;
    yield* formatJson(item, inner);
    isEmpty = false;
  }
  yield isEmpty ? '{ }' : `\n${indent}}`;
}

/** Jackson writes the digits of an escape in uppercase. */
const quote = (text: string): string =>
  printableJson(text).replace(/\\(?:u(.{4})|.)/g, (sequence, digits?: string) =>
    digits ? `\\u${digits.toUpperCase()}` : sequence,
  );
