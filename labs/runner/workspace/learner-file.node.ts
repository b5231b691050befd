/** Creates and resets the learner's file, and merges starter updates into it. */

import { copyFileSync, existsSync, lstatSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { diff3Merge } from 'node-diff3';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { type Lab, LabError, readText, readWithLineEndings, type Workspace } from '../project.node.js';
import { mergeBaseFile, readMergeBase, saveMergeBase } from './progress.node.js';
import { committedStarter, isStarterEdited } from './starter.node.js';

/** Relative to the project root: `labs/11-session-buckets/expiry-queue.ts`. */
export const displayPath = (workspace: Workspace, path: string): string =>
  relative(workspace.root, path).replaceAll('\\', '/');

/**
 * Creates the learner's file from the starter, unless it already exists.
 * @returns whether it was created
 * @throws {LabError} if the directory holds a misnamed file, which would never be graded, or the learner's file cannot
 * be loaded
 */
export function ensureLearnerFile(workspace: Workspace, lab: Lab): boolean {
  const path = workspace.learnerFile(lab);
  if (lstatSync(path, { throwIfNoEntry: false })) {
    requireLoadable(workspace, lab);
    // A new clone of the learner's repository has their file, but nothing that git ignores.
    if (readMergeBase(workspace, lab) === null) saveMergeBase(workspace, lab, committedStarter(workspace, lab));
    if (!existsSync(workspace.labFile(lab, 'tsconfig.json'))) writeEditorConfig(workspace, lab);
    return false;
  }
  const stray = findStrayFile(workspace, lab);
  if (stray !== null) {
    throw new LabError(
      `Found ${displayPath(workspace, workspace.labFile(lab, stray))}, but this lab reads ${displayPath(workspace, path)}.\n` +
        'Rename it, or move it away and run the lab again to get the starter.',
    );
  }
  installStarter(workspace, lab);
  return true;
}

/** @throws {LabError} if Node.js cannot load the learner's file, for a reason that its own error would not tell */
export function requireLoadable(workspace: Workspace, lab: Lab): void {
  const path = workspace.learnerFile(lab);
  const shown = displayPath(workspace, path);
  const folder = dirname(path);
  // The `#` imports of a file are those of the package.json nearest to its real path.
  if ([folder, path].some((each) => lstatSync(each).isSymbolicLink())) {
    throw new LabError(
      `${shown} is reached through a symbolic link, so its imports cannot be found.\n` +
        'Move the file itself here. To keep it in another repository too, put the link there.',
    );
  }
  if (existsSync(join(folder, 'package.json'))) {
    throw new LabError(`The package.json beside ${shown} hides the project's, which the imports need. Delete it.`);
  }
  if (!lstatSync(path).isFile()) throw new LabError(`${shown} is not a file. Move it away, and try again.`);
  const bytes = readFileSync(path);
  if (getBOMEncoding(bytes)?.startsWith('utf-16') || bytes.subarray(0, 2).includes(0)) {
    throw new LabError(`${shown} is encoded as UTF-16. Save it as UTF-8 and try again.`);
  }
}

/** Restores the starter. @returns the path of the backup; null if there was no file */
export function reset(workspace: Workspace, lab: Lab): string | null {
  const path = workspace.learnerFile(lab);
  const backup = existsSync(path) ? createBackup(workspace, path) : null;
  installStarter(workspace, lab);
  return backup;
}

export type UpdateResult =
  | { readonly kind: 'nothing new' }
  /** `conflicts` counts the regions between <<<<<<< and >>>>>>> that must be resolved by hand. */
  | { readonly kind: 'merged'; readonly conflicts: number; readonly backup: string };

/** Applies the starter's changes to the learner's file with a three-way merge. */
export function update(workspace: Workspace, lab: Lab): UpdateResult {
  const starter = readText(workspace.starterFile(lab));
  const base = readMergeBase(workspace, lab) ?? committedStarter(workspace, lab);
  if (!hasNewStarter(workspace, lab)) return { kind: 'nothing new' };
  const path = workspace.learnerFile(lab);
  const learnerSource = readWithLineEndings(path);
  let conflicts = 0;
  const merged = diff3Merge(splitLines(learnerSource), splitLines(base), splitLines(starter)).flatMap((part) => {
    if (part.ok) return part.ok;
    if (part.conflict === undefined) return [];
    conflicts++;
    return ['<<<<<<< yours', ...part.conflict.a, '=======', ...part.conflict.b, '>>>>>>> the new starter'];
  });
  const backup = createBackup(workspace, path);
  writeFileSync(path, merged.join(learnerSource.includes('\r\n') ? '\r\n' : '\n'));
  saveMergeBase(workspace, lab, starter);
  return { kind: 'merged', conflicts, backup };
}

/** Whether the learner's file equals the starter, ignoring line endings. */
export function isStarter(workspace: Workspace, lab: Lab): boolean {
  return readText(workspace.learnerFile(lab)) === readText(workspace.starterFile(lab));
}

const splitLines = (text: string): string[] => text.split(/\r?\n/);

/** Whether the starter has changed since the learner started. */
export function hasNewStarter(workspace: Workspace, lab: Lab): boolean {
  const base = readMergeBase(workspace, lab) ?? committedStarter(workspace, lab);
  return !isStarterEdited(workspace, lab) && base !== readText(workspace.starterFile(lab));
}

/** Names the edited starters of all labs, because `labs:generate` overwrites them all. */
export function warnOfEditedStarters(workspace: Workspace, labs: readonly Lab[]): void {
  for (const lab of labs.filter((each) => isStarterEdited(workspace, each))) {
    // If the base is the edited starter, a later update would undo the learner's work.
    removeTree(mergeBaseFile(workspace, lab));
    console.error(`\nYou edited         ${displayPath(workspace, workspace.starterFile(lab))}`);
    console.error(`but the lab grades ${displayPath(workspace, workspace.learnerFile(lab))}`);
    console.error('Copy your changes there, unless it has them, and edit that file from now on.');
    console.error('Then restore all starters, which discards their edits: npm run labs:generate');
  }
}

function installStarter(workspace: Workspace, lab: Lab): void {
  const starter = readText(workspace.starterFile(lab));
  writeFileSync(workspace.learnerFile(lab), starter);
  saveMergeBase(workspace, lab, starter);
  writeEditorConfig(workspace, lab);
}

/** Makes editors resolve the chapter's specifier to the learner's file. It is written only once that file exists. */
function writeEditorConfig(workspace: Workspace, lab: Lab): void {
  const { condition } = lab;
  // With the starter, an editor can still suggest a name after it has removed the unused import.
  const include = ['*.ts', 'starter'];
  const config = { extends: '../tsconfig.json', compilerOptions: { customConditions: [condition] }, include };
  writeFileSync(workspace.labFile(lab, 'tsconfig.json'), `${JSON.stringify(config, null, 2)}\n`);
}

/** Copies a file to the first unused backup name next to it. */
function createBackup(workspace: Workspace, path: string): string {
  for (let number = 1; ; number++) {
    const backup = `${path}.before-${number}`;
    if (existsSync(backup)) continue;
    copyFileSync(path, backup);
    return displayPath(workspace, backup);
  }
}

/** The lab's own files, and what editors and macOS leave, such as `.#a.ts` and `._a.ts`. */
const NOT_AN_ANSWER = /^(?:lab\.ts$|grade[\w.-]*\.[jt]s$|\.|flycheck_)/;
/** Notepad appends `.txt`. */
const SOURCE_FILE = /\.[cm]?[jt]sx?(?:\.txt)?$/i;

/** Finds a source file that is not part of the lab, which is probably the learner's file under a wrong name. */
function findStrayFile(workspace: Workspace, lab: Lab): string | null {
  const names = readdirSync(workspace.labFile(lab, '.'), { withFileTypes: true });
  return (
    names.find((entry) => entry.isFile() && SOURCE_FILE.test(entry.name) && !NOT_AN_ANSWER.test(entry.name))?.name ??
    null
  );
}
