/** Generates the imports of a generated file: exactly the names that its records use, in Biome's order. */
import { generatedFileName } from '#05-jute/codegen/generated-file-name.js';
import { brandOf, elementFunction, flattenType } from '#05-jute/codegen/typescript-types.js';
import type { FieldDeclaration, RecordDeclaration, Schema, Type } from '#05-jute/schema.js';

/** The line width in this repository's Biome configuration. */
const LINE_WIDTH = 120;

/** @param importPrefix the path prefix for imports of other generated files */
export function importLines(schema: Schema, importPrefix: string): string[] {
  const records = schema.modules.flatMap((module) => module.records);
  const imports = new Map<string, Import>();
  for (const { from, name, typeOnly } of records.flatMap((record) => requiredImportsOf(record, importPrefix))) {
    const entry = imports.get(from) ?? { from, names: new Set<string>(), typeOnly };
    imports.set(from, entry);
    entry.names.add(name);
  }
  return [...imports.values()].sort(compareImports).map(formatImport);
}

interface RequiredImport {
  readonly from: string;
  readonly name: string;
  readonly typeOnly: boolean;
}

interface Import {
  readonly from: string;
  readonly names: Set<string>;
  readonly typeOnly: boolean;
}

function requiredImportsOf(record: RecordDeclaration, importPrefix: string): RequiredImport[] {
  const required: RequiredImport[] = [{ from: '#04-serialization/record-type.js', name: 'RecordType', typeOnly: true }];
  for (const field of record.fields) {
    required.push(...brandImportsOf(field));
    for (const part of flattenType(field.type)) {
      if (part.kind === 'primitive' && part.name === 'buffer') {
        required.push({ from: 'node:buffer', name: 'Buffer', typeOnly: true });
      }
      if (part.kind === 'record' && part.record.path !== record.path) {
        const file = generatedFileName(part.record.path).replace(/\.ts$/, '.js');
        required.push({ from: `${importPrefix}${file}`, name: part.record.name, typeOnly: false });
      }
      for (const name of elementFunctionsOf(part)) {
        required.push({ from: '#05-jute/elements.js', name, typeOnly: false });
      }
    }
  }
  return required;
}

function brandImportsOf({ name, type }: FieldDeclaration): RequiredImport[] {
  const brand = brandOf(type, name);
  if (brand === null) return [];
  return [{ from: '#06-network-protocol/ids.js', name: brand, typeOnly: true }];
}

/** Returns the functions of elements.ts that the code for `type` uses directly, excluding nested types. */
function elementFunctionsOf(type: Type): string[] {
  if (type.kind === 'vector') return primitiveFunctions(type.element);
  if (type.kind !== 'map') return [];
  return ['readMap', 'writeMap', ...primitiveFunctions(type.key), ...primitiveFunctions(type.value)];
}

function primitiveFunctions(element: Type): string[] {
  if (element.kind !== 'primitive') return [];
  return [elementFunction('read', element.name), elementFunction('write', element.name)];
}

function formatImport({ from, names, typeOnly }: Import): string {
  const keyword = typeOnly ? 'import type' : 'import';
  const sorted = [...names].sort();
  const line = `${keyword} { ${sorted.join(', ')} } from '${from}';`;
  if (line.length <= LINE_WIDTH) return line;
  return `${keyword} {\n${sorted.map((name) => `  ${name},\n`).join('')}} from '${from}';`;
}

/** Orders `node:` modules first, then `#` imports, then relative paths. */
function compareImports(a: Import, b: Import): number {
  const rank = ({ from }: Import) => (from.startsWith('node:') ? 0 : from.startsWith('#') ? 1 : 2);
  return rank(a) - rank(b) || (a.from < b.from ? -1 : 1);
}
