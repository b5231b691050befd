/**
 * Verifies the zip that `npm run lab -- autograder` exports. All known answers are graded in its unpacked files, which
 * proves that it is complete, and one lab also goes through its script.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { unzipSync } from 'fflate';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { createGradescopeZip, ZIP_PROJECT_DIR } from '../commands/autograder.node.js';
import { ensureDir, type Lab, projectWorkspace, readText, Workspace } from '../project.node.js';
import { readWrongAnswers } from './known-answers.node.js';
import { TEACHER_SEEDS } from './select-checks.js';
import type { Verdict } from './verify-lab.node.js';

/** This answer loses data only after a power loss at the right moment, which a few seeds do not find. */
export const SCRIPTED_LAB = '16';
const SCRIPTED_WRONG_ANSWER = 'epoch-first';

/** Unpacks the zip as Gradescope does, except that the packages are linked instead of installed. */
export function unpackAutograder(labs: readonly Lab[], lab: Lab): Workspace & Disposable {
  // Stack traces name real paths, and the temporary directory of macOS is behind a symbolic link.
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'zoowalk-autograder-')));
  for (const [name, bytes] of Object.entries(unzipSync(createGradescopeZip(labs, lab, TEACHER_SEEDS)))) {
    const path = join(root, 'source', name);
    ensureDir(dirname(path));
    writeFileSync(path, bytes);
  }
  const workspace = new Workspace(join(root, 'source', ZIP_PROJECT_DIR));
  symlinkSync(projectWorkspace.path('node_modules'), workspace.path('node_modules'), 'junction');
  return Object.assign(workspace, { [Symbol.dispose]: () => removeTree(root) });
}

/** @param workspace unpacked from the zip for this lab */
export async function verifyAutograderScript(workspace: Workspace, lab: Lab): Promise<Verdict> {
  const startedMs = performance.now();
  const root = workspace.path('..', '..');
  const scoreOf = async (text: string): Promise<number> => {
    ensureDir(join(root, 'submission'));
    writeFileSync(join(root, 'submission', lab.manifest.file), text);
    await promisify(execFile)('bash', [join(root, 'source', 'run_autograder')], {
      env: { ...process.env, AUTOGRADER: root },
    });
    return (JSON.parse(readText(join(root, 'results', 'results.json'))) as { score: number }).score;
  };
  const wrong = readWrongAnswers(projectWorkspace, lab).find(({ name }) => name === SCRIPTED_WRONG_ANSWER);
  const right = await scoreOf(readText(projectWorkspace.referenceFile(lab)));
  const partial = await scoreOf(wrong?.text ?? '');
  const isCorrect = right === lab.manifest.points && partial > 0 && partial < right;
  return {
    name: 'the exported autograder',
    problem: isCorrect
      ? null
      : `the reference gets ${right} of ${lab.manifest.points} points, and ${SCRIPTED_WRONG_ANSWER} ${partial}; expected full and partial marks. ` +
        'Check the script and the files that autograder.node.ts exports',
    isFromCache: false,
    seconds: (performance.now() - startedMs) / 1000,
  };
}
