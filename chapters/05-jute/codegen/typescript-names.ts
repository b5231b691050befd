/**
 * Checks that class names are usable in TypeScript. The IDL allows the same class name in two modules of one file, but
 * a generated file has a single namespace, so everything that it declares or imports needs a distinct name.
 */

import { ELEMENT_FUNCTIONS, flattenType } from '#05-jute/codegen/typescript-types.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import type { RecordDeclaration, Schema } from '#05-jute/schema.js';

/** @throws {JuteError} if a class name is reserved or ambiguous in TypeScript */
export function checkNames(schema: Schema): void {
  const records = schema.modules.flatMap((module) => module.records);
  for (const record of records) checkNotReserved(record);

  const owners = new Map<string, RecordDeclaration>();
  for (const record of [...records, ...records.flatMap(recordsUsedBy)]) {
    const owner = owners.get(record.name) ?? record;
    if (owner !== record) {
      throw new JuteError(
        schema.path,
        owner.position,
        `class ${record.name} in module ${owner.module} conflicts with the class of the same name in module ` +
          `${record.module}. Rename one, or move them into separate files that do not reference each other.`,
      );
    }
    owners.set(record.name, record);
  }
}

function recordsUsedBy(record: RecordDeclaration): RecordDeclaration[] {
  const parts = record.fields.flatMap((field) => flattenType(field.type));
  return parts.flatMap((part) => (part.kind === 'record' ? [part.record] : []));
}

function checkNotReserved(record: RecordDeclaration): void {
  if (!RESERVED_NAMES.has(record.name) && !RESERVED_WORDS.has(record.name)) return;
  throw new JuteError(
    record.path,
    record.position,
    `the class name ${record.name} is reserved in the generated TypeScript. Choose another name.`,
  );
}

/** Names that generated code imports or refers to. */
const RESERVED_NAMES: ReadonlySet<string> = new Set([
  'Buffer',
  'Map',
  'RecordType',
  'SessionId',
  'Zxid',
  ...ELEMENT_FUNCTIONS,
]);

const RESERVED_WORDS: ReadonlySet<string> = new Set(
  (
    'any arguments as async await bigint break case catch const continue debugger default delete do else enum eval ' +
    'export extends false finally for function if implements import in instanceof interface let never new null ' +
    'number object of package private protected public return static string super switch symbol this throw true try ' +
    'type typeof undefined unknown var void while with yield'
  ).split(' '),
);
