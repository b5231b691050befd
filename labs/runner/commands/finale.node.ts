/**
 * `npm run lab finale`: three servers on all that the learner has written, which other people's clients use, and which have to
 * keep what ZooKeeper promises while the leader is killed. `npm run lab finale serve` lets them stay up.
 */

import { existsSync, writeFileSync } from 'node:fs';
import { blame, STEP_LIMIT_MS } from '../finale/blame.node.js';
import { playWith } from '../finale/build-and-run.node.js';
import { buildServer } from '../finale/build-server.node.js';
import { BrokenPromise, type Proof } from '../finale/failover-run.node.js';
import { keepsake } from '../finale/finale-svg.js';
import { isInZooKeeper, type Piece, serverPicture } from '../finale/server-diagram.js';
import { courseLines } from '../finale/timeline-chart.js';
import { areOthersHere } from '../finale/writers.node.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, ownWorkspace, readText } from '../project.node.js';
import { terminalPaint } from '../report/terminal.node.js';
import { type Paint, wrap } from '../report/theme.js';
import { requireUtf8 } from '../workspace/learner-file.node.js';
import { hasFailed, isProved } from '../workspace/progress.node.js';
import { runServer } from './serve.node.js';

export interface FinaleFlags {
  readonly with?: readonly Lab[];
  readonly without?: readonly Lab[];
  readonly ascii?: boolean;
}

/** Where the picture of the last one is kept. */
const PICTURE = 'labs/finale.svg';

export async function finale(
  labs: readonly Lab[],
  what: string | undefined,
  args: readonly string[],
  flags: FinaleFlags,
): Promise<void> {
  if (what !== undefined && what !== 'serve') {
    throw new LabError(
      `The finale does not know "${what}". It is one of these:\n\n  npm run lab finale\n  npm run lab finale serve`,
    );
  }
  const paint = terminalPaint(flags);
  const all = labs.filter(({ number }) => isInZooKeeper(number));
  const { taken, notes } = choose(all, flags);
  const pieces = all.map((lab) => ({ number: lab.number, title: lab.manifest.title, isYours: taken.includes(lab) }));
  say([
    '',
    paint.bold(`Your ZooKeeper: ${taken.length} of its ${all.length} parts are yours`),
    `  ${paint.good(`${paint.signs.passed} yours`)}   ${paint.dim(`${paint.signs.open} ours`)}`,
    ...serverPicture(pieces, paint),
    ...notes.flatMap((note) => ['', ...wrap(note, paint.terminal.width, false)]),
    '',
  ]);
  if (what === 'serve') await serveIt(taken, args);
  else await proveIt(taken, pieces, paint);
}

/** What a learner has solved, and why something that is written is not among it. */
function choose(labs: readonly Lab[], flags: FinaleFlags): { taken: readonly Lab[]; notes: readonly string[] } {
  const wanted = flags.with ?? [];
  const written = labs.filter((lab) => {
    const path = ownWorkspace.learnerFile(lab);
    return existsSync(path) && unwrittenGaps(readText(path)).length === 0;
  });
  for (const lab of written) requireUtf8(ownWorkspace, lab);
  const missing = wanted.find((lab) => !written.includes(lab));
  if (missing !== undefined) {
    const number = Number(missing.number);
    const why = labs.includes(missing)
      ? `is not written yet, so it can't take part: npm run lab ${number}`
      : 'is about another protocol: no server of ZooKeeper has its file in it.';
    throw new LabError(`Lab ${number} ${why}`);
  }
  const allowed = written.filter((lab) => !flags.without?.includes(lab));
  const taken = allowed.filter((lab) => wanted.includes(lab) || !hasFailed(ownWorkspace, lab));
  const notes = allowed
    .filter((lab) => !taken.includes(lab))
    .map(({ number }) => Number(number))
    .map(
      (number) =>
        `Your file of lab ${number} has not passed yet (npm run lab ${number}), so ours is in its place. With yours: npm run lab finale -- --with ${number}`,
    );
  return { taken, notes };
}

async function serveIt(labs: readonly Lab[], args: readonly string[]): Promise<void> {
  using server = await buildServer(ownWorkspace, labs);
  await runServer([...server.program, 'ensemble', ...args]);
}

async function proveIt(labs: readonly Lab[], pieces: readonly Piece[], paint: Paint): Promise<void> {
  const tell = (line: string): void => say(wrap(`  ${line}`, paint.terminal.width));
  try {
    const proof = await playWith(ownWorkspace, labs, { stepLimitMs: STEP_LIMIT_MS, hasGuests: true }, tell);
    say(['', ...courseLines(proof.course, paint), '', ...proved(proof, paint), '', ...next(labs, paint)]);
    if (labs.length > 0) keepPicture(pieces, proof);
  } catch (error) {
    if (!(error instanceof BrokenPromise)) throw error;
    const [what] = error.message.split('\n');
    say(['', ...wrap(`  ${paint.bad(paint.signs.failed)} ${what}`, paint.terminal.width)]);
    process.exitCode = 1;
    say(await blame(labs, error, paint));
  }
}

function proved({ writes, nodes }: Proof, paint: Paint): string[] {
  const by = [...writes].map(([name, count]) => `${name} ${count}`).join(', ');
  const lines = [
    `Nothing is lost: ${sumOf(writes)} writes were acknowledged, and each of the three servers has them all (${by}).`,
    `The three servers have the same tree, ${nodes} nodes, to the last number in it.`,
    'Our client has had the same session all the time, also when the leader was killed.',
  ];
  const width = paint.terminal.width - 4;
  return [
    paint.bold('Proved'),
    ...lines.flatMap((line) =>
      wrap(line, width).map((part, index) => `  ${index === 0 ? paint.good(paint.signs.passed) : ' '} ${part}`),
    ),
  ];
}

/** What there is to do now. */
function next(labs: readonly Lab[], paint: Paint): string[] {
  if (labs.length === 0) return ['All of it is ours so far. Solve a lab, and its part is yours:  npm run lab'];
  const invitation =
    "No client of other people is on this machine. kazoo, zkCli and Curator write, too, where Debian's packages of them are: npm run setup:peers";
  const unproved = labs.filter((lab) => !isProved(ownWorkspace, lab)).map(({ number }) => Number(number));
  const [first] = unproved;
  const doubt = `Not graded as it is now: lab ${unproved.join(', ')}. The checks of a lab find more than this does:  npm run lab ${first}`;
  return [
    ...(areOthersHere() ? [] : [...wrap(invitation, paint.terminal.width), '']),
    ...(first === undefined ? [] : [...wrap(doubt, paint.terminal.width), '']),
    `A picture to keep, for your browser:  ${PICTURE}`,
    'To use these servers yourself:        npm run lab finale serve',
  ];
}

function keepPicture(pieces: readonly Piece[], { writes, course }: Proof): void {
  const day = new Date().toLocaleDateString('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
  const proof = `${sumOf(writes)} writes were acknowledged. Each of the three servers has them all.`;
  writeFileSync(ownWorkspace.path(PICTURE), keepsake({ pieces, course, day, proof }));
}

const sumOf = (writes: Proof['writes']): number => [...writes.values()].reduce((sum, count) => sum + count, 0);

const say = (lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);
