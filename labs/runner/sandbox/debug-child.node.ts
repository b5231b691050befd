/**
 * The process of `npm run lab 15 debug`. It opens the inspector only when the run reaches the requested tick, so
 * breakpoints are not hit earlier, or in the thousands of runs with which a check searches for a failure.
 */
import inspector from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { runChecks } from '../checks/checks.js';
import { currentAttempt, currentLine, print } from '../checks/current-attempt.js';
import { setHost } from '../checks/host.js';
import { formatPrint } from '../checks/step-log.js';
import { terminalTheme } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import type { ProgramFiles } from './check-program.node.js';
import { captureOutput } from './events.node.js';
import { createNodeHost } from './node-host.node.js';
import { pauseInScript } from './pause-in-script.node.js';
import { ALL_CHECKS, type RunEvent, STACK_TRACE_LIMIT } from './protocol.js';

export interface DebugRequest extends ProgramFiles {
  readonly check: string;
  readonly seed: number | null;
  readonly stopTick: number;
  readonly port: number;
}

const INSTRUCTIONS = `
Waiting for a debugger. Virtual time stands still, and there is no time limit.
  Chrome: open chrome://inspect, and click "inspect".
  VS Code: in Run and Debug, start "Attach to the lab".
In a breakpoint's condition, lab.machine and lab.nowMs say which server is running, and when. Ctrl-C quits.
`;

const request = JSON.parse(process.argv[2] as string) as DebugRequest;
const write = process.stdout.write.bind(process.stdout);
const { width } = terminalTheme().terminal;
const say = (text: string): void => void write(`${wrap(text, width, false).join('\n')}\n`);
let hasStopped = false;
let hasPaused = false;
let isPrinting = false;
Error.stackTraceLimit = STACK_TRACE_LIMIT;

/** For conditional breakpoints and the debugger's console. Every server runs the same code. */
const lab = {
  get machine(): string {
    return currentAttempt()?.position().machine ?? '';
  },
  get nowMs(): number {
    return currentAttempt()?.position().atMs ?? 0;
  },
};
Object.assign(globalThis, { lab });

const formatTime = (): string => (lab.nowMs === 0 ? '' : `${lab.nowMs.toFixed(1)} ms`);

captureOutput((text) => {
  const isShown = hasStopped;
  isPrinting = true;
  print(text);
  isPrinting = false;
  if (isShown) write(`${formatTime()}  ${formatPrint(lab.machine, text)}`.trimStart());
});
const selection = {
  ...ALL_CHECKS,
  only: [request.check],
  seeds: request.seed === null ? null : [request.seed],
  isReplay: true,
};
setHost({
  ...createNodeHost(request, selection),
  emit: reportResult,
  onTick(tick) {
    if (tick === request.stopTick && !hasStopped) stop();
  },
});
process.once('beforeExit', () =>
  finish('The run cannot continue: your code waits for a promise that never settles.', 1),
);
await import(pathToFileURL(request.gradeFile).href);
await runChecks();

function stop(): void {
  hasStopped = true;
  const line = isPrinting ? undefined : currentLine();
  if (line === undefined)
    pauseInScript(pathToFileURL(request.learnerFile).href, (name) => onPause(name && `in ${name}`));
  waitForDebugger();
  if (line === undefined) return;
  // The step is a call from the learner's code, which never resumes if that call fails the check.
  onPause(`in a call from line ${line} of your file`);
  // biome-ignore lint/suspicious/noDebugger: pausing is the purpose
  debugger; // Select your file in the call stack.
}

function onPause(where: string): void {
  hasPaused = true;
  const parts = [where || 'in your file', lab.machine && `on ${lab.machine}`, formatTime() && `at ${formatTime()}`];
  say(`Paused ${parts.filter(Boolean).join(' ')}.`);
}

function waitForDebugger(): void {
  // An editor's debug terminal has already attached.
  if (inspector.url() !== undefined) return;
  inspector.open(request.port, '127.0.0.1');
  if (inspector.url() === undefined) finish(`Port ${request.port} is in use. Choose another with -- --port N.`, 2);
  say(INSTRUCTIONS);
  inspector.waitForDebugger();
}

function reportResult(event: RunEvent): void {
  if (event.event !== 'end') return;
  const { id, failure } = event.check;
  if (!hasPaused) say('Your code did not run after that step. Choose an earlier one.');
  finish(failure === null ? `Check ${id} passes.` : `Check ${id} fails. Got: ${failure.got}`, failure === null ? 0 : 1);
}

function finish(message: string, exitCode: number): never {
  say(`\n${message}`);
  process.exit(exitCode);
}
