/** Rewrites a file for each release that it may have been written for, and keeps the result that compiles best. */
import ts from 'typescript';
import { type Compiler, errorsOf } from './compiler.js';
import type { Edition, LabSources } from './edition.js';
import { rewrite } from './rewrite.js';
import type { Compiled } from './syntax.js';

export function migrate(text: string, lab: LabSources, editions: readonly Edition[], compiler: Compiler): string {
  const rewritten = editions.map(({ table }) => rewrite(text, table.releasedModule(lab.module), table, compiler));
  const unchanged = editions.some(({ isCertain }) => isCertain) ? [] : [text];
  // A tie goes to the file as it is, and then to the newest release.
  const candidates = [...new Set([...unchanged, ...rewritten.reverse()])];
  if (candidates.length === 1) return candidates[0] as string;
  const required = exportsOf(compiler.compileWithoutImports(lab.starter));
  const scores = candidates.map((candidate) => scoreOf(candidate, required, compiler));
  return scores.sort((a, b) => a.brokenLinks - b.brokenLinks || a.errors - b.errors)[0]?.text ?? text;
}

interface Score {
  readonly text: string;
  /** Failed imports and missing exports. They count first, because a failed import hides the errors in its uses. */
  readonly brokenLinks: number;
  readonly errors: number;
}

function scoreOf(text: string, requiredExports: readonly string[], compiler: Compiler): Score {
  const compiled = compiler.compile(text);
  const errors = errorsOf(compiled);
  const imports = compiled.file.statements.filter(ts.isImportDeclaration);
  const failed = errors.filter(({ start = 0 }) => imports.some(({ pos, end }) => pos <= start && start < end));
  const exported = exportsOf(compiled);
  const missing = requiredExports.filter((name) => !exported.includes(name));
  return { text, brokenLinks: failed.length + missing.length, errors: errors.length };
}

function exportsOf({ file, checker }: Compiled): string[] {
  const module = checker.getSymbolAtLocation(file);
  return module === undefined ? [] : checker.getExportsOfModule(module).map(({ name }) => name);
}
