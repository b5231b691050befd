/** The benchmark layer: measures, in a separate process, how the running time of the learner's code scales. */
import { once } from 'node:events';
import { pathToFileURL } from 'node:url';
import { median } from '#runtime/median.js';
import { formatFactor, formatGrowth, logLogSlope, type SlopeCheck } from '../checks/bench-checks.js';
import { type Lab, LabError, NotGradedError, type Workspace } from '../project.node.js';
import type { BenchRequest, BenchResponse } from '../sandbox/bench-child.node.js';
import { type CheckProgram, startProgram } from '../sandbox/check-program.node.js';
import type { WatchedProcess } from '../sandbox/watched-process.node.js';
import { toFailure } from './failure.js';
import type { CheckResult, Failure } from './result.js';

/**
 * The slope is the median of this many rounds. A single round can be far off: after work of another size, V8 may run
 * the same code four times faster or slower for the whole round.
 */
const GROWTH_ROUNDS = 5;
/** Untimed runs that let the JIT compiler warm up. */
const WARMUP_RUNS = 3;

export interface BenchOptions {
  readonly onCheck?: (check: CheckResult) => void;
  /** Selects the checks to run. */
  readonly shouldRun?: (check: CheckResult) => boolean;
  /** Aborts the benchmark, whose results are then meaningless. */
  readonly signal?: AbortSignal;
}

/** @throws {LabError} if the benchmark does not start */
export async function runBenchmark(
  workspace: Workspace,
  lab: Lab,
  program: CheckProgram,
  { onCheck = () => {}, shouldRun = () => true, signal }: BenchOptions = {},
): Promise<CheckResult[]> {
  const benchProcess = new BenchProcess(workspace, lab, program);
  signal?.addEventListener('abort', () => benchProcess.kill());
  try {
    const { checks } = await benchProcess.ready;
    const results: CheckResult[] = [];
    for (const [index, check] of checks.entries()) {
      const { gap, name, invariant, points = 1 } = check;
      const info = { id: `b${index + 1}`, layer: 'benchmark', gap, name, invariant, points } as const;
      const notRun: CheckResult = { ...info, state: 'not run', failure: null };
      if (!shouldRun(notRun)) {
        results.push(notRun);
        continue;
      }
      const measurement = await measure(check, index, benchProcess).catch((error: unknown) => {
        if (error instanceof NotGradedError) throw error;
        return { measured: '', failure: failure(error, benchProcess.learnerFile) };
      });
      const result: CheckResult = {
        ...info,
        ...measurement,
        state: measurement.failure === null ? 'passed' : 'failed',
      };
      results.push(result);
      onCheck(result);
    }
    return results;
  } finally {
    benchProcess.kill();
  }
}

interface Measurement {
  readonly measured: string;
  readonly failure: Failure | null;
}

async function measure(
  { sizes, limit, unit }: Omit<SlopeCheck, 'prepare'>,
  index: number,
  benchProcess: BenchProcess,
): Promise<Measurement> {
  // Without a warm-up, unoptimized code would inflate the times of the small sizes, which run first.
  for (let i = 0; i < WARMUP_RUNS; i++) await benchProcess.measureMs({ index, size: sizes[0] as number });
  const slopes: number[] = [];
  for (let round = 0; round < GROWTH_ROUNDS; round++) {
    const times: number[] = [];
    for (const size of sizes) times.push(await benchProcess.measureMs({ index, size }));
    slopes.push(logLogSlope(sizes, times));
    // Stop once a majority agrees: the remaining rounds cannot move the median across the limit.
    const overLimit = slopes.filter((slope) => slope > limit).length;
    if (Math.max(overLimit, slopes.length - overLimit) > GROWTH_ROUNDS / 2) break;
  }
  const slope = median(slopes);
  const [minSize, maxSize] = [sizes[0] as number, sizes.at(-1) as number];
  const measured = formatGrowth(unit, maxSize / minSize, slope, limit);
  if (slope <= limit) return { measured, failure: null };
  return {
    measured,
    failure: mismatchFailure(
      `${measured}: the cost per item grows with the number of items`,
      [`${minSize} ${unit}, then ${maxSize}, in ${slopes.length} rounds`],
      `at most ${formatFactor((maxSize / minSize) ** limit)} the time`,
      `${formatFactor((maxSize / minSize) ** slope)} the time: the cost per item grows with the number of items`,
    ),
  };
}

function mismatchFailure(summary: string, sent: readonly string[], expected: string, got: string): Failure {
  return {
    kind: 'wrong',
    summary,
    sent,
    subject: null,
    expected,
    got,
    place: null,
    seed: null,
    diagram: [],
    printed: '',
  };
}

function failure(error: unknown, learnerFile: string): Failure {
  const trace = { sent: [], seed: null, diagram: [], printed: '' };
  const measurement = toFailure(error, trace, learnerFile);
  return error instanceof NoResponseError ? { ...measurement, kind: 'hang' } : measurement;
}

/** The benchmark process exceeded a limit or exited. */
class NoResponseError extends Error {}

class BenchProcess {
  readonly ready: Promise<Extract<BenchResponse, { kind: 'ready' }>>;
  readonly learnerFile: string;
  private readonly process: WatchedProcess;
  /** Rejects when the process exits. */
  private readonly exited: Promise<never>;

  constructor(workspace: Workspace, lab: Lab, program: CheckProgram) {
    const { benchFile, learnerFile } = program.currentFiles();
    this.learnerFile = learnerFile;
    this.process = startProgram(workspace, program, 'benchmark', [benchFile, lab.specifier]);
    this.exited = this.process.watch().then(() => {
      throw new NoResponseError(
        this.process.hasHung ? 'it did not return within its CPU time' : 'the process ran out of memory or crashed',
      );
    });
    this.ready = this.response().then((response) => {
      if (response.kind !== 'ready') throw new LabError(`the benchmark sent "${response.kind}" before it was ready`);
      if (response.module !== pathToFileURL(learnerFile).href) {
        throw new LabError(
          `${lab.specifier} resolves to ${response.module} in the benchmark: run npm run labs:generate`,
        );
      }
      return response;
    });
    this.ready.catch(() => {});
  }

  async measureMs(request: BenchRequest): Promise<number> {
    this.process.send(request);
    const response = await this.response();
    return response.kind === 'time' ? response.ms : Number.NaN;
  }

  kill(): void {
    this.process.kill();
  }

  private async response(): Promise<BenchResponse> {
    const [response] = (await Promise.race([once(this.process.child, 'message'), this.exited])) as [BenchResponse];
    if (response.kind === 'error') throw Object.assign(new Error(response.message), { stack: response.stack });
    return response;
  }
}
