/**
 * The reference answers as they were released, in released/COMMIT/LAB.txt. They stand in for learners' files, so they are
 * never edited. A release has only the answers whose code differs from the next release's, or from today's.
 */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Lab, projectWorkspace, readText } from '../project.node.js';

export interface ReleasedAnswer {
  /** The commit that was released. */
  readonly release: string;
  readonly text: string;
}

export function readReleasedAnswers(lab: Lab): ReleasedAnswer[] {
  const dir = projectWorkspace.path('labs', 'runner', 'migration', 'released');
  return readdirSync(dir)
    .sort()
    .flatMap((release) => {
      const path = join(dir, release, `${lab.folder}.txt`);
      return existsSync(path) ? [{ release, text: readText(path) }] : [];
    });
}
