/** The lab runner's record of what has been moved and renamed since each release. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { RENAME_FILES, type Renames } from '../../labs/runner/migration/rename-table';
import { project } from '../book';

export const releases: readonly Renames[] = RENAME_FILES.map((path) =>
  JSON.parse(readFileSync(join(project, path), 'utf8')),
);

/** Changes whenever a rename is recorded. */
export const namesVersion: string = createHash('sha256').update(JSON.stringify(releases)).digest('hex').slice(0, 12);
