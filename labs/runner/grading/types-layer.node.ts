/**
 * The type check of the command line: applies type-rules.ts to the files on disk. Checking only the learner's file and its
 * importers takes a few seconds instead of ten, and less than one on a repeat.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { globSync } from 'tinyglobby';
import type TS from 'typescript';
import type { Lab, Workspace } from '../project.node.js';
import type { BlockingError } from './result.js';
import {
  type CheckedFiles,
  isImporter,
  PROJECT_SOURCES,
  rootFilesOf,
  type Span,
  type TypeProblem,
  TypeRules,
  type TypeViolation,
} from './type-rules.js';

/** With `import`, Node.js would first spend a second scanning the compiler for its exports. */
const ts: typeof TS = createRequire(import.meta.url)('typescript');
const rules = new TypeRules(ts);

/** More errors would scroll the first one out of view. */
const MAX_ERRORS = 3;

/** Parsed and bound source files, reused by later checks. */
const sourceFileCache = new Map<string, TS.SourceFile>();

/** @returns null if there are no errors */
export function checkTypes(workspace: Workspace, lab: Lab, conditions: readonly string[]): BlockingError | null {
  const files: CheckedFiles = {
    ...withText(workspace, lab, readFileSync(workspace.learnerFile(lab), 'utf8')),
    starterFile: workspace.starterFile(lab),
    importers: findImporters(workspace, lab),
  };
  const violation = rules.check(files, () => {
    const options = { ...compilerOptionsOf(workspace), customConditions: [lab.condition, ...conditions] };
    // The compiler looks for @types/node in the current directory.
    const host = { ...createCachingHost(options), getCurrentDirectory: () => workspace.root };
    return ts.createProgram(rootFilesOf(files), options, host);
  });
  return violation && toBlockingError(violation);
}

export const isRefused = (workspace: Workspace, lab: Lab, text: string): boolean =>
  rules.checkUsages(withText(workspace, lab, text)) !== null;

/** @param fileName of the result. A stack frame in it has that name, and a position in the source. */
export function compileWithSourceMap(source: string, fileName: string): string {
  const compilerOptions = { target: ts.ScriptTarget.ES2024, verbatimModuleSyntax: true, sourceMap: true };
  const { outputText, sourceMapText = '' } = ts.transpileModule(source, { compilerOptions });
  const map = JSON.stringify({ ...JSON.parse(sourceMapText), sources: [fileName] });
  return `${outputText}\n//# ${'sourceMappingURL'}=data:application/json;base64,${Buffer.from(map).toString('base64')}\n`;
}

export const compilerOptionsOf = (workspace: Workspace): TS.CompilerOptions =>
  rules.compilerOptions(workspace.root, ts.sys);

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

function withText(workspace: Workspace, lab: Lab, text: string): Omit<CheckedFiles, 'starterFile' | 'importers'> {
  const reference = readFileSync(workspace.referenceFile(lab), 'utf8');
  return { root: workspace.root, learnerFile: workspace.learnerFile(lab), text, reference };
}

function findImporters(workspace: Workspace, lab: Lab): string[] {
  return globSync(PROJECT_SOURCES, { cwd: workspace.root })
    .map((path) => workspace.path(path))
    .filter((path) => isImporter(readFileSync(path, 'utf8'), lab.specifier))
    .sort();
}

function toBlockingError({ why, title, summary, problems }: TypeViolation): BlockingError {
  return { layer: 'types', why, title, details: formatProblems(problems), summary };
}

function formatProblems(problems: readonly TypeProblem[]): string[] {
  const details = problems
    .slice(0, MAX_ERRORS)
    .flatMap(({ message, span }) => [...(span === null ? [] : formatCodeFrame(span)), ...message.split('\n'), '']);
  if (problems.length > MAX_ERRORS) details.push(`… and ${problems.length - MAX_ERRORS} more.`);
  else details.pop();
  return details;
}

/** The location and the excerpt, with carets under the error. */
function formatCodeFrame({ path, line, column, length, excerpt }: Span): string[] {
  // Replace each tab with one space, so that the carets line up.
  const lines = excerpt.map((text) => text.trimEnd().replaceAll('\t', ' '));
  const width = Math.max(1, Math.min(length, (lines.at(-1) as string).length - column + 1));
  return [
    `${path}:${line}:${column}`,
    ...lines.map((text, index) => `  ${String(line - lines.length + index + 1).padStart(4)} | ${text}`),
    `  ${' '.repeat(4)} | ${' '.repeat(column - 1)}${'^'.repeat(width)}`,
  ];
}
