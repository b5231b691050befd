/**
 * The records that a field may have as its type, at one point of a .jute file: those of the files that it includes, and
 * those above. No two of them have the same qualified name.
 */
import type { JuteError } from '#05-jute/jute-error.js';
import type { Token } from '#05-jute/lexer.js';
import { qualifiedName, type RecordDeclaration, type Schema } from '#05-jute/schema.js';
import type { TokenReader } from '#05-jute/token-reader.js';

export class SymbolTable {
  private readonly tokens: TokenReader;
  private readonly byName = new Map<string, RecordDeclaration>();

  constructor(tokens: TokenReader) {
    this.tokens = tokens;
  }

  /** @param qualified the module and the name: `org.apache.zookeeper.data.Id` */
  get(qualified: string): RecordDeclaration | undefined {
    return this.byName.get(qualified);
  }

  /** From here on fields may use it. */
  add(record: RecordDeclaration): void {
    this.byName.set(qualifiedName(record), record);
  }

  /**
   * Adds the records of another file, and of those that it includes.
   * @param token where it is included
   * @throws {JuteError} two records have the same name
   */
  addAll(schema: Schema, token: Token): void {
    for (const included of schema.includes) this.addAll(included, token);
    for (const record of schema.modules.flatMap((module) => module.records)) {
      if (this.get(qualifiedName(record)) !== record) this.checkNotDeclared(qualifiedName(record), token);
      this.add(record);
    }
  }

  /**
   * @param token the token to blame
   * @throws {JuteError} there is a record of that name already
   */
  checkNotDeclared(qualified: string, token: Token): void {
    const other = this.get(qualified);
    if (other === undefined) return;
    const location = other.path === this.tokens.path ? 'in this file' : `in ${other.path}`;
    const hint = 'Take one of them out, or give it another name.';
    throw this.tokens.error(token, `class ${qualified} is declared already, ${location}. ${hint}`);
  }

  /**
   * The error for a type that is no known record, with advice: perhaps it is in another module, or further down.
   * @param module the one that is being read
   * @param token its first token
   */
  unknownTypeError(qualified: string, module: string, token: Token): JuteError {
    return this.tokens.error(token, `type ${qualified} is not known here. ${this.hintFor(qualified, module)}`);
  }

  private hintFor(qualified: string, module: string): string {
    const name = qualified.slice(qualified.lastIndexOf('.') + 1);
    if (name === this.tokens.currentClassName() && qualified === qualifiedName({ module, name })) {
      return 'A class cannot hold itself: its bytes would never end.';
    }
    const elsewhere = [...this.byName.keys()].find((candidate) => candidate.endsWith(`.${name}`));
    if (elsewhere !== undefined) return `Write ${elsewhere}, if that is the one.`;
    const line = this.tokens.findLaterClassLine(name);
    if (line === null) return `Declare class ${name} above this line, or include the file that does.`;
    return `Class ${name} is declared below, in line ${line}: move it above the class that uses it.`;
  }
}
