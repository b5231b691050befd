/** The rename tables of this checkout. */
import { posix } from 'node:path';
import { type Lab, projectWorkspace, readText } from '../project.node.js';
import { moduleOf } from './modules.js';
import { createTables, RENAME_FILES, type RenameTable } from './rename-table.js';

export const TABLES: readonly RenameTable[] = createTables(
  RENAME_FILES.map((path) => JSON.parse(readText(projectWorkspace.path(path)))),
);

/** The names that a lab's file has had, from the current one to the oldest. */
export function fileNamesOf(lab: Lab): string[] {
  const modules = TABLES.map((table) => table.releasedModule(moduleOf(lab.specifier) as string)).reverse();
  return [...new Set([lab.manifest.file, ...modules.map((module) => `${posix.basename(module)}.ts`)])];
}
