/**
 * The type check: verifies that the learner's file and its importers compile. Checking only these files takes a few
 * seconds instead of ten, and less than one on a repeat.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative } from 'node:path';
import type TS from 'typescript';
import type { Lab, Workspace } from '../project.node.js';
import type { BlockingError } from './result.js';

/** With `import`, Node.js would first spend a second scanning the compiler for its exports. */
const ts: typeof TS = createRequire(import.meta.url)('typescript');

/** More errors would scroll the first one out of view. */
const MAX_ERRORS = 3;

const DOES_NOT_COMPILE = 'Your file does not compile';

/** Parsed and bound source files, reused by later checks. */
const sourceFileCache = new Map<string, TS.SourceFile>();

/** @returns null if there are no errors */
export function checkTypes(workspace: Workspace, lab: Lab, conditions: readonly string[]): BlockingError | null {
  const learnerFile = workspace.learnerFile(lab);
  const text = readFileSync(learnerFile, 'utf8');
  const rejected = checkImports(workspace, lab, text);
  if (rejected !== null) return rejected;
  // Report syntax errors quickly, without loading any imports.
  const { diagnostics = [] } = ts.transpileModule(text, {
    fileName: learnerFile,
    reportDiagnostics: true,
  });
  if (diagnostics.length > 0) return toBlockingError(DOES_NOT_COMPILE, diagnostics, workspace);
  const importers = findImporters(workspace, lab);
  const starterFile = workspace.starterFile(lab);
  const options = { ...compilerOptionsOf(workspace), customConditions: [lab.condition, ...conditions] };
  const program = ts.createProgram([learnerFile, starterFile, ...importers], options, createCachingHost(options));
  const errors = diagnosticsOf(program, learnerFile);
  if (errors.length > 0) return toBlockingError(DOES_NOT_COMPILE, errors, workspace);
  const importerErrors = importers.flatMap((path) => diagnosticsOf(program, path));
  if (importerErrors.length > 0) {
    return toBlockingError(
      'Your file compiles, but its exports do not match how they are used',
      importerErrors,
      workspace,
    );
  }
  const learnerExports = valueExports(program, learnerFile);
  const missing = valueExports(program, starterFile).filter((name) => !learnerExports.includes(name));
  return missing.length === 0 ? null : missingExportsError(missing);
}

export function createCachingHost(options: TS.CompilerOptions): TS.CompilerHost {
  const host = ts.createCompilerHost(options);
  // As in tsc. Comments are most of the standard library's text.
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeErrors;
  const read = host.getSourceFile;
  host.getSourceFile = (path, ...rest) => {
    const cached = sourceFileCache.get(path);
    if (cached !== undefined && cached.text === ts.sys.readFile(path)) return cached;
    const file = read(path, ...rest);
    if (file !== undefined) sourceFileCache.set(path, file);
    return file;
  };
  return host;
}

/** The names of a file's exports, excluding types. */
function valueExports(program: TS.Program, path: string): string[] {
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(path);
  const module = source && checker.getSymbolAtLocation(source);
  if (module === undefined) return [];
  return checker.getExportsOfModule(module).flatMap(({ name, flags }) => (flags & ts.SymbolFlags.Value ? [name] : []));
}

/** The checks import some exports that no chapter does. */
function missingExportsError(names: readonly string[]): BlockingError {
  const title = 'Your file is missing exports that the starter has';
  const details = [`Not exported: ${names.join(', ')}`];
  return { layer: 'types', why: 'types', title, details, summary: `${title}: ${names.join(', ')}` };
}

