/** The reference as it would look to a learner who had written it: the starter, with its gaps filled. */
import { type Lab, readText, type Workspace } from '../project.node.js';
import { withContracts } from './contracts.js';

/** @throws {GapError} */
export function solvedStarter(workspace: Workspace, lab: Lab): string {
  const path = workspace.referenceFile(lab);
  return withContracts(path, readText(path), readText(workspace.labFile(lab, 'contracts.md')));
}
