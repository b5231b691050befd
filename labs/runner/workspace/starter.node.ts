/** Tells the project's starters from a learner's edits, and finds the one that a learner's file came from. */
import { spawnSync } from 'node:child_process';
import { type Lab, readText, readTextOrEmpty, type Workspace } from '../project.node.js';
import { hashOf } from './progress.node.js';

/** Generated with the starters, because a download of the project has no git to ask. Earlier releases lack it. */
export const STARTER_HASHES = 'labs/runner/workspace/starter-hashes.txt';

const isOriginal = (starter: string, hashes: string): boolean => hashes === '' || hashes.includes(hashOf(starter));

export const isStarterEdited = (workspace: Workspace, lab: Lab): boolean =>
  !isOriginal(readTextOrEmpty(workspace.starterFile(lab)), readTextOrEmpty(workspace.path(STARTER_HASHES)));

/** The starter in the commit that added the learner's file. Without one, the current starter. */
export function committedStarter(workspace: Workspace, lab: Lab): string {
  const git = (...args: string[]): string => String(spawnSync('git', args, { cwd: workspace.root }).stdout ?? '');
  const file = workspace.learnerFile(lab);
  // An untracked file has nothing to do with one of the same name that was committed and removed.
  const commit = git('ls-files', '--', file) && git('log', '-1', '--diff-filter=A', '--format=%H', '--', file).trim();
  const starter = commit && git('show', `${commit}:./labs/${lab.folder}/starter/${lab.manifest.file}`);
  const isKnown = starter !== '' && isOriginal(starter, git('show', `${commit}:./${STARTER_HASHES}`));
  return isKnown ? starter : readText(workspace.starterFile(lab));
}
