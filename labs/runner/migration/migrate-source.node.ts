/** Carries the text of a file that was written for a released starter across the renames since. */
import type { Lab } from '../project.node.js';
import { editionOf } from './edition.node.js';
import { RENAMES, releasedModuleOf } from './rename-table.node.js';

/** Changes only identifiers and import paths. A current file, and so a migrated one, is returned as it is. */
export async function migrateSource(lab: Lab, text: string): Promise<string> {
  const edition = editionOf(lab, text);
  if (edition === 'current') return text;
  // Imported on demand, because loading the compiler takes longer than most commands.
  const { countErrors, rewrite } = await import('./rewrite.node.js');
  const migrated = rewrite(text, releasedModuleOf(lab), RENAMES);
  if (edition === 'released' || migrated === text) return migrated;
  return countErrors(migrated) < countErrors(text) ? migrated : text;
}