/** The project's compiler options, relaxed to allow unused names in unfinished code. */
export function compilerOptionsOf(workspace: Workspace): TS.CompilerOptions {
  const { config } = ts.readConfigFile(workspace.path('tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent({ ...config, include: [], files: [] }, ts.sys, workspace.root);
  return { ...options, noUnusedLocals: false, noUnusedParameters: false };
}

export function diagnosticsOf(program: TS.Program, path: string): TS.Diagnostic[] {
  const source = program.getSourceFile(path);
  if (source === undefined) return [];
  const syntactic = program.getSyntacticDiagnostics(source);
  return syntactic.length > 0 ? [...syntactic] : [...program.getSemanticDiagnostics(source)];
}

function toBlockingError(title: string, diagnostics: readonly TS.Diagnostic[], workspace: Workspace): BlockingError {
  const details = diagnostics.slice(0, MAX_ERRORS).flatMap((each) => [...formatDiagnostic(each, workspace), '']);
  if (diagnostics.length > MAX_ERRORS) details.push(`… and ${diagnostics.length - MAX_ERRORS} more.`);
  else details.pop();
  const [first] = diagnostics;
  const { line } = first?.file?.getLineAndCharacterOfPosition(first.start ?? 0) ?? { line: 0 };
  const message = ts.flattenDiagnosticMessageText(first?.messageText, ' ');
  return { layer: 'types', why: 'types', title, details, summary: `${title}: line ${line + 1}: ${message}` };
}

function formatDiagnostic(
  { file, start = 0, length = 1, messageText, code }: TS.Diagnostic,
  workspace: Workspace,
): string[] {
  const message = `${ts.flattenDiagnosticMessageText(messageText, '\n')} (TS${code})`;
  if (file === undefined) return [message];
  const { line, character } = file.getLineAndCharacterOfPosition(start);
  return [
    `${relative(workspace.root, file.fileName).replaceAll('\\', '/')}:${line + 1}:${character + 1}`,
    ...formatCodeFrame(file.text.split('\n'), line, character, length),
    ...message.split('\n'),
  ];
}

/** The cause of an error is often on the previous line. */
const LINES_BEFORE = 1;

/** The line with the error and the one before it, with carets under the error. */
function formatCodeFrame(all: readonly string[], line: number, character: number, length: number): string[] {
  const from = Math.max(0, line - LINES_BEFORE);
  // Replace each tab with one space, so that the carets line up.
  const excerpt = all.slice(from, line + 1).map((text) => text.trimEnd().replaceAll('\t', ' '));
  const width = Math.max(1, Math.min(length, (excerpt.at(-1) as string).length - character));
  const numbered = excerpt.map((text, index) => `  ${String(from + index + 1).padStart(4)} | ${text}`);
  return [...numbered, `  ${' '.repeat(4)} | ${' '.repeat(character)}${'^'.repeat(width)}`];
}

/** The chapter files, excluding tests, that import the lab's file. */
function findImporters(workspace: Workspace, lab: Lab): string[] {
  const chapters = workspace.path('chapters');
  return (readdirSync(chapters, { recursive: true }) as string[])
    .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts') && !name.endsWith('.d.ts'))
    .map((name) => join(chapters, name))
    .filter((path) => readFileSync(path, 'utf8').includes(`'${lab.specifier}'`));
}

// ------------------------------------------------------------------------------------------------ imports

/**
 * A learner's file may import what any chapter file may: other chapters by their specifiers, and the packages that the
 * reference uses. Anything else could bypass the task.
 */
export function checkImports(workspace: Workspace, lab: Lab, text: string): BlockingError | null {
  const allowed = new Set([...importsOf(readFileSync(workspace.referenceFile(lab), 'utf8')), 'node:buffer']);
  const rejected = importsOf(text).filter((name) => {
    return (
      !allowed.has(name) &&
      !/^#(?:\d\d-[\w-]+|runtime|security|simulator|commands)\/(?:[\w-]+\/)*(?!.*\.node\.js$)[\w.-]+\.js$/.test(name)
    );
  });
  if (rejected.length === 0) return null;
  const details = rejected.flatMap((name) => [
    `It imports '${name}'.`,
    name.includes('chapters/')
      ? 'That is the reference solution. To pass the lab, write the code yourself.'
      : 'Import only chapter modules, by specifier, such as #00-introduction/world.js.',
  ]);
  const title = 'Your file has a forbidden import';
  return { layer: 'types', why: 'refused', title, details, summary: `${title}: ${rejected.join(', ')}` };
}

function importsOf(text: string): string[] {
  const info = ts.preProcessFile(text, true, true);
  return [...new Set(info.importedFiles.map(({ fileName }) => fileName))];
}
