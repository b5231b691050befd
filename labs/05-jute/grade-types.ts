/** Helpers that build syntax tree types and records without the parser. */
import type { PrimitiveType } from '#04-serialization/record-type.js';
import { qualifiedName, type RecordDeclaration, type Type } from '#05-jute/schema.js';

/** The module in which the checks parse their input. */
export const MODULE = 'shop';

export const POSITION = { line: 1, column: 1 };

export const primitive = (name: PrimitiveType): Type => ({ kind: 'primitive', name });
export const vectorOf = (element: Type): Type => ({ kind: 'vector', element });
export const mapOf = (key: Type, value: Type): Type => ({ kind: 'map', key, value });
export const typeOf = (record: RecordDeclaration): Type => ({ kind: 'record', record });

export function recordNamed(module: string, name: string): RecordDeclaration {
  const fields = [{ name: 'left', position: POSITION, type: primitive('int'), comment: [] }];
  return { name, module, path: 'other.jute', position: POSITION, comment: [], fields };
}

/** Formats a type in Jute syntax. Records from other modules get qualified names. */
export function formatType(type: Type): string {
  switch (type?.kind) {
    case 'primitive':
      return type.name;
    case 'vector':
      return `vector<${formatType(type.element)}>`;
    case 'map':
      return `map<${formatType(type.key)}, ${formatType(type.value)}>`;
    case 'record':
      return type.record.module === MODULE ? type.record.name : qualifiedName(type.record);
    default:
      return `an invalid type: ${String(type)}`;
  }
}
