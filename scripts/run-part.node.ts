/** Runs one part of `npm test` as a child process, and collects what failed. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { removeTree } from '#runtime/node/file-tree.node.js';
import { outcomeFile, type VitestOutcome } from '#tests/harness/outcome-reporter.node.js';
import { endedChildrenCpuSeconds } from '#tests/processes/process-stat.node.js';
import { commandLine } from './programs.node.js';
import { type Counts, countsFromExitCode, countsFromVitest } from './test-counts.js';
import { type TestPart, VITEST } from './test-parts.js';

export interface PartResult {
  readonly part: TestPart;
  readonly counts: Counts;
  readonly failures: readonly string[];
  /** The tests that cannot run on this system. */
  readonly unsupported: readonly string[];
  readonly seconds: number;
  /** Null on systems other than Linux. */
  readonly cpuSeconds: number | null;
}

const project = fileURLToPath(new URL('..', import.meta.url));
const REPORTERS = [
  '--reporter=default',
  '--reporter=./tests/harness/outcome-reporter.node.ts',
  '--reporter=./tests/harness/coverage-reporter.node.ts',
  '--reporter=./tests/harness/cpu-reporter.node.ts',
];
const TAIL_CHARACTERS = 3000;
/** A process that the part left running may hold its output open forever. */
const CLOSE_TIMEOUT_MS = 2000;

export async function runPart(part: TestPart): Promise<PartResult> {
  console.log(`--- ${part.name}: ${part.description}`);
  const startedMs = performance.now();
  const outcome = part.name === VITEST ? await runVitest(part) : await runCheck(part);
  return { part, ...outcome, seconds: (performance.now() - startedMs) / 1000, cpuSeconds: cpuSecondsOfLastPart() };
}

type Outcome = Pick<PartResult, 'counts' | 'failures' | 'unsupported'>;

/** The launcher may have run npm ci. */
let accountedCpuSeconds = endedChildrenCpuSeconds() ?? 0;

/** The kernel adds a child's time to its parent's total when the child ends. */
function cpuSecondsOfLastPart(): number | null {
  const total = endedChildrenCpuSeconds();
  if (total === null) return null;
  const seconds = total - accountedCpuSeconds;
  accountedCpuSeconds = total;
  return seconds;
}

/** Other parts run at the same time, so each line of output starts with the name of its part. */
async function runCheck(part: TestPart): Promise<Outcome> {
  const { name } = part;
  let tail = '';
  const exitCode = await run(part, (line) => {
    tail = `${tail}${line}\n`.slice(-TAIL_CHARACTERS);
    console.log(`[${name}] ${line}`);
  });
  return {
    counts: countsFromExitCode(exitCode),
    failures: exitCode === 0 ? [] : [`${name}, which ended with\n${tail}`],
    unsupported: [],
  };
}

/** Vitest redraws its own lines, so it gets the terminal, and a reporter writes its failures to a file. */
async function runVitest(part: TestPart): Promise<Outcome> {
  removeTree(outcomeFile);
  const exitCode = await run({ ...part, args: [...part.args, ...REPORTERS] });
  const outcome = existsSync(outcomeFile) ? (JSON.parse(readFileSync(outcomeFile, 'utf8')) as VitestOutcome) : null;
  const { failures = [], unsupported = [] } = outcome ?? {};
  return { counts: countsFromVitest(outcome, exitCode), failures, unsupported };
}

/**
 * @param onLine receives the lines of stdout and stderr; without it, the child inherits them
 * @returns the exit code
 */
function run({ command, args, env: partEnv }: TestPart, onLine?: (line: string) => void): Promise<number> {
  return new Promise((resolve, reject) => {
    const env = { ...(process.stdout.isTTY ? { FORCE_COLOR: '1' } : {}), ...partEnv, ...process.env };
    const output = onLine ? 'pipe' : 'inherit';
    const child = spawn(...commandLine(command, args), { cwd: project, env, stdio: ['inherit', output, output] });
    for (const input of [child.stdout, child.stderr])
      if (input && onLine) createInterface({ input }).on('line', onLine);
    child.once('error', reject);
    child.once('exit', (code) => {
      const end = (): void => resolve(code ?? 1);
      child.once('close', end);
      setTimeout(end, CLOSE_TIMEOUT_MS).unref();
    });
  });
}
