/**
 * The rules of the type check, for both the command line (types-layer.node.ts) and the site's editor. The caller passes in
 * the compiler and the files, because one reads them from disk and the other downloads them.
 */
import type TS from 'typescript';
import { findUsages, type Usage } from './file-usages.js';
import { LAB_LIBRARY } from './import-rule.js';
import type { BlockingError } from './result.js';

/** Paths are absolute. */
export interface CheckedFiles {
  /** The project's directory. */
  readonly root: string;
  readonly learnerFile: string;
  readonly starterFile: string;
  /** The files that import the lab's file, in the order in which their errors are reported. */
  readonly importers: readonly string[];
  /** The text of the learner's file. */
  readonly text: string;
  /** The text of the reference solution. */
  readonly reference: string;
}

export interface TypeViolation {
  readonly why: Extract<BlockingError['why'], 'types' | 'refused'>;
  readonly title: string;
  /** A one-line version for lists. */
  readonly summary: string;
  /** Never empty. */
  readonly problems: readonly TypeProblem[];
}

export interface TypeProblem {
  /** It can have several lines. */
  readonly message: string;
  readonly span: Span | null;
}

export interface Span {
  /** Relative to the project's directory, with forward slashes. */
  readonly path: string;
  readonly start: number;
  readonly length: number;
  /** One-based. */
  readonly line: number;
  readonly column: number;
  /** The line, preceded by the one before it, where the cause of an error often is. */
  readonly excerpt: readonly string[];
}

const DOES_NOT_COMPILE = 'Your file does not compile';
const REFERENCE_ADVICE = 'That is the reference solution. To pass the lab, write the code yourself.';
const OUTSIDE_ADVICE = "No lab needs that, and a teacher's grader refuses it. To print, use console.log.";
const MAX_REFUSED = 10;

/** The files that can count as importers, relative to the project's directory. Tests do not. */
export const PROJECT_SOURCES = '{chapters,simulator,tests}/**/!(*.test|*.d).ts';

/** @param specifier of the lab's file */
export const isImporter = (text: string, specifier: string): boolean => text.includes(`'${specifier}'`);

/** The files from which the compiler starts. */
export const rootFilesOf = ({ learnerFile, starterFile, importers }: Omit<CheckedFiles, 'text'>): string[] => [
  learnerFile,
  starterFile,
  ...importers,
];

export class TypeRules {
  private readonly ts: typeof TS;

  constructor(ts: typeof TS) {
    this.ts = ts;
  }

  /** The options of the project's tsconfig.json, relaxed to allow unused names in unfinished code. */
  compilerOptions(root: string, host: TS.ParseConfigHost): TS.CompilerOptions {
    const { config } = this.ts.readConfigFile(`${root}/tsconfig.json`, host.readFile);
    const { options } = this.ts.parseJsonConfigFileContent({ ...config, include: [], files: [] }, host, root);
    return { ...options, noUnusedLocals: false, noUnusedParameters: false };
  }

  /**
   * @param compile creates the program of `rootFilesOf(files)`, with the lab's import condition
   * @returns the first rule that the file violates; null if it passes
   */
  check(files: CheckedFiles, compile: () => TS.Program): TypeViolation | null {
    const { root, learnerFile, starterFile, importers, text } = files;
    const rejected = this.checkUsages(files);
    if (rejected !== null) return rejected;
    // Report syntax errors quickly, without loading any imports.
    const { diagnostics = [] } = this.ts.transpileModule(text, { fileName: learnerFile, reportDiagnostics: true });
    if (diagnostics.length > 0) return this.toViolation(DOES_NOT_COMPILE, diagnostics, root);
    const program = compile();
    const errors = diagnosticsOf(program, learnerFile);
    if (errors.length > 0) return this.toViolation(DOES_NOT_COMPILE, errors, root);
    const learnerExports = this.valueExports(program, learnerFile);
    const missing = this.valueExports(program, starterFile).filter((name) => !learnerExports.includes(name));
    if (missing.length > 0) return missingExports(missing);
    const importerErrors = importers.flatMap((path) => diagnosticsOf(program, path));
    if (importerErrors.length === 0) return null;
    return this.toViolation('Your file compiles, but its exports do not match how they are used', importerErrors, root);
  }

