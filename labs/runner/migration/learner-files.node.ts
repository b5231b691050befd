/** Migrates the files in a learner's checkout, together with what the runner remembers about them. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { detectEncoding, type Lab, readText, type Workspace } from '../project.node.js';
import { createBackup, displayPath } from '../workspace/learner-file.node.js';
import { keepGrade, mergeBaseFile, saveMergeBase } from '../workspace/progress.node.js';
import { committedStarter } from '../workspace/starter.node.js';
import { migrateSource } from './migrate-source.node.js';
import { fileNamesOf } from './releases.node.js';

/** @returns what to tell the learner, or null if there was nothing to migrate */
export async function migrateLearnerFile(workspace: Workspace, lab: Lab): Promise<string | null> {
  const migration = await planMigration(lab, workspace.learnerFile(lab));
  if (migration === null) return null;
  const baseFile = fileNamesOf(lab)
    .map((name) => mergeBaseFile(workspace, lab, name))
    .find((path) => existsSync(path));
  const base = baseFile === undefined ? committedStarter(workspace, lab) : readText(baseFile);
  const isUntouched = base === readText(migration.from);
  const starter = isUntouched ? readText(workspace.starterFile(lab)) : null;
  // With the same renames in the base, `update` does not take them for edits of the learner's.
  const newBase = starter ?? (await migrateSource(lab, base));

  const notice = backUpAndMove(workspace, migration);
  keepGrade(workspace, lab, () => writeFileSync(migration.to, starter ?? migration.contents));
  saveMergeBase(workspace, lab, newBase);
  if (baseFile !== undefined && baseFile !== mergeBaseFile(workspace, lab)) removeTree(baseFile);
  return notice;
}

/**
 * Migrates the file of a case of `npm run bug`.
 * @returns what to tell the learner, or null if there was nothing to migrate
 */
export async function migrateCaseFile(workspace: Workspace, lab: Lab, path: string): Promise<string | null> {
  const migration = await planMigration(lab, path);
  if (migration === null) return null;
  const notice = backUpAndMove(workspace, migration);
  writeFileSync(path, migration.contents);
  return notice;
}

interface Migration {
  readonly from: string;
  readonly to: string;
  readonly contents: Buffer;
}

async function planMigration(lab: Lab, to: string): Promise<Migration | null> {
  const from = fileNamesOf(lab)
    .map((name) => join(dirname(to), name))
    .find((path) => existsSync(path));
  if (from === undefined) return null;
  const bytes = readFileSync(from);
  // Unlike `readText`, this keeps the byte order mark and the line endings.
  const text = bytes.toString('utf8');
  const migrated = detectEncoding(bytes) === 'utf-8' ? await migrateSource(lab, text) : text;
  if (migrated !== text) return { from, to, contents: Buffer.from(migrated) };
  return from === to ? null : { from, to, contents: bytes };
}

/** @returns what to tell the learner */
function backUpAndMove(workspace: Workspace, { from, to }: Migration): string {
  const backup = createBackup(workspace, from);
  renameSync(from, to);
  return `Updated ${displayPath(workspace, to)} to the current names.\nYour original is in ${backup}`;
}
