/** The other end of types-child.node.ts. */
import { type ChildProcess, fork } from 'node:child_process';
import type { Obstacle } from '../grading/result.js';
import { type Lab, LabError, type Workspace } from '../project.node.js';
import type { TypesAnswer } from './types-child.node.js';

interface Waiting {
  readonly resolve: (obstacle: Obstacle | null) => void;
  readonly reject: (error: Error) => void;
}

export class TypesProcess {
  private readonly child: ChildProcess;
  /** It answers one after the other. */
  private readonly waiting: Waiting[] = [];

  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[]) {
    const program = workspace.path('labs', 'runner', 'sandbox', 'types-child.node.ts');
    this.child = fork(program, [workspace.root, lab.folder, ...conditions], {
      cwd: workspace.root,
      execArgv: ['--import', 'tsx'],
    });
    this.child.on('message', ({ obstacle }: TypesAnswer) => this.waiting.shift()?.resolve(obstacle));
    this.child.once('exit', (code) => {
      for (const { reject } of this.waiting) reject(new LabError(`the types could not be checked: exit code ${code}`));
    });
  }

  /** @returns null when everything is in order */
  check(): Promise<Obstacle | null> {
    this.child.send('check');
    return new Promise((resolve, reject) => this.waiting.push({ resolve, reject }));
  }

  end(): void {
    this.child.kill('SIGKILL');
  }
}
