/**
 * `npm run lab finale`: three servers on all that the learner has written, which other people's clients use, and which have to
 * keep what ZooKeeper promises while the leader is killed. `npm run lab finale serve` lets them stay up.
 */

import { existsSync, writeFileSync } from 'node:fs';
import { diagnoseFailure, STEP_TIMEOUT_MS } from '../finale/blame.node.js';
import { buildAndRun } from '../finale/build-and-run.node.js';
import { buildServer } from '../finale/build-server.node.js';
import { type FailoverResult, GuaranteeViolation } from '../finale/failover-run.node.js';
import { renderFinaleSvg } from '../finale/finale-svg.js';
import { type Component, formatServerDiagram, isInZooKeeper } from '../finale/server-diagram.js';
import { formatTimeline } from '../finale/timeline-chart.js';
import { hasThirdPartyClients } from '../finale/writers.node.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { type Theme, wrap } from '../report/theme.js';
import { requireUtf8 } from '../workspace/learner-file.node.js';
import { hasFailed, isCurrentFilePassing } from '../workspace/progress.node.js';
import { runServer } from './serve.node.js';

export interface FinaleFlags {
  readonly with?: readonly Lab[];
  readonly without?: readonly Lab[];
  readonly ascii?: boolean;
}

/** Where the picture of the last one is kept. */
const SVG_PATH = 'labs/finale.svg';

export async function finale(
  labs: readonly Lab[],
  mode: string | undefined,
  args: readonly string[],
  flags: FinaleFlags,
): Promise<void> {
  if (mode !== undefined && mode !== 'serve') {
    throw new LabError(
      `The finale does not know "${mode}". It is one of these:\n\n  npm run lab finale\n  npm run lab finale serve`,
    );
  }
  const theme = terminalTheme(flags);
  const all = labs.filter(({ number }) => isInZooKeeper(number));
  const { selected, notes } = selectLabs(all, flags);
  const components = all.map((lab) => ({
    number: lab.number,
    title: lab.manifest.title,
    isYours: selected.includes(lab),
  }));
  printLines([
    '',
    theme.bold(`Your ZooKeeper: ${selected.length} of its ${all.length} parts are yours`),
    `  ${theme.good(`${theme.symbols.passed} yours`)}   ${theme.dim(`${theme.symbols.open} ours`)}`,
    ...formatServerDiagram(components, theme),
    ...notes.flatMap((note) => ['', ...wrap(note, theme.terminal.width, false)]),
    '',
  ]);
  if (mode === 'serve') await serveEnsemble(selected, args);
  else await verifyEnsemble(selected, components, theme);
}

/** What a learner has solved, and why something that is written is not among it. */
function selectLabs(labs: readonly Lab[], flags: FinaleFlags): { selected: readonly Lab[]; notes: readonly string[] } {
  const wanted = flags.with ?? [];
  const written = labs.filter((lab) => {
    const path = projectWorkspace.learnerFile(lab);
    return existsSync(path) && unwrittenGaps(readText(path)).length === 0;
  });
  for (const lab of written) requireUtf8(projectWorkspace, lab);
  const missing = wanted.find((lab) => !written.includes(lab));
  if (missing !== undefined) {
    const number = Number(missing.number);
    const reason = labs.includes(missing)
      ? `is not written yet, so it can't take part: npm run lab ${number}`
      : 'is about another protocol: no server of ZooKeeper has its file in it.';
    throw new LabError(`Lab ${number} ${reason}`);
  }
  const allowed = written.filter((lab) => !flags.without?.includes(lab));
  const selected = allowed.filter((lab) => wanted.includes(lab) || !hasFailed(projectWorkspace, lab));
  const notes = allowed
    .filter((lab) => !selected.includes(lab))
    .map(({ number }) => Number(number))
    .map(
      (number) =>
        `Your file of lab ${number} has not passed yet (npm run lab ${number}), so ours is in its place. With yours: npm run lab finale -- --with ${number}`,
    );
  return { selected, notes };
}

async function serveEnsemble(labs: readonly Lab[], args: readonly string[]): Promise<void> {
  using server = await buildServer(projectWorkspace, labs);
  await runServer([...server.program, 'ensemble', ...args]);
}

async function verifyEnsemble(labs: readonly Lab[], components: readonly Component[], theme: Theme): Promise<void> {
  const printProgress = (line: string): void => printLines(wrap(`  ${line}`, theme.terminal.width));
  try {
    const result = await buildAndRun(
      projectWorkspace,
      labs,
      { stepLimitMs: STEP_TIMEOUT_MS, withThirdPartyClients: true },
      printProgress,
    );
    printLines([
      '',
      ...formatTimeline(result.timeline, theme),
      '',
      ...formatResult(result, theme),
      '',
      ...formatNextSteps(labs, theme),
    ]);
    if (labs.length > 0) saveSvg(components, result);
  } catch (error) {
    if (!(error instanceof GuaranteeViolation)) throw error;
    const [summary] = error.message.split('\n');
    printLines(['', ...wrap(`  ${theme.bad(theme.symbols.failed)} ${summary}`, theme.terminal.width)]);
    process.exitCode = 1;
    printLines(await diagnoseFailure(labs, error, theme));
  }
}

function formatResult({ writes, nodes }: FailoverResult, theme: Theme): string[] {
  const perClient = [...writes].map(([name, count]) => `${name} ${count}`).join(', ');
  const lines = [
    `Nothing is lost: ${totalWrites(writes)} writes were acknowledged, and each of the three servers has them all (${perClient}).`,
    `The three servers have the same tree, ${nodes} nodes, to the last number in it.`,
    'Our client has had the same session all the time, also when the leader was killed.',
  ];
  const width = theme.terminal.width - 4;
  return [
    theme.bold('Proved'),
    ...lines.flatMap((line) =>
      wrap(line, width).map((part, index) => `  ${index === 0 ? theme.good(theme.symbols.passed) : ' '} ${part}`),
    ),
  ];
}

/** What there is to do now. */
function formatNextSteps(labs: readonly Lab[], theme: Theme): string[] {
  if (labs.length === 0) return ['All of it is ours so far. Solve a lab, and its part is yours:  npm run lab'];
  const installHint =
    "No client of other people is on this machine. kazoo, zkCli and Curator write, too, where Debian's packages of them are: npm run setup:peers";
  const unverified = labs
    .filter((lab) => !isCurrentFilePassing(projectWorkspace, lab))
    .map(({ number }) => Number(number));
  const [first] = unverified;
  const warning = `Not graded as it is now: lab ${unverified.join(', ')}. The checks of a lab find more than this does:  npm run lab ${first}`;
  return [
    ...(hasThirdPartyClients() ? [] : [...wrap(installHint, theme.terminal.width), '']),
    ...(first === undefined ? [] : [...wrap(warning, theme.terminal.width), '']),
    `A picture to keep, for your browser:  ${SVG_PATH}`,
    'To use these servers yourself:        npm run lab finale serve',
  ];
}

function saveSvg(components: readonly Component[], { writes, timeline }: FailoverResult): void {
  const date = new Date().toLocaleDateString('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
  const summary = `${totalWrites(writes)} writes were acknowledged. Each of the three servers has them all.`;
  writeFileSync(projectWorkspace.path(SVG_PATH), renderFinaleSvg({ components, timeline, date, summary }));
}

const totalWrites = (writes: FailoverResult['writes']): number =>
  [...writes.values()].reduce((sum, count) => sum + count, 0);

const printLines = (lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);
