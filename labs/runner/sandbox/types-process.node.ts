/** The grader's handle on types-child.node.ts. */
import type { BlockingError } from '../grading/result.js';
import { type Lab, NotGradedError, type Workspace } from '../project.node.js';
import type { TypeCheckResponse } from './types-child.node.js';
import { WatchedProcess } from './watched-process.node.js';

/** About twice what any lab needs. With the grader's own memory, it fits into a container on Gradescope. */
const HEAP_LIMIT_MB = 350;

interface PendingCheck {
  readonly resolve: (obstacle: BlockingError | null) => void;
  readonly reject: (error: Error) => void;
}

export class TypeCheckProcess {
  hasExited = false;
  private readonly process: WatchedProcess;
  /** Responses arrive in request order. */
  private readonly pending: PendingCheck[] = [];

  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[]) {
    const program = workspace.path('labs', 'runner', 'sandbox', 'types-child.node.ts');
    this.process = new WatchedProcess(program, [workspace.root, lab.folder, ...conditions], {
      cwd: workspace.root,
      // The compiler runs for seconds, in which inlining costs V8 more time than it saves.
      execArgv: ['--no-turbo-inlining', `--max-old-space-size=${HEAP_LIMIT_MB}`, '--import', 'tsx'],
    });
    this.process.child.on('message', ({ obstacle }: TypeCheckResponse) => this.pending.shift()?.resolve(obstacle));
    this.watch().catch((error: Error) => {
      this.hasExited = true;
      for (const { reject } of this.pending) reject(error);
    });
  }

  /** @returns null if there are no errors */
  check(): Promise<BlockingError | null> {
    this.process.send('check');
    return new Promise((resolve, reject) => this.pending.push({ resolve, reject }));
  }

  kill(): void {
    this.process.kill();
  }

  private async watch(): Promise<never> {
    await this.process.watch();
    const { hasHung, child, stderrTail } = this.process;
    if (hasHung) throw new NotGradedError('the type checker exceeded its CPU time');
    process.stderr.write(stderrTail);
    throw new NotGradedError(`the type checker exited with ${child.signalCode ?? `code ${child.exitCode}`}`);
  }
}
