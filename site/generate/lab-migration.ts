/** Builds what a browser needs to recognize a lab file of an earlier release (src/lab/migration). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { importedModules, sourcePathOf } from '../../labs/runner/migration/modules';
import { project } from '../book';
import { releases } from '../plugins/renames';
import type { RenameIndex } from '../src/lab/migration/protocol';
import { importableModules } from './lab-library';

const sourceOf = (module: string): string => readFileSync(join(project, sourcePathOf(module)), 'utf8');

export const renameIndex = (): RenameIndex => ({
  releases,
  imports: Object.fromEntries(importableModules().map((module) => [module, importedModules(sourceOf(module))])),
});
