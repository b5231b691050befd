/** The last layer: how the time grows that the learner's code takes, measured in a process of its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { growthText, medianOf, type SlopeCheck, slopeOf, timesText } from '../checks/bench-checks.js';
import { type Lab, LabError, type Workspace } from '../project.node.js';
import type { BenchAnswer, BenchQuestion } from '../sandbox/bench-child.node.js';
import { MEMORY_LIMIT_MB } from '../sandbox/watchdog.node.js';
import { failureOf } from './failure.js';
import type { CheckResult, Failure } from './result.js';

/**
 * The median of so many tells how the time grows. Single ones may be far off either way: after work of another size V8 may
 * run the same code four times as fast, or as slowly, for a whole round.
 */
const GROWTH_ROUNDS = 5;
/** Before it counts: a machine that has just started compiles yet. */
const WARM_UPS = 3;
/** For one answer. */
const ANSWER_LIMIT_MS = 60_000;
const START_LIMIT_MS = 60_000;

export interface BenchOptions {
  readonly onCheck?: (check: CheckResult) => void;
  /** Which of the checks are to be run. */
  readonly isWanted?: (check: CheckResult) => boolean;
  /** Ends it; what it says then is worth nothing. */
  readonly signal?: AbortSignal;
}

/** @throws {LabError} the benchmark does not begin */
export async function runBenchmark(
  workspace: Workspace,
  lab: Lab,
  conditions: readonly string[],
  { onCheck = () => {}, isWanted = () => true, signal }: BenchOptions = {},
): Promise<CheckResult[]> {
  const learner = new BenchProcess(workspace, lab, [lab.condition, ...conditions]);
  signal?.addEventListener('abort', () => learner.end());
  try {
    const { checks } = await learner.ready;
    const results: CheckResult[] = [];
    for (const [index, check] of checks.entries()) {
      const { gap, name, invariant, points = 1 } = check;
      const text = { id: `b${index + 1}`, layer: 'benchmark', gap, name, invariant, points } as const;
      const unknown: CheckResult = { ...text, state: 'not run', failure: null };
      if (!isWanted(unknown)) {
        results.push(unknown);
        continue;
      }
      const found = await measure(check, index, learner).catch((error: unknown) => {
        return { measured: '', failure: failure(error, workspace, lab) };
      });
      const result: CheckResult = { ...text, ...found, state: found.failure === null ? 'passed' : 'failed' };
      results.push(result);
      onCheck(result);
    }
    return results;
  } finally {
    learner.end();
  }
}

interface Measured {
  readonly measured: string;
  readonly failure: Failure | null;
}

async function measure(
  { sizes, limit, of }: Omit<SlopeCheck, 'prepare'>,
  index: number,
  learner: BenchProcess,
): Promise<Measured> {
  // What is not compiled yet is slow, and the small sizes come first.
  for (let i = 0; i < WARM_UPS; i++) await learner.timeOf({ index, size: sizes[0] as number });
  const slopes: number[] = [];
  for (let round = 0; round < GROWTH_ROUNDS; round++) {
    const times: number[] = [];
    for (const size of sizes) times.push(await learner.timeOf({ index, size }));
    slopes.push(slopeOf(sizes, times));
    // Most of the rounds agree already: the others could not move the median to the other side of the limit.
    const beyond = slopes.filter((slope) => slope > limit).length;
    if (Math.max(beyond, slopes.length - beyond) > GROWTH_ROUNDS / 2) break;
  }
  const slope = medianOf(slopes);
  const [least, most] = [sizes[0] as number, sizes.at(-1) as number];
  const measured = growthText(of, most / least, slope, limit);
  if (slope <= limit) return { measured, failure: null };
  return {
    measured,
    failure: wrong(
      `${measured}: the work for one grows with the number of the others`,
      [`${least} ${of}, then ${most}, in ${slopes.length} rounds`],
      `about ${most / least} times the time, and not more than ${timesText((most / least) ** limit)}`,
      `${timesText((most / least) ** slope)} the time: the work for one grows with the number of the others`,
    ),
  };
}

function wrong(summary: string, sent: readonly string[], expected: string, got: string): Failure {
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
  const found = failureOf(error, trace, workspace.learnerFile(lab));
  return error instanceof Silence ? { ...found, kind: 'hang' } : found;
}

/** No answer in time. */
class Silence extends Error {}

class BenchProcess {
  readonly ready: Promise<Extract<BenchAnswer, { kind: 'ready' }>>;
  private readonly child: ChildProcess;

  constructor(workspace: Workspace, lab: Lab, conditions: readonly string[]) {
    const flags = conditions.map((condition) => `--conditions=${condition}`);
    const args = [...flags, `--max-old-space-size=${MEMORY_LIMIT_MB}`, '--import', TSX];
    const program = workspace.path('labs', 'runner', 'sandbox', 'bench-child.node.ts');
    this.child = spawn(process.execPath, [...args, program, workspace.labFile(lab, 'grade.bench.ts'), lab.specifier], {
      cwd: workspace.root,
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.ready = this.answer(START_LIMIT_MS).then((answer) => {
      if (answer.kind !== 'ready') throw new LabError(`the benchmark answered "${answer.kind}" before it was ready`);
      if (answer.module !== pathToFileURL(workspace.learnerFile(lab)).href) {
        throw new LabError(`${lab.specifier} is ${answer.module} in the benchmark: run npm run labs:generate`);
      }
      return answer;
    });
    this.ready.catch(() => {});
  }

  async timeOf(question: BenchQuestion): Promise<number> {
    this.child.send(question);
    const answer = await this.answer(ANSWER_LIMIT_MS);
    return answer.kind === 'time' ? answer.ms : Number.NaN;
  }

  end(): void {
    this.child.kill('SIGKILL');
  }

  private answer(withinMs: number): Promise<BenchAnswer> {
    return new Promise((resolve, reject) => {
      const done = (settle: () => void): void => {
        clearTimeout(timer);
        this.child.off('message', onMessage);
        this.child.off('exit', onExit);
        settle();
      };
      const onMessage = (answer: BenchAnswer): void =>
        done(() =>
          answer.kind === 'error'
            ? reject(Object.assign(new Error(answer.message), { stack: answer.stack }))
            : resolve(answer),
        );
      const onExit = (): void =>
        done(() => reject(new Silence('its process has ended: too much memory, or process.exit')));
      const timer = setTimeout(
        () => done(() => reject(new Silence(`it does not come back: no end within ${withinMs / 1000} s`))),
        withinMs,
      );
      this.child.once('message', onMessage);
      this.child.once('exit', onExit);
    });
  }
}

/** Found from the workspace, whose packages are linked. */
const TSX = 'tsx';
