/** What the stories of the bug scenarios share. */
import type { EnsembleFrame, EnsembleRun } from '#simulator/player/ensemble-run.js';

export const hasBug = (run: EnsembleRun): boolean => run.choice('servers') !== 'fixed';

export const lastFrame = (run: EnsembleRun): EnsembleFrame => run.frameAt(run.frames.length - 1);

/** Opens a story with its cast, and with what the selected servers do differently. */
export const introduce =
  (cast: string, servers: { readonly bug: string; readonly fix: string }) =>
  (run: EnsembleRun): string =>
    `${cast} ${hasBug(run) ? `The bug: ${servers.bug}` : `The fix: ${servers.fix}`}`;

/** The lesson of the ending, which depends on whether the run did any damage. */
export function verdict(
  run: EnsembleRun,
  isDamaged: boolean,
  lessons: { readonly damage: string; readonly fix: string },
): string {
  if (isDamaged) return lessons.damage;
  return hasBug(run) ? 'The bug did no damage in this run. Try another seed.' : lessons.fix;
}
