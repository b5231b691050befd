/** The type-checking process, which runs in parallel with the checks and caches source files between requests. */

import type { BlockingError } from '../grading/result.js';
import { findLab, loadLabs, Workspace } from '../project.node.js';
import { limitCpuTime, startMonitor, suspendCpuLimit } from './monitor.node.js';

export interface TypeCheckResponse {
  /** Null if there are no errors. */
  readonly obstacle: BlockingError | null;
}

/** A check takes a few seconds, but types can keep the compiler busy forever. */
const CPU_LIMIT_MS = 120_000;

startMonitor();
// Loading the compiler takes seconds, during which the monitor must already report.
const { checkTypes } = await import('../grading/types-layer.node.js');
const [root = '', folder = '', ...conditions] = process.argv.slice(2);
const lab = findLab(await loadLabs(root), folder);
process.on('message', () => {
  limitCpuTime(CPU_LIMIT_MS);
  const response: TypeCheckResponse = { obstacle: checkTypes(new Workspace(root), lab, conditions) };
  suspendCpuLimit();
  // The callback absorbs the error if the grader has exited meanwhile.
  process.send?.(response, () => {});
});
