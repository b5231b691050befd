/**
 * The core of the Jute compiler: a parser that builds the syntax tree defined in schema.ts, and a code generator that
 * turns a type from that tree into the calls that write and read it. Tokenizing, file layout, comments and imports are
 * handled in other files.
 *
 * A record must be declared before any field that uses it. Schemas therefore have no cycles, and every record has a
 * finite minimum size.
 */
import type { PrimitiveType } from '#04-serialization/record-type.js';
import { archiveMethod, brandOf, elementFunction } from '#05-jute/codegen/typescript-types.js';
import type { SymbolTable } from '#05-jute/parsing/symbol-table.js';
import {
  type FieldDeclaration,
  type Module,
  qualifiedName,
  type RecordDeclaration,
  type Type,
} from '#05-jute/schema.js';
import { describeToken, type TokenReader } from '#05-jute/token-reader.js';

// ------------------------------------------------------------------------------------------------------ parsing

const PRIMITIVE_TYPES: ReadonlySet<string> = new Set<PrimitiveType>([
  'byte',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'ustring',
  'buffer',
]);

const MODULE_SYNTAX = 'The syntax of a module is: module name { class … }';
const CLASS_SYNTAX = 'The syntax of a class is: class Name { type name; … }';
const FIELD_SYNTAX = 'The syntax of a field is: type name;';
const VECTOR_SYNTAX = 'The syntax of a vector is: vector<type>';
const MAP_SYNTAX = 'The syntax of a map is: map<key type, value type>';

/**
 * A recursive descent parser for modules, with one method per grammar rule. Each method starts at the first token of
 * its construct and returns after consuming the last, or throws a `JuteError` that points to the invalid token. The
 * parameter `module` is the name of the module being parsed.
 */
export class RecordParser {
  private readonly tokens: TokenReader;
  private readonly symbols: SymbolTable;

  /** @param symbols the records of the included files; the parser adds the records that it parses */
  constructor(tokens: TokenReader, symbols: SymbolTable) {
    this.tokens = tokens;
    this.symbols = symbols;
  }

  module(): Module {
    const comment = this.tokens.expect('module', '').commentBefore;
    const name = this.tokens.expectDottedName(MODULE_SYNTAX);
    this.tokens.expect('{', MODULE_SYNTAX);
    const records: RecordDeclaration[] = [];
    do {
      records.push(this.record(name));
    } while (this.tokens.peek().kind === 'class');
    this.tokens.expect('}', 'Close the module with }, or start another class.');
    return { name, comment, records };
  }

  /**
   * Parses a type: a primitive, `vector<type>`, `map<type, type>` or a record's name. The next token decides which.
   *
   * @lab 05.1
   */
  type(module: string): Type {
    const token = this.tokens.peek();
    if (token.kind === 'vector') return this.vector(module);
    if (token.kind === 'map') return this.map(module);
    if (token.kind === 'identifier') return this.recordType(module);
    if (!PRIMITIVE_TYPES.has(token.kind)) {
      const types = [...PRIMITIVE_TYPES].join(', ');
      throw this.tokens.unexpected(token, 'a type', `Valid types are ${types}, vector<…>, map<…, …> and class names.`);
    }
    this.tokens.expect(token.kind, '');
    return { kind: 'primitive', name: token.kind as PrimitiveType };
  }

  /** @lab 05.1 helper */
  private vector(module: string): Type {
    this.tokens.expect('vector', '');
    this.tokens.expect('<', VECTOR_SYNTAX);
    const element = this.type(module);
    this.tokens.expect('>', VECTOR_SYNTAX);
    return { kind: 'vector', element };
  }

  /**
   * Zoowalk only: a key is a primitive other than `buffer`, because entries are written in key order.
   *
   * @lab 05.1 helper
   */
  private map(module: string): Type {
    this.tokens.expect('map', '');
    this.tokens.expect('<', MAP_SYNTAX);
    const keyToken = this.tokens.peek();
    const key = this.type(module);
    if (key.kind !== 'primitive' || key.name === 'buffer') {
      throw this.tokens.error(
        keyToken,
        `found ${describeToken(keyToken)} as a map key, expected a number, a boolean or a ustring, because map entries ` +
          'are written in key order. Use a vector of records that hold a key and a value instead.',
      );
    }
    this.tokens.expect(',', MAP_SYNTAX);
    const value = this.type(module);
    this.tokens.expect('>', MAP_SYNTAX);
    return { kind: 'map', key, value };
  }

  /**
   * Parses the name of a record, and looks it up among those declared so far. A name with dots is fully qualified, like
   * `org.apache.zookeeper.data.Id`, and any other belongs to the current module.
   *
   * @lab 05.2
   */
  recordType(module: string): Type {
    const token = this.tokens.peek();
    const name = this.tokens.expectDottedName('');
    const qualified = name.includes('.') ? name : qualifiedName({ module, name });
    const record = this.symbols.get(qualified);
    if (record === undefined) throw this.symbols.unknownTypeError(qualified, module, token);
    return { kind: 'record', record };
  }

  /**
   * Parses a field: `type name;`. Zoowalk only: the comments above and after it are kept for the generated code.
   *
   * @lab 05.3
   */
  field(module: string): FieldDeclaration {
    const first = this.tokens.peek();
    const type = this.type(module);
    const { text: name, position } = this.tokens.expect('identifier', FIELD_SYNTAX);
    const end = this.tokens.expect(';', `Add ; after the field ${name}.`);
    return { name, position, type, comment: [...first.commentBefore, ...end.commentAfter] };
  }

