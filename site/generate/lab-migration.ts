/** Builds what a browser needs to recognize a lab file of an earlier release (src/lab/migration). */
import { importedModules, sourcePathOf } from '../../labs/runner/migration/modules';
import { releases } from '../plugins/renames';
import { readProjectFile } from '../project-file';
import type { RenameIndex } from '../src/lab/migration/protocol';
import { importableModules } from './lab-library';

const sourceOf = (module: string): string => readProjectFile(sourcePathOf(module));

export const renameIndex = (): RenameIndex => ({
  releases,
  imports: Object.fromEntries(importableModules().map((module) => [module, importedModules(sourceOf(module))])),
});