  /** Applies import-rule.ts and file-usages.ts. The starter has the reference's imports. */
  checkUsages(files: Pick<CheckedFiles, 'root' | 'learnerFile' | 'text' | 'reference'>): TypeViolation | null {
    const { root, learnerFile, text, reference } = files;
    const starterImports = findUsages(this.ts, reference).imports.map(({ name }) => name);
    const allowed = [...new Set([...starterImports, ...LAB_LIBRARY])];
    const { imports, forbidden } = findUsages(this.ts, text);
    const refuse = (title: string, usages: readonly Usage[], explain: (name: string) => string): TypeViolation => {
      const distinct = [...Map.groupBy(usages, ({ name }) => name).values()].map(([first]) => first as Usage);
      const problems = distinct.slice(0, MAX_REFUSED).map(({ name, start, length }) => {
        const span = spanOf(root, { fileName: learnerFile, text }, start, length);
        return { message: explain(name), span };
      });
      return { why: 'refused', title, summary: `${title}: ${distinct.map(({ name }) => name).join(', ')}`, problems };
    };
    const rejected = imports.filter(({ name }) => !allowed.includes(name));
    if (rejected.length > 0) {
      const advice = ["Import it from one of the starter's modules or the lab library:", ...allowed].join('\n  ');
      return refuse('Your file has a forbidden import', rejected, (name) => {
        return `It imports '${name}'.\n${name.includes('chapters/') ? REFERENCE_ADVICE : advice}`;
      });
    }
    if (forbidden.length === 0) return null;
    return refuse('Your file reaches outside the lab', forbidden, (name) => `It uses ${name}.\n${OUTSIDE_ADVICE}`);
  }

  toProblem({ file, start = 0, length = 1, messageText, code }: TS.Diagnostic, root: string): TypeProblem {
    const message = `${this.ts.flattenDiagnosticMessageText(messageText, '\n')} (TS${code})`;
    return { message, span: file === undefined ? null : spanOf(root, file, start, length) };
  }

  private toViolation(title: string, diagnostics: readonly TS.Diagnostic[], root: string): TypeViolation {
    const problems = diagnostics.map((diagnostic) => this.toProblem(diagnostic, root));
    const message = this.ts.flattenDiagnosticMessageText(diagnostics[0]?.messageText, ' ');
    return { why: 'types', title, summary: `${title}: line ${problems[0]?.span?.line ?? 1}: ${message}`, problems };
  }

  /** The names of a file's exports, excluding types. */
  private valueExports(program: TS.Program, path: string): string[] {
    const checker = program.getTypeChecker();
    const source = program.getSourceFile(path);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) return [];
    const { Value } = this.ts.SymbolFlags;
    return checker.getExportsOfModule(module).flatMap(({ name, flags }) => (flags & Value ? [name] : []));
  }
}

export function diagnosticsOf(program: TS.Program, path: string): TS.Diagnostic[] {
  const source = program.getSourceFile(path);
  if (source === undefined) return [];
  const syntactic = program.getSyntacticDiagnostics(source);
  return syntactic.length > 0 ? [...syntactic] : [...program.getSemanticDiagnostics(source)];
}

/** One sentence, where the compiler would report every use. */
function missingExports(names: readonly string[]): TypeViolation {
  const title = 'Your file is missing exports that the starter has';
  const problems = [{ message: `Not exported: ${names.join(', ')}`, span: null }];
  return { why: 'types', title, summary: `${title}: ${names.join(', ')}`, problems };
}

function spanOf(root: string, file: Pick<TS.SourceFile, 'fileName' | 'text'>, start: number, length: number): Span {
  const path = file.fileName.slice(root.length).replaceAll('\\', '/').replace(/^\//, '');
  const lines = file.text.slice(0, start).split('\n');
  const line = lines.length;
  const excerpt = file.text.split('\n', line).slice(-2);
  return { path, start, length, line, column: (lines.at(-1) as string).length + 1, excerpt };
}
