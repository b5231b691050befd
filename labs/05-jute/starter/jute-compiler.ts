/**
 * The core of the Jute compiler: a parser that builds the syntax tree defined in schema.ts, and a code generator that
 * turns a type from that tree into the calls that write and read it. Tokenizing, file layout, comments and imports are
 * handled in other files.
 *
 * A record must be declared before any field that uses it. Schemas therefore have no cycles, and every record has a
 * finite minimum size.
 */
// @lab-imports: only the modules that this starter imports, and the lab library (see labs/README.md).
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
 * its construct and returns after consuming the last.
 *
 * Every method throws a `JuteError` positioned at the first invalid token. There is one exception: if a field with a
 * duplicate name or a map key of an invalid type contains a second error, such as a missing semicolon, either error may
 * be reported. The wording of an error is up to you.
 *
 * The cost of parsing a class must not depend on the number of other classes.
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
   * Parses a type: a keyword in `PRIMITIVE_TYPES`, `vector<type>`, `map<type, type>`, or the name of a record, which
   * `recordType` parses.
   *
   * Map entries are written in key order, so a map key must be a primitive type other than `buffer`. Any other key type
   * is an error, reported at the first token of the key.
   * @param module the name of the module being parsed
   * @throws {JuteError} if the type is missing or incomplete
   * @lab 05.1
   */
  type(module: string): Type {
    throw new Error('lab 05.1 is not written yet: RecordParser.type');
  }

  /**
   * Parses the name of a record that is already in `symbols`. A name with dots is fully qualified, like
   * `org.apache.zookeeper.data.Id`. A name without dots refers to the current module, never to another one. The
   * returned type references the declaration object from the symbol table, not a copy.
   * @param module the name of the module being parsed
   * @throws {JuteError} at the first token of the name, if the record is unknown; `symbols.unknownTypeError` creates
   * such an error
   * @lab 05.2
   */
  recordType(module: string): Type {
    throw new Error('lab 05.2 is not written yet: RecordParser.recordType');
  }

  /**
   * Parses a field: a type, a name and a semicolon. The field's comment consists of the comment before its first token,
   * followed by the comment after its semicolon. Most fields have only one of them, or neither.
   * @param module the name of the module being parsed
   * @throws {JuteError} if the type, the name or the semicolon is missing
   * @lab 05.3
   */
  field(module: string): FieldDeclaration {
    throw new Error('lab 05.3 is not written yet: RecordParser.field');
  }

  /**
   * Parses a class: the keyword `class`, a name, and one or more fields in braces. The class is added to `symbols` as
   * soon as it is complete and no earlier, so its own fields cannot refer to it. Its comment is the one before the
   * keyword `class`.
   * @param module the name of the module being parsed
   * @returns the declaration, whose position is that of its name
   * @throws {JuteError} if the name is already declared (`symbols.checkNotDeclared`, at the name), if the class has no
   * fields (at the closing brace), if two fields have the same name (at the second name), or if a token is missing
   * @lab 05.3
   */
  record(module: string): RecordDeclaration {
    throw new Error('lab 05.3 is not written yet: RecordParser.record');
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
 * Generates the call that writes a field of `record` to `archive`. For fields named a, b, c and d:
 *
 *     a primitive type    archive.writeString(record.a)                         see archiveMethod
 *     a record            ACL.write(archive, record.b)
 *     a vector            archive.writeVector(record.c, writeUstring)           see elementFunction
 *     a map               writeMap(archive, record.d, writeUstring, ACL.write)
 *
 * Vectors and maps take a function `(archive, value) => …` that writes one element. For a primitive element, pass the
 * function from elements.ts, and for a record, its own `write`; do not generate a closure for either. Only an element
 * that is itself a vector or a map needs a closure: `(a, value) => …`, whose body is the call that writes `value` to
 * `a`.
 * @returns the call, without a trailing semicolon
 * @lab 05.4
 */
export function writeField({ name, type }: FieldDeclaration): string {
  throw new Error('lab 05.4 is not written yet: writeField');
}

/**
 * Generates the expression that reads a field from `archive`. It is the inverse of `writeField` and has the same four
 * forms:
 *
 *     archive.readString()     ACL.read(archive)     archive.readVector(readUstring)     readMap(archive, readUstring, ACL.read)
 *
 * An element that is itself a vector or a map needs a closure, `(a) => …`. A `Zxid` or `SessionId` field is read as a
 * plain long and cast to its branded type, as in `archive.readLong() as Zxid`; see `brandOf`.
 *
 * @lab 05.5
 */
export function readField({ name, type }: FieldDeclaration): string {
  throw new Error('lab 05.5 is not written yet: readField');
}
