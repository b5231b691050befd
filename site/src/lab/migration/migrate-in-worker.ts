/** Updates a file of an earlier release to the current names, as `npm run lab` does in a checkout. */
import { labModuleOf } from '../../../../labs/runner/manifest';
import type { LabData } from '../../../plugins/lab-editor';
import type { MigrationRequest } from './protocol';

/** The editor waits for the result, so a stalled download must not take forever. */
const TIME_LIMIT_MS = 120_000;

/** @returns the same text for a current file; null if a download or the compiler failed */
export function migrateInWorker(
  { folder, manifest, starter, reference }: LabData,
  text: string,
  origin: MigrationRequest['origin'],
): Promise<string | null> {
  const lab = { module: labModuleOf(folder, manifest), starter, reference };
  return new Promise<string | null>((resolve) => {
    const worker = new Worker(new URL('./worker.ts', import.meta.url));
    const finish = (migrated: string | null): void => {
      clearTimeout(timer);
      worker.terminate();
      resolve(migrated);
    };
    const timer = setTimeout(() => finish(null), TIME_LIMIT_MS);
    worker.onerror = () => finish(null);
    worker.onmessage = ({ data }: MessageEvent<string | null>) => finish(data);
    worker.postMessage({ text, lab, origin } satisfies MigrationRequest);
  }).catch(() => null);
}
