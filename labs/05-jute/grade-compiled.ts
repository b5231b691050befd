/** Runs the learner's compiler on .jute files, and loads or compares the generated code. */
import type { RecordType } from '#04-serialization/record-type.js';
import { compileJute, type GeneratedFile } from '#05-jute/codegen/compile-files.js';
import * as elements from '#05-jute/elements.js';
import type { Source } from '#05-jute/parser.js';
import { host } from '../runner/checks/host.js';

const OPTIONS = { importPrefix: '#05-jute/records/', command: 'npm run jute' };

/** Reads the .jute files in a subdirectory of the chapter. */
export function sourcesIn(dir: string): Source[] {
  const files = host().readDirectory(`05-jute/${dir}`);
  const names = Object.keys(files).filter((name) => name.endsWith('.jute'));
  return names.sort().map((name) => ({ path: name, text: files[name] ?? '' }));
}

/** @throws {JuteError} */
export function compileSources(sources: readonly Source[]): GeneratedFile[] {
  return compileJute(sources, (path) => sources.find((source) => source.path === path) ?? null, OPTIONS);
}

/** Record types by class name. */
export type Records = Readonly<Record<string, RecordType<never>>>;

/**
 * Transpiles and evaluates generated code.
 * @returns the record types of each file, keyed by base name, such as `data`
 */
export async function evaluateModules(files: readonly GeneratedFile[]): Promise<ReadonlyMap<string, Records>> {
  const compiled = new Map<string, string>();
  for (const { name, text } of files) compiled.set(name, await host().transpile(text));
  const modules = new Map<string, Records>();
  const load = (name: string): unknown => {
    if (name === '#05-jute/elements.js') return elements;
    const moduleName = name.replace(OPTIONS.importPrefix, '').replace(/\.js$/, '');
    const cached = modules.get(moduleName);
    if (cached !== undefined) return cached;
    const code = compiled.get(`${moduleName}.ts`);
    if (code === undefined) throw new Error(`the generated code imports ${name}, which does not exist`);
    const exports: Record<string, RecordType<never>> = {};
    modules.set(moduleName, exports);
    new Function('exports', 'require', code)(exports, load);
    return exports;
  };
  for (const file of files) load(file.name.replace(/\.ts$/, '.js'));
  return modules;
}

/** Returns the line at `index`, plus enough following lines to be recognizable. */
function excerpt(lines: readonly string[], index: number): string {
  const excerptLines: string[] = [];
  for (let i = index; i < lines.length && excerptLines.join('').length < 20; i++)
    excerptLines.push((lines[i] as string).trim());
  return excerptLines.length === 0 ? 'the end of the file' : excerptLines.join(' ⏎ ');
}

/** Returns the first line that differs, or null if the texts are equal. */
export function firstDifference(
  got: string,
  expected: string,
): { readonly line: number; readonly got: string; readonly expected: string } | null {
  const [gotLines, expectedLines] = [got.split('\n'), expected.split(/\r?\n/)];
  for (let i = 0; i < Math.max(gotLines.length, expectedLines.length); i++) {
    if (gotLines[i] !== expectedLines[i])
      return { line: i + 1, got: excerpt(gotLines, i), expected: excerpt(expectedLines, i) };
  }
  return null;
}
