/**
 * The code of the process that runs a lab's checks. A learner's file always runs with the sources, through tsx. Compiling
 * them costs seconds per process, so `labs:verify`, which starts hundreds, bundles them once: check-bundle.node.ts.
 */
import type { Lab, Workspace } from '../project.node.js';
import type { RunRequest } from './protocol.js';

export type ProgramFiles = Pick<RunRequest, 'gradeFile' | 'learnerFile' | 'referenceFile'>;

export interface CheckProgram {
  /** check-child.node.ts, or its compiled form. */
  readonly entryPoint: string;
  readonly execArgv: readonly string[];
  /** Added to the grader's environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Called before each run, because the learner's file may have changed. */
  currentFiles(): ProgramFiles;
  /** Maps the files that a run loaded to the sources they came from. */
  sourcesOf(loadedFiles: readonly string[]): readonly string[];
}

export function programFromSources(workspace: Workspace, lab: Lab, conditions: readonly string[]): CheckProgram {
  return {
    entryPoint: workspace.path('labs', 'runner', 'sandbox', 'check-child.node.ts'),
    execArgv: [...conditions.map((condition) => `--conditions=${condition}`), '--import', 'tsx'],
    currentFiles: () => ({
      gradeFile: workspace.labFile(lab, 'grade.test.ts'),
      learnerFile: workspace.learnerFile(lab),
      referenceFile: workspace.referenceFile(lab),
    }),
    sourcesOf: (loadedFiles) => loadedFiles,
  };
}
