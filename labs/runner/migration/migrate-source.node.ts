/** Carries the text of a file that was written for a released starter across the renames since. */

import { existsSync } from 'node:fs';
import { runInNewContext } from 'node:vm';
import { type Lab, NotGradedError, projectWorkspace, readText } from '../project.node.js';
import { addWatchEntries } from './compat/watch-entries.js';
import { type Edition, type LabSources, possibleEditions } from './edition.js';
import { importedModules, moduleOf, sourcePathOf } from './modules.js';
import { TABLES } from './releases.node.js';

/** A migration takes a few seconds. The limit keeps one pathological submission from stalling a whole class. */
const TIME_LIMIT_MS = 120_000;

/** A current file, and so a migrated one, is returned as it is. */
export async function migrateSource(lab: Lab, text: string): Promise<string> {
  return addWatchEntries(await applyRenames(lab, text));
}

/** Changes only identifiers and import paths. */
async function applyRenames(lab: Lab, text: string): Promise<string> {
  const editions = editionsOf(lab, text);
  if (editions.length === 0) return text;
  // Imported on demand, because loading the compiler takes longer than most commands.
  const { projectCompiler } = await import('./project-compiler.node.js');
  const { migrate } = await import('./migrate.js');
  const run = (): string => migrate(text, sourcesOf(lab), editions, projectCompiler);
  try {
    return runInNewContext('run()', { run }, { timeout: TIME_LIMIT_MS }) as string;
  } catch (error) {
    // This limit is on wall time, so it must not lead to a grade.
    if ((error as NodeJS.ErrnoException).code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') {
      throw new NotGradedError('updating it from an earlier release took too long');
    }
    // The compiler cannot handle this file. The grader runs it in a sandbox, and reports what is wrong with it.
    return text;
  }
}

export const editionsOf = (lab: Lab, text: string): Edition[] =>
  possibleEditions(text, sourcesOf(lab), TABLES, importsOf);

const sourcesOf = (lab: Lab): LabSources => ({
  module: moduleOf(lab.specifier) as string,
  starter: readText(projectWorkspace.starterFile(lab)),
  reference: readText(projectWorkspace.referenceFile(lab)),
});

const importsByModule = new Map<string, readonly string[]>();

function importsOf(module: string): readonly string[] {
  const path = projectWorkspace.path(sourcePathOf(module));
  const imports = importsByModule.get(module) ?? (existsSync(path) ? importedModules(readText(path)) : []);
  importsByModule.set(module, imports);
  return imports;
}
