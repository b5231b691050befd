/** Pretty-prints JSON. Unlike `JSON.stringify`, it writes a bigint as a number with full precision. */
export function formatJson(value: unknown, indent = ''): string {
  const inner = `${indent}  `;
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value))
    return enclose(
      '[',
      value.map((item) => inner + formatJson(item, inner)),
      `${indent}]`,
    );
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null';
  const entries = Object.entries(value).map(
    ([name, item]) => `${inner}${JSON.stringify(name)}: ${formatJson(item, inner)}`,
  );
  return enclose('{', entries, `${indent}}`);
}

const enclose = (start: string, items: readonly string[], end: string): string =>
  items.length === 0 ? start + end.trimStart() : `${start}\n${items.join(',\n')}\n${end}`;
