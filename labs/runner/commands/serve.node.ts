/** `npm run lab 11 serve`: the real server, with the learner's file in it, for any ZooKeeper client. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, ownWorkspace, readText } from '../project.node.js';
import { terminalPaint } from '../report/terminal.node.js';
import { wrap } from '../report/theme.js';
import { shownPath, startIfNew } from '../workspace/learner-file.node.js';

/** A server that was told to stop closes its files first. */
const STOP_WITHIN_MS = 5000;

export async function serve(
  lab: Lab,
  args: readonly string[],
  flags: { readonly with?: readonly Lab[] },
): Promise<void> {
  if (lab.manifest.isOfClient) {
    const number = Number(lab.number);
    throw new LabError(`Lab ${number} is about the client. Yours with a real server: npm run lab ${number} picture`);
  }
  const labs = [lab, ...(flags.with ?? [])];
  for (const each of labs) sayWhatServes(each);
  const bundle = ownWorkspace.path('dist', 'zoowalk.js');
  if (!existsSync(bundle)) throw new LabError('dist/ has not been built yet: npm run build');
  for (const each of labs) await expectToCompile(each, labs);
  // The bundle sees the conditions, and runs the sources in its own process.
  const conditions = labs.map(({ condition }) => `--conditions=${condition}`);
  await runServer([...conditions, bundle, 'server', ...args]);
}

/** Runs Node.js in the place of this program, where the learner is, until it ends or is told to. */
export async function runServer(args: readonly string[]): Promise<void> {
  const server = spawn(process.execPath, args, {
    cwd: process.env.INIT_CWD ?? process.cwd(),
    stdio: 'inherit',
  });
  const stop = (signal: NodeJS.Signals): void => {
    // A Windows console signals the server itself, and `kill` there would end it before it closes its files.
    if (process.platform !== 'win32') server.kill(signal);
    setTimeout(() => server.kill('SIGKILL'), STOP_WITHIN_MS).unref();
  };
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop(signal));
  process.exitCode = await new Promise<number>((resolve) => {
    server.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGTERM']));
  });
}

function sayWhatServes(lab: Lab): void {
  startIfNew(ownWorkspace, lab);
  const path = ownWorkspace.learnerFile(lab);
  tell(`With your ${shownPath(ownWorkspace, path)} in the place of chapters/${lab.folder}/${lab.manifest.file}.`);
  const open = unwrittenGaps(readText(path));
  if (open.length > 0) tell(`Not written yet: ${open.join(', ')}. The server stops when it comes there.`);
}

/** @throws {LabError} the server would end with an error of Node's */
async function expectToCompile(lab: Lab, labs: readonly Lab[]): Promise<void> {
  // Only now: the compiler takes a second to load, which no other verb has to wait for.
  const { checkTypes } = await import('../grading/types-layer.node.js');
  const obstacle = checkTypes(
    ownWorkspace,
    lab,
    labs.map(({ condition }) => condition),
  );
  if (obstacle !== null) throw new LabError([`${obstacle.title}.`, '', ...obstacle.details].join('\n'));
}

function tell(text: string): void {
  process.stdout.write(`${wrap(text, terminalPaint().terminal.width, false).join('\n')}\n`);
}