  /**
   * Parses a class: `class Name { field+ }`.
   *
   * @lab 05.3
   */
  record(module: string): RecordDeclaration {
    const start = this.tokens.expect('class', 'A module must contain at least one class: class Name { type name; … }');
    const nameToken = this.tokens.expect('identifier', CLASS_SYNTAX);
    const { text: name, position } = nameToken;
    this.symbols.checkNotDeclared(qualifiedName({ module, name }), nameToken);
    this.tokens.expect('{', CLASS_SYNTAX);
    const fields = this.fields(module, name);
    this.tokens.expect('}', '');
    const record = { name, module, path: this.tokens.path, position, comment: start.commentBefore, fields };
    // The class comes into scope only now, so its own fields cannot refer to it and a schema has no cycles.
    this.symbols.add(record);
    return record;
  }

  /** @lab 05.3 helper */
  private fields(module: string, record: string): FieldDeclaration[] {
    const end = this.tokens.peek();
    if (end.kind === '}') {
      throw this.tokens.error(end, `class ${record} is empty, expected at least one field. ${CLASS_SYNTAX}`);
    }
    const fields: FieldDeclaration[] = [];
    const fieldLines = new Map<string, number>();
    do {
      const field = this.field(module);
      const line = fieldLines.get(field.name);
      if (line !== undefined) {
        const hint = 'Rename one of them.';
        throw this.tokens.error(field, `class ${record} already has a field ${field.name}, on line ${line}. ${hint}`);
      }
      fieldLines.set(field.name, field.position.line);
      fields.push(field);
    } while (this.tokens.peek().kind !== '}');
    return fields;
  }
}

// ---------------------------------------------------------------------------------------------- code generation

/** Generates the type's descriptor for `RecordType.fields`, such as `{ vector: 'ustring' }`. */
export function fieldType(type: Type): string {
  switch (type.kind) {
    case 'primitive':
      return `'${type.name}'`;
    case 'vector':
      return `{ vector: ${fieldType(type.element)} }`;
    case 'map':
      return `{ map: [${fieldType(type.key)}, ${fieldType(type.value)}] }`;
    case 'record':
      return `{ record: () => ${type.record.name} }`;
  }
}

/**
 * Generates the call that writes a field of `record` to `archive`:
 *
 *     a primitive    archive.writeString(record.a)
 *     a record       ACL.write(archive, record.b)
 *     a vector       archive.writeVector(record.c, writeUstring)
 *     a map          writeMap(archive, record.d, writeUstring, ACL.write)
 *
 * @lab 05.4
 */
export function writeField({ name, type }: FieldDeclaration): string {
  return writeValue(type, 'archive', `record.${name}`, name);
}

/**
 * @param fieldName the name of the field that holds the value; omitted for a vector or map element
 * @lab 05.4 helper
 */
function writeValue(type: Type, archive: string, value: string, fieldName?: string): string {
  switch (type.kind) {
    case 'primitive':
      return `${archive}.write${archiveMethod(type.name, fieldName)}(${value})`;
    case 'vector':
      return `${archive}.writeVector(${value}, ${elementWriter(type.element)})`;
    case 'map':
      return `writeMap(${archive}, ${value}, ${elementWriter(type.key)}, ${elementWriter(type.value)})`;
    case 'record':
      return `${type.record.name}.write(${archive}, ${value})`;
  }
}

/**
 * Generates the function that writes one element. Primitives and records already have one, so only a nested vector or
 * map needs a closure.
 *
 * @lab 05.4 helper
 */
function elementWriter(type: Type): string {
  if (type.kind === 'primitive') return elementFunction('write', type.name);
  if (type.kind === 'record') return `${type.record.name}.write`;
  return `(a, value) => ${writeValue(type, 'a', 'value')}`;
}

/**
 * Generates the expression that reads a field from `archive`, the inverse of `writeField`. A `Zxid` or `SessionId` is a
 * plain long on the wire, so it is cast to its branded type: `archive.readLong() as Zxid`.
 *
 * @lab 05.5
 */
export function readField({ name, type }: FieldDeclaration): string {
  const brand = brandOf(type, name);
  const code = readValue(type, 'archive', name);
  return brand === null ? code : `${code} as ${brand}`;
}

/**
 * @param fieldName the name of the field that holds the value; omitted for a vector or map element
 * @lab 05.5 helper
 */
function readValue(type: Type, archive: string, fieldName?: string): string {
  switch (type.kind) {
    case 'primitive':
      return `${archive}.read${archiveMethod(type.name, fieldName)}()`;
    case 'vector':
      return `${archive}.readVector(${elementReader(type.element)})`;
    case 'map':
      return `readMap(${archive}, ${elementReader(type.key)}, ${elementReader(type.value)})`;
    case 'record':
      return `${type.record.name}.read(${archive})`;
  }
}

/** @lab 05.5 helper */
function elementReader(type: Type): string {
  if (type.kind === 'primitive') return elementFunction('read', type.name);
  if (type.kind === 'record') return `${type.record.name}.read`;
  return `(a) => ${readValue(type, 'a')}`;
}
