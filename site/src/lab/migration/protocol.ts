/** What the build (generate/lab-migration.ts) and the page send to the worker that migrates a file. */
import type { LabSources } from '../../../../labs/runner/migration/edition';
import type { Renames } from '../../../../labs/runner/migration/rename-table';

/** Enough to tell whether a file may be old. */
export interface RenameIndex {
  readonly releases: readonly Renames[];
  /** The modules that each module imports. */
  readonly imports: Readonly<Record<string, readonly string[]>>;
}

export interface MigrationRequest {
  readonly text: string;
  readonly lab: LabSources;
  readonly origin: 'storage' | 'file';
}
