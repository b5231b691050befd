/**
 * Generates the TypeScript file for a schema, using jute-compiler.ts for the code of each field. Each class becomes an
 * interface for the plain object, and a `RecordType` of the same name that serializes and deserializes it.
 *
 * `write` and `read` run for every client request, so they are straight-line code with one archive call per field. The
 * `fields` table provides reflection for code that is not performance-critical.
 *
 * The output matches Biome's formatting.
 */
import { baseName } from '#05-jute/codegen/generated-file-name.js';
import { importLines } from '#05-jute/codegen/typescript-imports.js';
import { checkNames } from '#05-jute/codegen/typescript-names.js';
import { typeScriptType } from '#05-jute/codegen/typescript-types.js';
import { fieldType, readField, writeField } from '#05-jute/jute-compiler.js';
import type { Comment, FieldDeclaration, RecordDeclaration, Schema } from '#05-jute/schema.js';

export interface GeneratorOptions {
  /** The path prefix for imports between generated files, such as `#05-jute/records/`. */
  readonly importPrefix: string;
  /** The command that regenerates the file, named in its header comment. */
  readonly command: string;
}

/**
 * @returns the contents of the generated file
 * @throws {JuteError} if a class name is reserved or ambiguous in TypeScript
 * @apache org.apache.jute.compiler.JavaGenerator
 */
export function generateTypeScript(schema: Schema, options: GeneratorOptions): string {
  checkNames(schema);
  const records = schema.modules.flatMap((module) => module.records);
  return [
    ...headerComment(schema, options.command),
    ...importLines(schema, options.importPrefix),
    '',
    records.map(generateRecord).join('\n\n'),
    '',
  ].join('\n');
}

// ------------------------------------------------------------------------------------------------ records

function generateRecord(record: RecordDeclaration): string {
  const { name } = record;
  return [
    ...docComment([...record.comment, ...apacheTag(record)], ''),
    `export interface ${name} {`,
    ...record.fields.flatMap((field) => [
      ...docComment(field.comment, '  '),
      `  ${field.name}: ${typeScriptType(field.type, field.name)};`,
    ]),
    '}',
    '',
    `export const ${name}: RecordType<${name}> = {`,
    `  name: '${name}',`,
    ...fieldTable(record.fields),
    '  write(archive, record) {',
    ...record.fields.map((field) => `    ${writeField(field)};`),
    '  },',
    '  read(archive) {',
    '    return {',
    ...record.fields.map((field) => `      ${field.name}: ${readField(field)},`),
    '    };',
    '  },',
    '};',
  ].join('\n');
}

function fieldTable(fields: readonly FieldDeclaration[]): string[] {
  const entries = fields.map((field) => `{ name: '${field.name}', type: ${fieldType(field.type)} }`);
  if (entries.length === 1) return [`  fields: [${entries[0]}],`];
  return ['  fields: [', ...entries.map((entry) => `    ${entry},`), '  ],'];
}

// ------------------------------------------------------------------------------------------------ comments

function headerComment(schema: Schema, command: string): string[] {
  const generated = [
    `Generated from ${baseName(schema.path)}.jute. Do not edit. To regenerate, run:`,
    `    ${command}`,
  ];
  const comments = schema.modules.map((module) => module.comment).filter((comment) => comment.length > 0);
  return docComment([...generated, '', ...comments.flatMap((comment) => [...comment, ''])].slice(0, -1), '');
}

function docComment(lines: Comment, indent: string): string[] {
  if (lines.length === 0) return [];
  if (lines.length === 1) return [`${indent}/** ${escapeComment(lines[0] as string)} */`];
  return [`${indent}/**`, ...commentBodyLines(lines, indent), `${indent} */`];
}

function commentBodyLines(lines: Comment, indent: string): string[] {
  return lines.map((line) => (line === '' ? `${indent} *` : `${indent} * ${escapeComment(line)}`));
}

/** Escapes the comment terminator, so that a .jute comment cannot close the generated comment early. */
function escapeComment(line: string): string {
  return line.replaceAll('*/', '*\\/');
}

/** Returns the tag that lists one of Apache's records in the table of Apache counterparts. */
function apacheTag(record: RecordDeclaration): string[] {
  const prefix = 'org.apache.zookeeper.';
  if (!record.module.startsWith(prefix)) return [];
  const tag = `@apache ${record.module.slice(prefix.length)}.${record.name}`;
  return record.comment.length === 0 ? [tag] : ['', tag];
}
