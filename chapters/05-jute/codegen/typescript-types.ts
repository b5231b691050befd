/** Maps IDL types to TypeScript types, and to the archive methods that read and write them. */
import type { PrimitiveType } from '#04-serialization/record-type.js';
import { longKind } from '#05-jute/field-types.js';
import type { Type } from '#05-jute/schema.js';

const PRIMITIVES: Readonly<Record<PrimitiveType, { readonly typeScript: string; readonly method: string }>> = {
  byte: { typeScript: 'number', method: 'Byte' },
  boolean: { typeScript: 'boolean', method: 'Boolean' },
  int: { typeScript: 'number', method: 'Int' },
  long: { typeScript: 'bigint', method: 'Long' },
  float: { typeScript: 'number', method: 'Float' },
  double: { typeScript: 'number', method: 'Double' },
  ustring: { typeScript: 'string | null', method: 'String' },
  buffer: { typeScript: 'Buffer | null', method: 'Buffer' },
};

const LONGS = { zxid: 'Zxid', sessionId: 'SessionId', timeMs: 'number', plain: 'bigint' } as const;

/** @param fieldName the name of the field with this type; omitted for a vector or map element */
export function typeScriptType(type: Type, fieldName?: string): string {
  switch (type.kind) {
    case 'primitive':
      if (type.name === 'long' && fieldName !== undefined) return LONGS[longKind(fieldName)];
      return PRIMITIVES[type.name].typeScript;
    case 'vector': {
      const element = typeScriptType(type.element);
      return element.endsWith(' | null') ? `(${element})[] | null` : `${element}[] | null`;
    }
    case 'map':
      return `Map<${typeScriptType(type.key)}, ${typeScriptType(type.value)}>`;
    case 'record':
      return type.record.name;
  }
}

/** Returns the branded type of a field, `Zxid` or `SessionId`, or null if it has none. */
export function brandOf(type: Type, fieldName: string): string | null {
  const name = typeScriptType(type, fieldName);
  return name === LONGS.zxid || name === LONGS.sessionId ? name : null;
}

/**
 * Returns the name of the archive method for a primitive type, without the `read` or `write` prefix: `String` for a
 * ustring.
 * @param fieldName the name of the field with this type, which determines whether a long is read and written as a
 * number
 */
export function archiveMethod(type: PrimitiveType, fieldName?: string): string {
  const isTime = type === 'long' && fieldName !== undefined && longKind(fieldName) === 'timeMs';
  return isTime ? 'LongNumber' : PRIMITIVES[type].method;
}

/** Returns the name of the function in elements.ts for a primitive element, such as `writeUstring`. */
export function elementFunction(verb: 'read' | 'write', type: PrimitiveType): string {
  return `${verb}${type.charAt(0).toUpperCase()}${type.slice(1)}`;
}

/** Every name that generated code may import from elements.ts. */
export const ELEMENT_FUNCTIONS: readonly string[] = [
  'readMap',
  'writeMap',
  ...(Object.keys(PRIMITIVES) as PrimitiveType[]).flatMap((type) => [
    elementFunction('read', type),
    elementFunction('write', type),
  ]),
];

/** Returns a type and all its nested element, key and value types. It does not descend into record fields. */
export function flattenType(type: Type): Type[] {
  if (type.kind === 'vector') return [type, ...flattenType(type.element)];
  if (type.kind === 'map') return [type, ...flattenType(type.key), ...flattenType(type.value)];
  return [type];
}
