/** The lab runner's record of what has been moved and renamed since each release. */
import { createHash } from 'node:crypto';
import { RENAME_FILES, type Renames } from '../../labs/runner/migration/rename-table';
import { readProjectFile } from '../project-file';

export const releases: readonly Renames[] = RENAME_FILES.map((path) => JSON.parse(readProjectFile(path)));

/** Changes whenever a rename is recorded. */
export const namesVersion: string = createHash('sha256').update(JSON.stringify(releases)).digest('hex').slice(0, 12);
