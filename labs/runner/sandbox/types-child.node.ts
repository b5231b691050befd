/** Checks types in a process of its own, beside the checks; it remembers what it has read until it is asked again. */

import type { BlockingError } from '../grading/result.js';
import { checkTypes } from '../grading/types-layer.node.js';
import { findLab, loadLabs, Workspace } from '../project.node.js';

export interface TypeCheckResponse {
  /** Null when everything is in order. */
  readonly obstacle: BlockingError | null;
}

const [root = '', folder = '', ...conditions] = process.argv.slice(2);
const lab = findLab(await loadLabs(root), folder);
process.on('message', () => {
  const response: TypeCheckResponse = { obstacle: checkTypes(new Workspace(root), lab, conditions) };
  process.send?.(response);
});
