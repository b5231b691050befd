/** Carries the text of a file that was written for a released starter across the renames since. */
import { runInNewContext } from 'node:vm';
import type { Lab } from '../project.node.js';
import { editionOf } from './edition.node.js';
import { RENAMES, releasedModuleOf } from './rename-table.node.js';

/** A migration takes a few seconds. The limit keeps one pathological submission from stalling a whole class. */
const TIME_LIMIT_MS = 120_000;

/** Changes only identifiers and import paths. A current file, and so a migrated one, is returned as it is. */
export async function migrateSource(lab: Lab, text: string): Promise<string> {
  const edition = editionOf(lab, text);
  if (edition === 'current') return text;
  // Imported on demand, because loading the compiler takes longer than most commands.
  const { countErrors, rewrite } = await import('./rewrite.node.js');
  const migrate = (): string => {
    const migrated = rewrite(text, releasedModuleOf(lab), RENAMES);
    if (edition === 'released' || migrated === text) return migrated;
    return countErrors(migrated) < countErrors(text) ? migrated : text;
  };
  try {
    return runInNewContext('migrate()', { migrate }, { timeout: TIME_LIMIT_MS }) as string;
  } catch {
    // The compiler cannot handle this file. The grader runs it in a sandbox, and reports what is wrong with it.
    return text;
  }
}
