/**
 * Formats a record as one line of comma-separated fields, as Apache's logs and tools do.
 *
 *     boolean     T, F
 *     number      decimal; a float or double always has a decimal point
 *     ustring     ' followed by the text; NUL, LF, CR, comma, } and % are escaped as %00 %0A %0D %2C %7D %25
 *     buffer      # followed by each byte in hex
 *     vector      v{…}
 *     map         m{key,value,…}
 *     record      s{…}; the outermost record has no braces and ends with a newline
 *
 * The format is for display only and cannot be parsed back. A null buffer or vector looks like an empty one, and byte
 * boundaries are ambiguous: a byte below 16 has one digit, and one above 127 has eight because Java sign-extends it.
 */
import type { FieldType, PrimitiveType, RecordType } from '#04-serialization/record-type.js';
import { compareKeys, type MapKey } from '#05-jute/elements.js';

/**
 * @returns the line, including the trailing newline
 * @apache org.apache.jute.ToStringOutputArchive
 */
export function formatRecord<T>(type: RecordType<T>, record: T): string {
  return `${formatFields(type, record)}\n`;
}

function formatFields(type: Pick<RecordType<unknown>, 'fields'>, record: unknown): string {
  const values = record as Readonly<Record<string, unknown>>;
  return type.fields.map((field) => formatValue(field.type, values[field.name])).join(',');
}

function formatValue(type: FieldType, value: unknown): string {
  if (typeof type === 'string') return PRIMITIVE_FORMATTERS[type](value as never);
  if ('record' in type) return `s{${formatFields(type.record(), value)}}`;
  if ('vector' in type) {
    const elements = (value as readonly unknown[] | null) ?? [];
    return `v{${elements.map((element) => formatValue(type.vector, element)).join(',')}}`;
  }
  const [keyType, valueType] = type.map;
  const entries = [...(value as ReadonlyMap<MapKey, unknown>)].sort(([a], [b]) => compareKeys(a, b));
  return `m{${entries.flatMap(([key, mapped]) => [formatValue(keyType, key), formatValue(valueType, mapped)]).join(',')}}`;
}

const PRIMITIVE_FORMATTERS: Readonly<Record<PrimitiveType, (value: never) => string>> = {
  byte: (value: number) => String(value),
  boolean: (value: boolean) => (value ? 'T' : 'F'),
  int: (value: number) => String(value),
  long: (value: bigint | number) => String(value),
  float: (value: number) => formatFloatingPoint(Math.fround(value)),
  double: formatFloatingPoint,
  ustring: formatString,
  buffer: formatBuffer,
};

const ESCAPES: Readonly<Record<string, string>> = {
  '\0': '%00',
  '\n': '%0A',
  '\r': '%0D',
  ',': '%2C',
  '}': '%7D',
  '%': '%25',
};

function formatString(value: string | null): string {
  if (value === null) return '';
  return `'${value.replace(/[\0\n\r,}%]/g, (character) => ESCAPES[character] as string)}`;
}

function formatBuffer(value: Uint8Array | null): string {
  if (value === null || value.length === 0) return '';
  return `#${Array.from(value, (byte) => (((byte << 24) >> 24) >>> 0).toString(16)).join('')}`;
}

/**
 * Formats a double as Java 19 and later do: in plain notation from 0.001 up to 10^7, otherwise in scientific notation,
 * and always with at least two digits.
 */
function formatFloatingPoint(value: number): string {
  if (Object.is(value, -0)) return '-0.0';
  const size = Math.abs(value);
  if (!Number.isFinite(value)) return String(value);
  if (size === 0 || (size >= 1e-3 && size < 1e7)) return Number.isInteger(value) ? `${value}.0` : String(value);
  const shortest = value.toExponential();
  const [digits, exponent] = (shortest.includes('.') ? shortest : value.toExponential(1)).split('e');
  return `${digits}E${Number(exponent)}`;
}
