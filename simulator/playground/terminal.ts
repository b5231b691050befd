/** One of the Playground's shells: a process on a simulated machine, with its input and its transcript. */
import { connect } from '#10-client-cnxn/api/connect.js';
import { formatShellError } from '#commands/shell/error-format.js';
import { type Shell, ShellExitCode } from '#commands/shell/shell.js';
import { escapeControlCharacters } from '#runtime/printable.js';
import { createPageShell } from '#simulator/player/page-shell.js';
import type { SimulatedMachine } from '#simulator/world/simulated-machine.js';
import type { Simulation } from '#simulator/world/simulation.js';

export interface TerminalLine {
  readonly id: number;
  /** A `note` is the page's, and not the shell's. */
  readonly kind: 'command' | 'output' | 'error' | 'event' | 'note';
  readonly text: string;
  /** Set for a command. */
  readonly call?: CommandCall;
}

export interface CommandCall {
  readonly prompt: string;
  readonly startMs: number;
  /** Null while it runs. */
  endMs: number | null;
}

/** The candidates, and the partial word that they would replace. */
export type Completion = readonly [readonly string[], string];

/** Short enough to wait for. */
const SESSION_TIMEOUT_MS = 10_000;
/** The shell prints this before each event. The page leaves it out and colors the event, because its transcript is small. */
const EVENT_HEADER = '\nWATCHER::\n\n';
const MAX_LINES = 300;
const MAX_OUTPUT_LENGTH = 10_000;

export class Terminal {
  readonly machine: SimulatedMachine;
  /** The latest lines, oldest first. */
  readonly lines: TerminalLine[] = [];
  /** The connect string of its latest session. */
  host: string;
  private readonly servers: readonly string[];
  /** Null once it has been killed or has quit. */
  private shell: Shell | null = null;
  /** The running command first, and then those that were typed ahead. */
  private jobs: (() => Promise<void>)[] = [];
  private lineCount = 0;
  private lastServer: string | null = null;

  /** @param servers the addresses that it can connect to */
  constructor(simulation: Simulation, name: string, servers: readonly string[]) {
    this.machine = simulation.machine(name);
    this.servers = servers;
    this.host = servers.join();
    simulation.onEvent((event) => {
      if (event.kind === 'connect' && event.from === name) this.lastServer = event.to;
    });
  }

  /** The server that its client is connected to, as far as the client knows; null if there is none. */
  get server(): string | null {
    return this.prompt?.includes('(CONNECTED)') ? this.lastServer : null;
  }

  /** Null if no shell is running. */
  get prompt(): string | null {
    return this.shell?.prompt ?? null;
  }

  get isBusy(): boolean {
    return this.jobs.length > 0;
  }

  /** Starts a shell with a new session, unless one is running. A host that the page lacks is ignored. */
  start(host = this.host): Shell {
    if (this.shell !== null) return this.shell;
    const world = this.machine.isRunning ? this.machine.world : this.machine.restart();
    const shell = createPageShell({
      servers: this.servers,
      print: (text) => {
        if (!text.startsWith(EVENT_HEADER)) this.print('output', text);
        // The client reports that it has closed only after the shell has exited.
        else if (!shell.hasExited) this.print('event', text.slice(EVENT_HEADER.length));
      },
      connect: (connectString, watcher, signal) => {
        this.host = connectString;
        return connect(world, connectString, { sessionTimeoutMs: SESSION_TIMEOUT_MS, watcher, signal });
      },
    });
    this.shell = shell;
    const isKnown = host.split(',').every((address) => this.servers.includes(address));
    this.enqueue(() =>
      shell.connect(isKnown ? host : this.host).catch((error: unknown) => this.print('error', formatShellError(error))),
    );
    return shell;
  }

  type(line: string): void {
    const shell = this.start();
    const { clock } = this.machine.world;
    this.enqueue(async () => {
      const call: CommandCall = { prompt: shell.prompt, startMs: clock.monotonicMs(), endMs: null };
      this.print('command', line, call);
      await shell.executeLine(line);
      call.endMs = clock.monotonicMs();
      if (shell.hasExited) this.stop('The shell has exited.');
      else if (shell.exitCode !== ShellExitCode.success) this.markError();
    });
  }

  /** @param onResult is called only if the shell is waiting for input */
  complete(line: string, onResult: (result: Completion) => void): void {
    if (!this.isBusy && !this.machine.isFrozen) void this.shell?.completions(line).then(onResult);
  }

  /** Ctrl-C. Lines that were typed ahead may depend on the interrupted command, so they are discarded. */
  interrupt(): void {
    const { shell } = this;
    this.jobs.splice(1);
    this.machine.world.clock.schedule(0, () => shell?.interrupt());
  }

  kill(): void {
    if (this.shell === null) return;
    this.machine.kill();
    this.stop('The shell was killed, so it could not close its session.');
  }

  private stop(note: string): void {
    this.shell = null;
    this.jobs = [];
    for (const { call } of this.lines) if (call) call.endMs ??= this.machine.world.clock.monotonicMs();
    this.print('note', note);
  }

  /** A job starts in an event of the machine, so that a paused shell does nothing. */
  private enqueue(job: () => Promise<void>): void {
    const { jobs } = this;
    const runAll = async (): Promise<void> => {
      for (; jobs === this.jobs && jobs[0] !== undefined; jobs.shift()) await jobs[0]();
    };
    if (jobs.push(job) === 1) this.machine.world.clock.schedule(0, () => void runAll());
  }

  private print(kind: TerminalLine['kind'], output: string, call?: CommandCall): void {
    const text = output.length > MAX_OUTPUT_LENGTH ? `${output.slice(0, MAX_OUTPUT_LENGTH)}…` : output;
    this.lines.push({ id: this.lineCount++, kind, text: escapeControlCharacters(text), ...(call && { call }) });
    if (this.lines.length > MAX_LINES) this.lines.shift();
  }

  /** The shell prints errors and status messages to the same stream, so only the exit code tells them apart. */
  private markError(): void {
    const last = this.lines.at(-1);
    if (last?.kind === 'output') this.lines.splice(-1, 1, { ...last, kind: 'error' });
  }
}
