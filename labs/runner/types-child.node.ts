/** Checks types in a process of its own, beside the checks; it remembers what it has read until it is asked again. */
import { allLabs, labNamed, Workspace } from './project.node.js';
import type { Obstacle } from './result.js';
import { checkTypes } from './types-layer.node.js';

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
