/**
 * The code of the processes that run a lab's checks and its benchmark. A learner's own file runs with the sources, through
 * tsx. A submission runs confined, with a bundle: check-bundle.node.ts.
 */
import type { Lab, Workspace } from '../project.node.js';
import { MEMORY_LIMIT_MB, type RunRequest, STACK_TRACE_LIMIT } from './protocol.js';
import { WatchedProcess } from './watched-process.node.js';

export type ProgramFiles = Pick<RunRequest, 'gradeFile' | 'learnerFile' | 'referenceFile'>;

export interface CheckProgram {
  /** check-child.node.ts and bench-child.node.ts, or their compiled forms. */
  readonly entryPoints: Readonly<Record<'checks' | 'benchmark', string>>;
  readonly execArgv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** Called before each run, because the learner's file may have changed. */
  currentFiles(): ProgramFiles & { readonly benchFile: string };
  /** Maps the files that a run loaded to the sources they came from. */
  sourcesOf(loadedFiles: readonly string[]): readonly string[];
}

/** @param conditions those of other labs for which the learner's file is used too */
export function programFromSources(workspace: Workspace, lab: Lab, conditions: readonly string[]): CheckProgram {
  const sandboxFile = (name: string): string => workspace.path('labs', 'runner', 'sandbox', name);
  return {
    entryPoints: { checks: sandboxFile('check-child.node.ts'), benchmark: sandboxFile('bench-child.node.ts') },
    execArgv: [...[lab.condition, ...conditions].map((condition) => `--conditions=${condition}`), '--import', 'tsx'],
    env: process.env,
    currentFiles: () => ({
      gradeFile: workspace.labFile(lab, 'grade.test.ts'),
      benchFile: workspace.labFile(lab, 'grade.bench.ts'),
      learnerFile: workspace.learnerFile(lab),
      referenceFile: workspace.referenceFile(lab),
    }),
    sourcesOf: (loadedFiles) => loadedFiles,
  };
}

const LIMIT_FLAGS = [`--max-old-space-size=${MEMORY_LIMIT_MB}`, `--stack-trace-limit=${STACK_TRACE_LIMIT}`];

export const startProgram = (
  { root }: Workspace,
  { entryPoints, execArgv, env }: CheckProgram,
  entry: keyof CheckProgram['entryPoints'],
  args: readonly string[] = [],
): WatchedProcess =>
  new WatchedProcess(entryPoints[entry], args, { cwd: root, env, execArgv: [...LIMIT_FLAGS, ...execArgv] });
