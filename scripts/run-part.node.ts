/** Runs one part of `npm test` as a child process, and collects what failed. */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync, rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { outcomeFile, type VitestOutcome } from '#testing/outcome-reporter.node.js';
import { commandLine } from './programs.node.js';
import { type Counts, countOfPart, countOfVitest } from './test-counts.js';
import { type TestPart, VITEST } from './test-parts.js';

export interface PartResult {
  readonly part: TestPart;
  readonly counts: Counts;
  readonly failures: readonly string[];
  readonly seconds: number;
}

const project = fileURLToPath(new URL('..', import.meta.url));
const REPORTERS = [
  '--reporter=default',
  '--reporter=./chapters/testing/outcome-reporter.node.ts',
  '--reporter=./chapters/testing/coverage-reporter.node.ts',
];
const TAIL_CHARACTERS = 3000;
/** A process that the part left running may hold its output open forever. */
const CLOSE_TIMEOUT_MS = 2000;

/** @param mode `buffered` prints the output when the part ends, so that parallel parts do not interleave */
export async function runPart(part: TestPart, mode: 'live' | 'buffered'): Promise<PartResult> {
  const heading = `\n--- ${part.name}: ${part.proves}\n`;
  const startedMs = performance.now();
  if (mode === 'live') process.stdout.write(heading);
  const result = part.name === VITEST ? await runVitest(part) : await runCheck(part, mode === 'live');
  if (mode === 'buffered') process.stdout.write(heading + result.output);
  return { part, counts: result.counts, failures: result.failures, seconds: (performance.now() - startedMs) / 1000 };
}

type Outcome = Pick<PartResult, 'counts' | 'failures'> & { readonly output: string };

async function runCheck({ name, command, args }: TestPart, isLive: boolean): Promise<Outcome> {
  let output = '';
  const exitCode = await run(command, args, (text) => {
    output += text;
    if (isLive) process.stdout.write(text);
  });
  const failures = exitCode === 0 ? [] : [`${name}, which ended with\n${output.slice(-TAIL_CHARACTERS)}`];
  return { counts: countOfPart(exitCode), failures, output };
}

/** Vitest redraws its own lines, so it gets the terminal, and a reporter writes its failures to a file. */
async function runVitest({ command, args }: TestPart): Promise<Outcome> {
  rmSync(outcomeFile, { force: true });
  const exitCode = await run(command, [...args, ...REPORTERS]);
  const outcome = existsSync(outcomeFile) ? (JSON.parse(readFileSync(outcomeFile, 'utf8')) as VitestOutcome) : null;
  return { counts: countOfVitest(outcome, exitCode), failures: outcome?.failures ?? [], output: '' };
}

/**
 * @param onOutput receives stdout and stderr; without it, the child inherits them
 * @returns the exit code
 */
function run(command: string, args: readonly string[], onOutput?: (text: string) => void): Promise<number> {
  return new Promise((resolve, reject) => {
    const env = process.stdout.isTTY ? { FORCE_COLOR: '1', ...process.env } : process.env;
    const output = onOutput ? 'pipe' : 'inherit';
    const child = spawn(...commandLine(command, args), { cwd: project, env, stdio: ['inherit', output, output] });
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => onOutput?.(text));
    child.once('error', reject);
    child.once('exit', (code) => {
      const end = (): void => resolve(code ?? 1);
      child.once('close', end);
      setTimeout(end, CLOSE_TIMEOUT_MS).unref();
    });
  });
}
