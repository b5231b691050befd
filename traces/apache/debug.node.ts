/** Runs a scenario on Apache ZooKeeper for the reader's own debugger. */
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { freePort } from '#runtime/node/free-port.node.js';
import { findJdkTool, UNIFORM_OUTPUT_OPTIONS } from '#tests/peers/jdk.node.js';
import { type InteractiveProcess, spawnInteractive } from '#tests/processes/interactive-process.node.js';
import { type Theme, wrap } from '../../labs/runner/report/theme.js';
import { RealStage } from '../run/real-stage.node.js';
import type { Scenario } from '../scenario.js';
import { withoutBackticks } from '../terminal/format-trace.js';
import type { LinkedFrame, Trace } from '../trace.js';
import { apacheLauncher, STALL_METHODS } from './launcher.node.js';

export interface DebugOptions {
  /** The process that gets `port`, and waits for the debugger if it starts during the steps. */
  readonly target: string;
  readonly port: number;
  /** Whether the trace's line numbers are those of the installed release. */
  readonly hasSameLines: boolean;
  readonly theme: Theme;
}

const HOST = '127.0.0.1';

/** The process in which the trace's question is answered. */
export function defaultTarget({ steps }: Trace): string {
  return (steps.find(({ question }) => question) ?? steps[0])?.on ?? '';
}

/** Resolves when the reader presses Enter at the end, or closes the input. */
export async function debugScenario(scenario: Scenario, trace: Trace, options: DebugOptions): Promise<void> {
  const { target, port, theme } = options;
  await assertPortIsFree(port);
  const say = (text: string): void => {
    // Indented lines are commands to copy.
    for (const line of text.split('\n'))
      console.log(line.startsWith(' ') ? line : wrap(line, theme.terminal.width).join('\n'));
  };
  const input = createInterface(process.stdin);
  using _ = { [Symbol.dispose]: () => input.close() };
  const lines = input[Symbol.asyncIterator]();
  const ask = async (text: string): Promise<void> => {
    say(theme.bold(text));
    await lines.next();
  };
  const ports = new Map([[target, port]]);
  for (const { on } of trace.steps) if (!ports.has(on)) ports.set(on, await freePort());
  let isRecording = false;

  const launcher = apacheLauncher(scenario, {
    async agentOption(name) {
      const waits = isRecording && name === target;
      if (waits)
        say(`${name} is starting, and waits for a debugger on port ${port}. In jdb, set the breakpoints and type run.`);
      const address = `${HOST}:${ports.get(name) ?? (await freePort())}`;
      return `-agentlib:jdwp=transport=dt_socket,server=y,quiet=y,suspend=${waits ? 'y' : 'n'},address=${address}`;
    },
    async pause(name) {
      if (await runInJdb(ports.get(name) as number, 'suspend', /All threads suspended/)) return;
      await ask(`${name} must hang now. Suspend all its threads in your debugger (jdb: suspend), and press Enter.`);
    },
    async stall(name, part) {
      const command = `stop thread in ${STALL_METHODS[part]}`;
      const jdb = await runInJdb(ports.get(name) as number, command, /Set breakpoint/);
      // A JVM resumes its threads when the debugger leaves.
      if (jdb) return () => jdb.sendLine('exit');
      await ask(
        `The ${part} of ${name} must stall now. Set a breakpoint that suspends only its own thread (jdb: ${command}), and press Enter.`,
      );
      return () =>
        ask(`The ${part} of ${name} must recover now. Remove that breakpoint, resume its thread, and press Enter.`);
    },
    async record(running) {
      isRecording = true;
      say(instructions(trace, ports, options));
      if (!running.includes(target)) return;
      await ask('Attach and set the breakpoints. Then press Enter here to set off the steps.');
    },
  });
  await using stage = await RealStage.create(scenario, launcher);
  await scenario.run(stage);
  say(`The script has ended. To send your own requests:\n  npm run cli -- -server ${stage.connectString}`);
  await ask('Press Enter to stop the servers.');
}

function instructions(trace: Trace, ports: ReadonlyMap<string, number>, options: DebugOptions): string {
  const { target, port, hasSameLines, theme } = options;
  const stop = ({ className, method, line }: LinkedFrame): string =>
    hasSameLines ? `stop at ${className}:${line}` : `stop in ${className}.${method}`;
  const steps = trace.steps.filter(({ on, isDetail }) => on === target && !isDetail);
  const stops = new Set(steps.flatMap(({ apache }) => (apache ? stop(apache.stack[0]) : [])));
  const { question, apache } = trace.steps.find((step) => step.question && step.on === target) ?? {};
  const others = [...ports].filter(([name]) => name !== target).map(([name, other]) => `${name} on ${other}`);
  const indent = (lines: Iterable<string>): string => [...lines].map((line) => `  ${line}`).join('\n');
  return [
    `${theme.bold(trace.title)}\n${withoutBackticks(trace.setting)}`,
    `Attach to ${target} with one of these:\n${indent([
      // Windows PowerShell would split the argument at the comma.
      `jdb -connect "${jdbConnector(port)}"`,
      `IntelliJ IDEA: a Remote JVM Debug configuration for ${HOST}, port ${port}`,
      `VS Code: a Java "attach" configuration for ${HOST}, port ${port}`,
    ])}`,
    ...(others.length > 0 ? [`Other debug ports: ${others.join(', ')}.`] : []),
    `The breakpoints of ${target}'s steps, for jdb:\n${indent(stops)}`,
    ...(question && apache
      ? [`Question: ${withoutBackticks(question.text)}\n${indent([stop(apache.stack[0]), `print ${question.print}`])}`]
      : []),
  ]
    .map((paragraph) => `\n${paragraph}\n`)
    .join('');
}

const jdbConnector = (port: number): string => `com.sun.jdi.SocketAttach:hostname=${HOST},port=${port}`;

/**
 * Runs one command. jdb stays attached, and exits when the JVM is killed.
 * @returns null if the reader's debugger is attached, because a JVM accepts only one
 */
async function runInJdb(port: number, command: string, confirmation: RegExp): Promise<InteractiveProcess | null> {
  const options = UNIFORM_OUTPUT_OPTIONS.map((option) => `-J${option}`);
  const jdb = spawnInteractive(findJdkTool('jdb') ?? 'jdb', [...options, '-connect', jdbConnector(port)]);
  jdb.sendLine(command);
  return confirmation.test(await jdb.waitFor(new RegExp(`${confirmation.source}|Unable to attach`))) ? jdb : null;
}

function assertPortIsFree(port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', (error) => {
      reject(new Error(`cannot use port ${port} for the debugger (${error.message}). Choose another with --port.`));
    });
    server.listen(port, HOST, () => server.close(() => resolve()));
  });
}
