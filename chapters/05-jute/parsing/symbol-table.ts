/**
 * The symbol table: the records that are in scope at the current point of a .jute file. These are the records of
 * included files and those declared earlier in the file. Qualified names are unique.
 */

import type { Token } from '#05-jute/lexer.js';
import type { JuteError } from '#05-jute/parsing/jute-error.js';
import { qualifiedName, type RecordDeclaration, type Schema } from '#05-jute/schema.js';
import type { TokenReader } from '#05-jute/token-reader.js';

export class SymbolTable {
  private readonly tokens: TokenReader;
  private readonly byName = new Map<string, RecordDeclaration>();

  constructor(tokens: TokenReader) {
    this.tokens = tokens;
  }

  /** @param qualified the fully qualified name, such as `org.apache.zookeeper.data.Id` */
  get(qualified: string): RecordDeclaration | undefined {
    return this.byName.get(qualified);
  }

  /** Brings a record into scope for the fields that follow. */
  add(record: RecordDeclaration): void {
    this.byName.set(qualifiedName(record), record);
  }

  /**
   * Adds the records of an included file, and of the files that it includes.
   * @param token the position of the include, for error messages
   * @throws {JuteError} if two records have the same qualified name
   */
  addAll(schema: Schema, token: Token): void {
    for (const included of schema.includes) this.addAll(included, token);
    for (const record of schema.modules.flatMap((module) => module.records)) {
      if (this.get(qualifiedName(record)) !== record) this.checkNotDeclared(qualifiedName(record), token);
      this.add(record);
    }
  }

  /**
   * @param token where to report the error
   * @throws {JuteError} if a record with this qualified name is already declared
   */
  checkNotDeclared(qualified: string, token: Token): void {
    const other = this.get(qualified);
    if (other === undefined) return;
    const location = other.path === this.tokens.path ? 'in this file' : `in ${other.path}`;
    const hint = 'Remove or rename one of them.';
    throw this.tokens.error(token, `class ${qualified} is already declared ${location}. ${hint}`);
  }

  /**
   * Creates the error for an unknown record type. It includes a hint, for example if the class is in another module or
   * is declared later.
   * @param module the name of the module being parsed
   * @param token the first token of the type name
   */
  unknownTypeError(qualified: string, module: string, token: Token): JuteError {
    return this.tokens.error(token, `unknown type ${qualified}. ${this.hintFor(qualified, module)}`);
  }

  private hintFor(qualified: string, module: string): string {
    const name = qualified.slice(qualified.lastIndexOf('.') + 1);
    if (name === this.tokens.currentClassName() && qualified === qualifiedName({ module, name })) {
      return 'A class cannot contain itself, because its encoding would be infinite.';
    }
    const elsewhere = [...this.byName.keys()].find((candidate) => candidate.endsWith(`.${name}`));
    if (elsewhere !== undefined) return `Did you mean ${elsewhere}?`;
    const line = this.tokens.findLaterClassLine(name);
    if (line === null) return `Declare class ${name} above this line, or include the file that declares it.`;
    return `Class ${name} is declared later, on line ${line}. Move it above the class that uses it.`;
  }
}
