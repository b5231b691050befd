/** Migrates the files in a learner's checkout, together with what the runner remembers about them. */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { detectEncoding, type Lab, readText, type Workspace } from '../project.node.js';
import { createBackup, displayPath } from '../workspace/learner-file.node.js';
import { keepPassing, mergeBaseFile, readMergeBase, saveMergeBase } from '../workspace/progress.node.js';
import { migrateSource } from './migrate-source.node.js';
import { releasedFileName } from './rename-table.node.js';

/** @returns what to tell the learner, or null if there was nothing to migrate */
export async function migrateLearnerFile(workspace: Workspace, lab: Lab): Promise<string | null> {
  const path = workspace.learnerFile(lab);
  const source = [path, workspace.labFile(lab, releasedFileName(lab))].find((each) => existsSync(each));
  if (source === undefined) return null;
  const bytes = readFileSync(source);
  // Unlike `readText`, this keeps the byte order mark and the line endings.
  const text = bytes.toString('utf8');
  const migrated = detectEncoding(bytes) === 'utf-8' ? await migrateSource(lab, text) : text;
  if (migrated === text && source === path) return null;

  const releasedBase = mergeBaseFile(workspace, lab, releasedFileName(lab));
  const base = readMergeBase(workspace, lab) ?? (existsSync(releasedBase) ? readText(releasedBase) : null);
  const starter = base === readText(source) ? readText(workspace.starterFile(lab)) : null;
  const newBase = starter ?? (base === null ? null : await migrateSource(lab, base));

  const backup = createBackup(workspace, source);
  renameSync(source, path);
  if (starter !== null || migrated !== text)
    keepPassing(workspace, lab, () => writeFileSync(path, starter ?? migrated));
  if (newBase !== null) saveMergeBase(workspace, lab, newBase);
  if (releasedBase !== mergeBaseFile(workspace, lab)) rmSync(releasedBase, { force: true });
  return migrationNotice(displayPath(workspace, path), backup);
}

export const migrationNotice = (path: string, backup: string): string =>
  `Updated ${path} to the project's current names.\nYour original is in ${backup}.`;
