/** The whole system with the student's file in place of the reference. It runs a lab's checks, or a simulation. */
import { transform } from 'sucrase';
import type { CheckHost } from '../../../../labs/runner/checks/host';
import type { SourceLocation } from '../../../../labs/runner/grading/result';
import { labModuleOf } from '../../../../labs/runner/manifest';
import { moduleOf, sourcePathOf } from '../../../../labs/runner/modules';
import { ALL_CHECKS, type CheckSelection, type RunEvent } from '../../../../labs/runner/sandbox/protocol';
import type { WorkerRequest, WorkerResponse } from '../../components/simulation/requests';
import { ENTRY_POINTS, type LabProgram, learnerPathOf, type Modules } from './library';
import { ModuleLoader } from './module-loader';

type Grader = typeof import('./grader');

export interface Submission {
  /** The shared modules and the lab's own. */
  readonly library: Modules;
  readonly lab: LabProgram;
  /** The student's TypeScript. */
  readonly source: string;
}

/** Use a new one for each grading, so that no state leaks between runs. */
export class LabRuntime {
  private readonly submission: Submission;
  private readonly loader: ModuleLoader;
  private readonly referencePath: string;
  private readonly grader: Grader;
  private compiled: string | null = null;

  constructor(submission: Submission) {
    const { library, lab } = submission;
    this.submission = submission;
    this.loader = new ModuleLoader(library);
    this.referencePath = `chapters/${labModuleOf(lab.folder, lab.manifest)}.js`;
    // Rolldown compiles `import * as x` to a read of this extra export.
    const namespace = lab.manifest.file.replace(/\.ts$/, '_exports').replaceAll('-', '_');
    this.loader.substitute(this.referencePath, () => {
      const exports = this.loadLearnerFile();
      return Object.defineProperty(exports, namespace, { value: exports });
    });
    this.grader = this.loader.require(ENTRY_POINTS.grader);
  }

  /** Adds a line to the output of the running check, as `console.log` would format it. */
  print(...values: unknown[]): void {
    this.grader.print(`${this.grader.format(...values)}\n`);
  }

  /** Emits the same events as the check process of `npm run lab`. */
  async grade(emit: (event: RunEvent) => void, selection: Partial<CheckSelection> = {}): Promise<void> {
    const { grader, loader, submission } = this;
    const host = this.createHost(emit, { ...ALL_CHECKS, ...selection });
    grader.setHost(host);
    try {
      this.loadLearnerFile();
      loader.require(`labs/${submission.lab.folder}/grade.test.js`);
      await grader.runChecks();
    } catch (error) {
      const place = syntaxErrorLocation(error) ?? grader.locateInStack(error, host.learnerFile);
      emit({ event: 'unloadable', summary: grader.formatError(error), place });
    }
  }

  async simulate(request: WorkerRequest): Promise<WorkerResponse> {
    try {
      this.loadLearnerFile();
      const simulator = this.loader.require<typeof import('../../components/simulation/requests')>(
        ENTRY_POINTS.simulator,
      );
      return await simulator.answerRequest(request);
    } catch (error) {
      return { id: request.id, kind: 'failure', message: this.grader.formatError(error) };
    }
  }

  private createHost(emit: CheckHost['emit'], selection: CheckSelection): CheckHost {
    const { loader } = this;
    const { lab } = this.submission;
    return {
      selection,
      get learnerFile() {
        return loader.urls.get(learnerPathOf(lab)) ?? learnerPathOf(lab);
      },
      emit,
      loadBothModules: async <Module>() => ({
        learnerModule: this.loadLearnerFile() as Module,
        referenceModule: this.loader.requireOriginal(this.referencePath) as Module,
      }),
      readDirectory(directory) {
        const files = lab.directories[directory];
        if (files === undefined) throw new Error(`add ${directory} to dataDirectories in labs/${lab.folder}/lab.ts`);
        return files;
      },
      transpile: async (source) => transpile(source),
      heapUsedBytes: () => null,
    };
  }

  private loadLearnerFile(): unknown {
    const { lab, source } = this.submission;
    this.compiled ??= transpile(source);
    return this.loader.evaluate(learnerPathOf(lab), this.compiled, (specifier) => {
      if (specifier === 'node:buffer' || specifier === 'buffer') return this.loader.require(ENTRY_POINTS.buffer);
      const module = moduleOf(specifier);
      const path = module && sourcePathOf(module).replace(/\.ts$/, '.js');
      if (path !== null && this.loader.has(path)) return this.loader.require(path);
      throw new Error(`cannot import '${specifier}'. Import only what the starter imports, or the lab library.`);
    });
  }
}

/** Removes the types without checking them, and keeps every line where it is. */
const transpile = (source: string): string =>
  transform(source, { transforms: ['typescript', 'imports'], disableESTransforms: true }).code;

function syntaxErrorLocation(error: unknown): SourceLocation | null {
  return error instanceof SyntaxError && 'loc' in error ? { ...(error.loc as SourceLocation) } : null;
}
