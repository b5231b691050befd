/**
 * `npm run lab finale`: builds three servers from all of the learner's files, and checks ZooKeeper's guarantees while
 * third-party clients write and the leader is killed. `npm run lab finale serve` keeps the servers running.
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
import { requireLoadable } from '../workspace/learner-file.node.js';
import { isCurrentFilePassing, readProgress } from '../workspace/progress.node.js';
import { runNode } from './run-node.node.js';
import { explainNoServer } from './serve.node.js';
import { SERVE_PLANS } from './serve-plans.js';

export interface FinaleFlags {
  readonly with?: readonly Lab[];
  readonly without?: readonly Lab[];
  readonly ascii?: boolean;
}

/** Where the diagram of the latest run is saved. */
const SVG_PATH = 'labs/finale.svg';

export async function finale(
  labs: readonly Lab[],
  mode: string | undefined,
  args: readonly string[],
  flags: FinaleFlags,
): Promise<void> {
  if (mode !== undefined && mode !== 'serve') {
    throw new LabError(
      `Unknown finale mode "${mode}". Use one of:\n\n  npm run lab finale\n  npm run lab finale serve`,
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
    theme.bold(`Your ZooKeeper: you wrote ${selected.length} of its ${all.length} components`),
    `  ${theme.good(`${theme.symbols.passed} yours`)}   ${theme.dim(`${theme.symbols.open} reference`)}`,
    ...formatServerDiagram(components, theme),
    ...[...notes, ...caveatsOf(selected, mode === 'serve')].flatMap((note) => [
      '',
      ...wrap(note, theme.terminal.width, false),
    ]),
    '',
  ]);
  if (mode === 'serve') await serveEnsemble(selected, args);
  else await verifyEnsemble(selected, components, theme);
}

/** Selects the labs to include, with a note for each written lab that is left out. */
function selectLabs(labs: readonly Lab[], flags: FinaleFlags): { selected: readonly Lab[]; notes: readonly string[] } {
  const wanted = flags.with ?? [];
  const written = labs.filter((lab) => {
    const path = projectWorkspace.learnerFile(lab);
    return existsSync(path) && unwrittenGaps(readText(path)).length === 0;
  });
  for (const lab of written) requireLoadable(projectWorkspace, lab);
  const missing = wanted.find((lab) => !written.includes(lab));
  if (missing !== undefined) {
    const number = Number(missing.number);
    if (!(missing.number in SERVE_PLANS) && !labs.includes(missing)) throw new LabError(explainNoServer(missing));
    const reason = labs.includes(missing)
      ? `has unfilled gaps, so it cannot be included. To continue it: npm run lab ${number}`
      : `replaces the files of several other labs, so it has its own ensemble: npm run lab ${number} serve`;
    throw new LabError(`Lab ${number} ${reason}`);
  }
  const allowed = written.filter((lab) => !flags.without?.includes(lab));
  const selected = allowed.filter((lab) => wanted.includes(lab) || !hasFailed(lab));
  const notes = allowed
    .filter((lab) => !selected.includes(lab))
    .map(({ number }) => Number(number))
    .map(
      (number) =>
        `Lab ${number} did not pass its last grading (npm run lab ${number}), so the reference is used instead. To include your file anyway: npm run lab finale -- --with ${number}`,
    );
  return { selected, notes };
}

/** What the run does not show about the files that are built in. */
export function caveatsOf(labs: readonly Lab[], isServeOnly: boolean): string[] {
  const idle = labs.flatMap((lab) => {
    const plan = SERVE_PLANS[lab.number];
    const number = Number(lab.number);
    if (plan === undefined) return isServeOnly ? explainNoServer(lab) : [];
    if (!plan.hasObserver && plan.config === undefined) return [];
    return `Three voters with the default settings run little or none of lab ${number}. To run it: npm run lab ${number} serve`;
  });
  const ungraded = labs
    .filter((lab) => !isCurrentFilePassing(projectWorkspace, lab))
    .map(({ number }) => Number(number));
  const warning = `The current file has not passed: lab ${ungraded.join(', ')}. A lab's checks catch more bugs than the finale: npm run lab all`;
  return ungraded.length === 0 ? idle : [...idle, warning];
}

/** An ungraded lab has not failed. */
const hasFailed = (lab: Lab): boolean =>
  (readProgress(projectWorkspace, lab).lastGrade?.state ?? 'passed') !== 'passed';

async function serveEnsemble(labs: readonly Lab[], args: readonly string[]): Promise<void> {
  using server = await buildServer(projectWorkspace, labs);
  await runNode([...server.program, 'ensemble', ...args]);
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
    `No data loss: all three servers have all ${totalWrites(writes)} acknowledged writes (${perClient}).`,
    `The three servers have identical trees of ${nodes} nodes, including all metadata.`,
    'Our client kept its session throughout, even during the failover.',
  ];
  const width = theme.terminal.width - 4;
  return [
    theme.bold('Verified'),
    ...lines.flatMap((line) =>
      wrap(line, width).map((part, index) => `  ${index === 0 ? theme.good(theme.symbols.passed) : ' '} ${part}`),
    ),
  ];
}

function formatNextSteps(labs: readonly Lab[], theme: Theme): string[] {
  if (labs.length === 0) return ['This run used only reference code. Solve a lab to add your own:  npm run lab'];
  const installHint =
    'No third-party client is installed. To have kazoo, zkCli and Curator write too, install them: npm run setup:peers';
  return [
    ...(hasThirdPartyClients() ? [] : [...wrap(installHint, theme.terminal.width), '']),
    `Open the diagram in a browser:  ${SVG_PATH}`,
    'Run these servers yourself:     npm run lab finale serve',
  ];
}

function saveSvg(components: readonly Component[], { writes, timeline }: FailoverResult): void {
  const date = new Date().toLocaleDateString('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });
  const summary = `All three servers have all ${totalWrites(writes)} acknowledged writes.`;
  writeFileSync(projectWorkspace.path(SVG_PATH), renderFinaleSvg({ components, timeline, date, summary }));
}

const totalWrites = (writes: FailoverResult['writes']): number =>
  [...writes.values()].reduce((sum, count) => sum + count, 0);

const printLines = (lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);
