/** `npm run lab 17 bench`: runs a real server with the learner's file beside the reference, and compares their speed. */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { findMissingPrerequisite } from '../../../bench/servers/bench-server.node.js';
import { formatBenchReport } from '../bench/bench-report.js';
import { formatProfileReport, functionsOf } from '../bench/profile-report.js';
import { runBench } from '../bench/run-bench.node.js';
import { learnerUrlSuffix, runProfile } from '../bench/run-profile.node.js';
import { LAB_WORKLOADS, type LabWorkload } from '../bench/workloads.node.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { hasSlowStarter } from '../manifest.js';
import { ensureDir, type Lab, LabError, PROGRESS_DIR, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { displayPath, ensureLearnerFile } from '../workspace/learner-file.node.js';

export interface BenchFlags {
  readonly vs?: 'apache' | 'none';
  readonly rounds?: number;
  readonly seconds?: number;
  readonly profile?: boolean;
  readonly json?: boolean;
  readonly ascii?: boolean;
}

const ROUND_SECONDS = 1;
const PROFILE_SECONDS = 5;

export async function bench(lab: Lab, flags: BenchFlags): Promise<void> {
  const number = Number(lab.number);
  const workload = LAB_WORKLOADS[lab.number];
  if (workload === undefined) {
    throw new LabError(
      `No real server runs the protocol of lab ${number}. Its budgets compare your costs with the reference's: npm run lab ${number}`,
    );
  }
  const missing = findMissingPrerequisite('apache');
  if (flags.vs === 'apache' && missing !== null) throw new LabError(missing);
  ensureLearnerFile(projectWorkspace, lab);
  const unwritten = unwrittenGaps(readText(projectWorkspace.learnerFile(lab)));
  if (unwritten.length > 0)
    throw new LabError(`Not written yet: ${unwritten.join(', ')}. The benchmark needs all gaps filled.`);
  const withApache = flags.vs === undefined ? hasSlowStarter(lab.manifest) && missing === null : flags.vs === 'apache';
  await (flags.profile ? profile(lab, workload, flags) : compare(lab, workload, withApache, flags));
}

async function compare(lab: Lab, workload: LabWorkload, withApache: boolean, flags: BenchFlags): Promise<void> {
  const { rounds, seconds = ROUND_SECONDS } = flags;
  const progress = new ProgressLine();
  const options = { rounds, seconds, withApache, onProgress: (text: string) => progress.show(text) };
  const result = await runBench(projectWorkspace, lab, workload, options).finally(() => progress.clear());
  console.log(
    flags.json ? JSON.stringify(result, null, 2) : formatBenchReport(result, titleOf(lab), terminalTheme(flags)),
  );
}

async function profile(lab: Lab, workload: LabWorkload, flags: BenchFlags): Promise<void> {
  const progress = new ProgressLine();
  progress.show('profiling');
  const { seconds = PROFILE_SECONDS } = flags;
  const result = await runProfile(projectWorkspace, lab, workload, seconds).finally(() => progress.clear());
  const path = projectWorkspace.path('labs', PROGRESS_DIR, lab.folder, 'bench.cpuprofile');
  ensureDir(dirname(path));
  writeFileSync(path, JSON.stringify(result));
  const functions = functionsOf(result);
  const theme = terminalTheme(flags);
  const lines = [
    '',
    theme.bold(`${titleOf(lab)}: profile of your ${workload.isOnClient ? 'client' : 'server'}`),
    '',
    ...formatProfileReport(functions, learnerUrlSuffix(lab), theme),
    '',
    "  For a flame chart, load this in the Performance panel of Chrome's DevTools:",
    `  ${theme.name(displayPath(projectWorkspace, path))}`,
    '',
  ];
  console.log(flags.json ? JSON.stringify({ lab: lab.folder, profile: path, functions }, null, 2) : lines.join('\n'));
}

const titleOf = ({ number, manifest }: Lab): string => `Lab ${Number(number)}  ${manifest.title}`;
