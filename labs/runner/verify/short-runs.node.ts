/** Speeds up the thousand check processes of `labs:verify`, most of which end within a second. */
import { ensureDir, type Lab, type Workspace } from '../project.node.js';
import { bundleChecks } from '../sandbox/check-bundle.node.js';
import type { CheckProgram } from '../sandbox/check-program.node.js';

/** V8's best compiler costs more time than it saves, and so do the collector's threads while no core is free. */
const V8_FLAGS = ['--no-turbofan', '--single-threaded-gc'];

/** The bundle of the class grader, with a compile cache. A submission gets none, because it could poison the next one's. */
export async function bundleForShortRuns(workspace: Workspace, lab: Lab): Promise<CheckProgram> {
  const program = await bundleChecks(workspace, lab);
  const cache = workspace.path('.scratch', 'compile-cache');
  ensureDir(cache);
  const execArgv = [...program.execArgv, ...V8_FLAGS, `--allow-fs-read=${cache}`, `--allow-fs-write=${cache}`];
  return { ...program, execArgv, env: { NODE_COMPILE_CACHE: cache } };
}
