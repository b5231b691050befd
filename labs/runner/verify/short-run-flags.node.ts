/** Node.js flags for the thousand check processes of `labs:verify`, most of which end within a second. */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MEMORY_LIMIT_MB } from '../sandbox/protocol.js';

/** V8's best compiler costs more time than it saves, and there is a cheaper one to fall back on. */
const COMPILER_FLAG = '--no-turbofan';

/** @param dir holds files that the flags refer to */
export function shortRunFlags(dir: string): string[] {
  const lacksSnapshot = Reflect.get(process.config.variables, 'node_use_node_snapshot') === false;
  return [COMPILER_FLAG, ...(lacksSnapshot ? ['--snapshot-blob', ensureSnapshot(dir)] : [])];
}

/** Some builds of Node.js, such as conda-forge's, have no startup snapshot, and so start three times as slowly. */
function ensureSnapshot(dir: string): string {
  const [script, snapshot] = [join(dir, 'startup.cjs'), join(dir, 'startup.blob')];
  if (existsSync(snapshot)) return snapshot;
  writeFileSync(script, "for (const name of ['crypto', 'fs', 'util']) require(name);\n");
  // V8 discards the snapshot's compiled code unless a process has the same flags.
  const flags = [`--max-old-space-size=${MEMORY_LIMIT_MB}`, COMPILER_FLAG];
  execFileSync(process.execPath, [...flags, '--snapshot-blob', snapshot, '--build-snapshot', script]);
  return snapshot;
}
