/** The source files that a student's file replaces or may import. A browser needs all of their exports. */
import { globSync } from 'tinyglobby';
import { importableModules } from '../../labs/runner/grading/import-rule';
import { moduleOf, sourcePathOf } from '../../labs/runner/modules';
import { project } from '../book';
import { readProjectFile } from '../project-file';

const { imports } = JSON.parse(readProjectFile('package.json')) as { imports: object };

/** What a lab's import condition resolves to another file. */
export const labSpecifiers: readonly string[] = Object.keys(imports).filter((specifier) => !specifier.includes('*'));

/** Relative to the project root. */
export function labSources(): string[] {
  const starters = globSync('labs/*/starter/*.ts', { cwd: project }).map(readProjectFile);
  const replaced = labSpecifiers.flatMap((specifier) => moduleOf(specifier) ?? []);
  return [...new Set([...replaced, ...importableModules(starters)])].map(sourcePathOf);
}
