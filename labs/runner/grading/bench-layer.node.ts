/** The last layer: how the time grows that the learner's code takes, measured in a process of its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { median } from '#runtime/median.js';
import { formatFactor, formatGrowth, logLogSlope, type SlopeCheck } from '../checks/bench-checks.js';
import { type Lab, LabError, type Workspace } from '../project.node.js';
import type { BenchRequest, BenchResponse } from '../sandbox/bench-child.node.js';
import { MEMORY_LIMIT_MB } from '../sandbox/watchdog.node.js';
import { toFailure } from './failure.js';
import type { CheckResult, Failure } from './result.js';

/**
 * The median of so many tells how the time grows. Single ones may be far off either way: after work of another size V8 may
 * run the same code four times as fast, or as slowly, for a whole round.
 */
const GROWTH_ROUNDS = 5;
/** Before it counts: a machine that has just started compiles yet. */
const WARMUP_RUNS = 3;
/** For one answer. */
const RESPONSE_TIMEOUT_MS = 60_000;
const START_TIMEOUT_MS = 60_000;

export interface BenchOptions {
  readonly onCheck?: (check: CheckResult) => void;
  /** Which of the checks are to be run. */
  readonly shouldRun?: (check: CheckResult) => boolean;
  /** Ends it; what it says then is worth nothing. */
  readonly signal?: AbortSignal;
}

/** @throws {LabError} the benchmark does not begin */
export async function runBenchmark(
  workspace: Workspace,
  lab: Lab,
  conditions: readonly string[],
  { onCheck = () => {}, shouldRun = () => true, signal }: BenchOptions = {},
): Promise<CheckResult[]> {
  const benchProcess = new BenchProcess(workspace, lab, [lab.condition, ...conditions]);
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
        return { measured: '', failure: failure(error, workspace, lab) };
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
  // What is not compiled yet is slow, and the small sizes come first.
  for (let i = 0; i < WARMUP_RUNS; i++) await benchProcess.measureMs({ index, size: sizes[0] as number });
  const slopes: number[] = [];
  for (let round = 0; round < GROWTH_ROUNDS; round++) {
    const times: number[] = [];
    for (const size of sizes) times.push(await benchProcess.measureMs({ index, size }));
    slopes.push(logLogSlope(sizes, times));
    // Most of the rounds agree already: the others could not move the median to the other side of the limit.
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
      `${measured}: the work for one grows with the number of the others`,
      [`${minSize} ${unit}, then ${maxSize}, in ${slopes.length} rounds`],
      `about ${maxSize / minSize} times the time, and not more than ${formatFactor((maxSize / minSize) ** limit)}`,
      `${formatFactor((maxSize / minSize) ** slope)} the time: the work for one grows with the number of the others`,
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

function failure(error: unknown, workspace: Workspace, lab: Lab): Failure {
  const trace = { sent: [], seed: null, diagram: [], printed: '' };
  const measurement = toFailure(error, trace, workspace.learnerFile(lab));
  return error instanceof NoResponseError ? { ...measurement, kind: 'hang' } : measurement;
}

/** No answer in time. */
class NoResponseError extends Error {}

class BenchProcess {
  readonly ready: Promise<Extract<BenchResponse, { kind: 'ready' }>>;
  private readonly child: ChildProcess;

  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[]) {
    const flags = conditions.map((condition) => `--conditions=${condition}`);
    const args = [...flags, `--max-old-space-size=${MEMORY_LIMIT_MB}`, '--import', TSX];
    const program = workspace.path('labs', 'runner', 'sandbox', 'bench-child.node.ts');
    this.child = spawn(process.execPath, [...args, program, workspace.labFile(lab, 'grade.bench.ts'), lab.specifier], {
      cwd: workspace.root,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.ready = this.response(START_TIMEOUT_MS).then((response) => {
      if (response.kind !== 'ready')
        throw new LabError(`the benchmark answered "${response.kind}" before it was ready`);
      if (response.module !== pathToFileURL(workspace.learnerFile(lab)).href) {
        throw new LabError(`${lab.specifier} is ${response.module} in the benchmark: run npm run labs:generate`);
      }
      return response;
    });
    this.ready.catch(() => {});
  }

  async measureMs(request: BenchRequest): Promise<number> {
    this.child.send(request);
    const response = await this.response(RESPONSE_TIMEOUT_MS);
    return response.kind === 'time' ? response.ms : Number.NaN;
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }

  private response(timeoutMs: number): Promise<BenchResponse> {
    return new Promise((resolve, reject) => {
      const finish = (settle: () => void): void => {
        clearTimeout(timer);
        this.child.off('message', onMessage);
        this.child.off('exit', onExit);
        settle();
      };
      const onMessage = (response: BenchResponse): void =>
        finish(() =>
          response.kind === 'error'
            ? reject(Object.assign(new Error(response.message), { stack: response.stack }))
            : resolve(response),
        );
      const onExit = (): void =>
        finish(() => reject(new NoResponseError('its process has ended: too much memory, or process.exit')));
      const timer = setTimeout(
        () => finish(() => reject(new NoResponseError(`it does not come back: no end within ${timeoutMs / 1000} s`))),
        timeoutMs,
      );
      this.child.once('message', onMessage);
      this.child.once('exit', onExit);
    });
  }
}

/** Found from the workspace, whose packages are linked. */
const TSX = 'tsx';
