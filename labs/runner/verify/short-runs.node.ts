/** Speeds up the thousand check processes of `labs:verify`, most of which end within a second. */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureDir, type Lab, type Workspace } from '../project.node.js';
import { bundleChecks } from '../sandbox/check-bundle.node.js';
import { type CheckProgram, LIMIT_FLAGS } from '../sandbox/check-program.node.js';

/** V8's best compiler costs more time than it saves, and there is a cheaper one to fall back on. */
const COMPILER_FLAG = '--no-turbofan';

/** The bundle of the class grader, with a compile cache. A submission gets none, because it could poison the next one's. */
export async function bundleForShortRuns(workspace: Workspace, lab: Lab): Promise<CheckProgram> {
  const program = await bundleChecks(workspace, lab);
  const cache = workspace.path('.scratch', 'compile-cache');
  ensureDir(cache);
  const lacksSnapshot = Reflect.get(process.config.variables, 'node_use_node_snapshot') === false;
  const flags = [COMPILER_FLAG, ...(lacksSnapshot ? ['--snapshot-blob', ensureSnapshot(cache)] : [])];
  const execArgv = [...program.execArgv, ...flags, `--allow-fs-read=${cache}`, `--allow-fs-write=${cache}`];
  return { ...program, execArgv, env: { NODE_COMPILE_CACHE: cache } };
}

/** Some builds of Node.js, such as conda-forge's, have no startup snapshot, and so start three times as slowly. */
function ensureSnapshot(dir: string): string {
  const [script, snapshot] = [join(dir, 'startup.cjs'), join(dir, 'startup.blob')];
  if (existsSync(snapshot)) return snapshot;
  writeFileSync(script, "for (const name of ['crypto', 'fs', 'util']) require(name);\n");
  // V8 discards the snapshot's compiled code unless a process has the same flags.
  const flags = [...LIMIT_FLAGS, COMPILER_FLAG];
  execFileSync(process.execPath, [...flags, '--snapshot-blob', snapshot, '--build-snapshot', script]);
  return snapshot;
}
