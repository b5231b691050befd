/**
 * The Jute compiler's driver, which turns .jute sources into TypeScript sources. It does no I/O: `main.node.ts` and the
 * tests supply the text.
 */
import { generatedFileName } from '#05-jute/codegen/generated-file-name.js';
import { type GeneratorOptions, generateTypeScript } from '#05-jute/codegen/typescript-generator.js';
import { parseJute, type ResolveInclude, type Source } from '#05-jute/parser.js';
import { JuteError } from '#05-jute/parsing/jute-error.js';
import type { Schema } from '#05-jute/schema.js';

export interface GeneratedFile {
  /** The file name, without a directory. */
  readonly name: string;
  readonly text: string;
}

/**
 * Generates one file per source. Files that are only included are parsed but not generated.
 * @throws {JuteError} for the first error
 */
export function compileJute(
  sources: readonly Source[],
  resolveInclude: ResolveInclude,
  options: GeneratorOptions,
): GeneratedFile[] {
  const parsed = new Map<string, Schema>();
  const origins = new Map<string, string>();
  return sources.map((source) => {
    const name = generatedFileName(source.path);
    const origin = origins.get(name);
    if (origin !== undefined) {
      const problem = `${origin} also compiles to ${name}. Rename one of them.`;
      throw new JuteError(source.path, { line: 1, column: 1 }, problem);
    }
    origins.set(name, source.path);
    const schema = parsed.get(source.path) ?? parseJute(source, resolveInclude, parsed);
    return { name, text: generateTypeScript(schema, options) };
  });
}
