/**
 * The file-level parser for .jute files, which handles includes and the sequence of modules. jute-compiler.ts parses
 * the contents of a module.
 */
import { RecordParser } from '#05-jute/jute-compiler.js';
import { SymbolTable } from '#05-jute/parsing/symbol-table.js';
import type { Module, Schema } from '#05-jute/schema.js';
import { TokenReader } from '#05-jute/token-reader.js';

export interface Source {
  /** Identifies the file, and appears in error messages. */
  readonly path: string;
  readonly text: string;
}

/**
 * Resolves an `include` directive.
 * @param includedPath the path between the quotes
 * @param fromPath the path of the including file
 * @returns null if the file does not exist
 */
export type ResolveInclude = (includedPath: string, fromPath: string) => Source | null;

/**
 * Parses a file and the files that it includes.
 * @param parsed a cache of parsed files by path; newly parsed files are added to it
 * @throws {JuteError} for a syntax error, or a reference to an unknown type or file
 * @apache org.apache.jute.compiler.generated.Rcc
 */
export function parseJute(source: Source, resolveInclude: ResolveInclude, parsed = new Map<string, Schema>()): Schema {
  return new FileParser(source, { resolveInclude, parsed, includeStack: [] }).file();
}

interface Context {
  readonly resolveInclude: ResolveInclude;
  readonly parsed: Map<string, Schema>;
  /** The paths of the files being parsed, from the outermost to the current one. */
  readonly includeStack: readonly string[];
}

class FileParser {
  private readonly context: Context;
  private readonly tokens: TokenReader;
  private readonly symbols: SymbolTable;
  private readonly records: RecordParser;

  constructor(source: Source, context: Context) {
    this.context = { ...context, includeStack: [...context.includeStack, source.path] };
    this.tokens = new TokenReader(source.path, source.text);
    this.symbols = new SymbolTable(this.tokens);
    this.records = new RecordParser(this.tokens, this.symbols);
  }

  file(): Schema {
    const includes: Schema[] = [];
    const modules: Module[] = [];
    do {
      const token = this.tokens.peek();
      if (token.kind === 'include') {
        const included = this.include();
        if (!includes.includes(included)) includes.push(included);
      } else if (token.kind === 'module') {
        modules.push(this.records.module());
      } else {
        const hint = 'Classes must be inside a module: module name { class … }';
        throw this.tokens.unexpected(token, "'include' or 'module'", hint);
      }
    } while (this.tokens.peek().kind !== 'end of file');
    const schema: Schema = { path: this.tokens.path, includes, modules };
    this.context.parsed.set(schema.path, schema);
    return schema;
  }

  private include(): Schema {
    this.tokens.expect('include', '');
    const name = this.tokens.expect('string', 'The syntax of an include is: include "data.jute"');
    const source = this.context.resolveInclude(name.text, this.tokens.path);
    if (source === null) {
      throw this.tokens.error(name, `cannot find the included file "${name.text}". The path is relative to this file.`);
    }
    if (this.context.includeStack.includes(source.path)) {
      const cycle = [...this.context.includeStack, source.path].join(' -> ');
      const problem = `circular include: ${cycle}. Move the shared classes into a separate file.`;
      throw this.tokens.error(name, problem);
    }
    const included = this.context.parsed.get(source.path) ?? new FileParser(source, this.context).file();
    this.symbols.addAll(included, name);
    return included;
  }
}
