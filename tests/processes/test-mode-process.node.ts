/** Runs `zoowalk server --test` or `zoowalk ensemble --test`, and talks to it as a test suite in another language would. */
import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { createInterface } from 'node:readline';
import { spawnManaged } from '#tests/processes/child-process.node.js';
import { programArguments } from '#tests/processes/zoowalk-process.node.js';

export interface ReadyLine {
  readonly connectString: string;
  readonly dataDir: string;
  readonly pid: number;
  readonly port?: number;
  readonly members?: readonly { readonly id: number; readonly connectString: string }[];
}

/** Disposal closes standard input and waits for the exit. */
export interface TestModeProcess extends AsyncDisposable {
  readonly child: ChildProcessWithoutNullStreams;
  readonly ready: ReadyLine;
  readonly exitCode: Promise<number | null>;
  /** Sends a command and returns its reply. */
  send<Reply = unknown>(command: string): Promise<Reply>;
  /** Returns the standard error so far. */
  logText(): string;
}

/** @throws {Error} (as a rejection) if the process exits before it is ready */
export async function spawnTestMode(
  args: readonly string[],
  { program = programArguments(), cwd }: { readonly program?: readonly string[]; readonly cwd?: string } = {},
): Promise<TestModeProcess> {
  const child = spawnManaged(process.execPath, [...program, ...args, '--test'], { cwd }) as TestModeProcess['child'];
  const exitCode = new Promise<number | null>((resolve) => child.once('close', resolve));
  let log = '';
  child.stderr.on('data', (text) => {
    log += text;
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const read = async <Reply>(): Promise<Reply> => {
    const { done, value } = await lines.next();
    if (done) throw new Error(`zoowalk exited with ${await exitCode}:\n${log}`);
    return JSON.parse(value);
  };
  return {
    child,
    ready: await read<ReadyLine>(),
    exitCode,
    send: (command) => {
      child.stdin.write(`${command}\n`);
      return read();
    },
    logText: () => log,
    [Symbol.asyncDispose]: async () => {
      child.stdin.end();
      await exitCode;
    },
  };
}
