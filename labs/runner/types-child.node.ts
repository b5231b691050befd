/** Checks types in a process of its own, beside the checks; it remembers what it has read until it is asked again. */
import { type Lab, Workspace } from './project.node.js';
import type { Obstacle } from './result.js';
import { checkTypes } from './types-layer.node.js';

export interface TypesRequest {
  readonly lab: Lab;
  readonly conditions: readonly string[];
}

export interface TypesAnswer {
  /** Null when everything is in order. */
  readonly obstacle: Obstacle | null;
}

const workspace = new Workspace(process.argv[2] ?? '');
process.on('message', ({ lab, conditions }: TypesRequest) => {
  const answer: TypesAnswer = { obstacle: checkTypes(workspace, lab, conditions) };
  process.send?.(answer);
});
