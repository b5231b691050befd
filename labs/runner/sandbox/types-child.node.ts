/** Checks types in a process of its own, beside the checks; it remembers what it has read until it is asked again. */

import type { Obstacle } from '../grading/result.js';
import { checkTypes } from '../grading/types-layer.node.js';
import { allLabs, labNamed, Workspace } from '../project.node.js';

export interface TypesAnswer {
  /** Null when everything is in order. */
  readonly obstacle: Obstacle | null;
}

const [root = '', folder = '', ...conditions] = process.argv.slice(2);
const lab = labNamed(await allLabs(root), folder);
process.on('message', () => {
  const answer: TypesAnswer = { obstacle: checkTypes(new Workspace(root), lab, conditions) };
  process.send?.(answer);
});
