/** Compiles the text of a learner's file against the current chapters, which a host reads from disk or from memory. */
import ts from 'typescript';
import type { Compiled } from './syntax.js';

export interface CompiledProgram extends Compiled {
  readonly program: ts.Program;
}

export class Compiler {
  private readonly path: string;
  private readonly options: ts.CompilerOptions;
  private readonly host: ts.CompilerHost;
  /** Reusing the last program saves resolving the chapters' imports in every round. */
  private lastProgram: ts.Program | undefined;

  /** @param root the project's directory, with forward slashes */
  constructor(root: string, options: ts.CompilerOptions, host: ts.CompilerHost) {
    // The file exists only in memory. Its path is inside the project so that `#` imports resolve.
    this.path = `${root}/labs/migrated.ts`;
    this.options = options;
    this.host = host;
  }

  compile(text: string): CompiledProgram {
    const compiled = this.createProgram(text, this.options, this.lastProgram);
    this.lastProgram = compiled.program;
    return compiled;
  }

  compileWithoutImports(text: string): Compiled {
    return this.createProgram(text, { ...this.options, noResolve: true, noLib: true, types: [] });
  }

  private createProgram(text: string, options: ts.CompilerOptions, oldProgram?: ts.Program): CompiledProgram {
    const host: ts.CompilerHost = {
      ...this.host,
      getSourceFile: (path, version, ...rest) =>
        path === this.path
          ? ts.createSourceFile(path, text, version, true)
          : this.host.getSourceFile(path, version, ...rest),
    };
    const program = ts.createProgram([this.path], options, host, oldProgram);
    return { program, file: program.getSourceFile(this.path) as ts.SourceFile, checker: program.getTypeChecker() };
  }
}

/** Includes the type errors of a file that also has syntax errors. */
export const errorsOf = ({ program, file }: CompiledProgram): ts.Diagnostic[] => [
  ...program.getSyntacticDiagnostics(file),
  ...program.getSemanticDiagnostics(file),
];
