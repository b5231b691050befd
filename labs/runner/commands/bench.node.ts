/** `npm run lab 17 bench`: runs a real server with the learner's file beside the reference, and compares their speed. */
import { ProgressLine } from '#runtime/node/progress-line.node.js';
import { findMissingPrerequisite } from '../../../bench/servers/bench-server.node.js';
import { formatBenchReport } from '../bench/bench-report.js';
import { runBench } from '../bench/run-bench.node.js';
import { LAB_WORKLOADS } from '../bench/workloads.node.js';
import { unwrittenGaps } from '../grading/unwritten.js';
import { type Lab, LabError, projectWorkspace, readText } from '../project.node.js';
import { terminalTheme } from '../report/terminal.node.js';
import { ensureLearnerFile, requireUtf8 } from '../workspace/learner-file.node.js';

export interface BenchFlags {
  readonly vs?: 'apache';
  readonly rounds: number;
  readonly seconds: number;
  readonly json?: boolean;
  readonly ascii?: boolean;
}

export async function bench(lab: Lab, flags: BenchFlags): Promise<void> {
  const number = Number(lab.number);
  const workload = LAB_WORKLOADS[lab.number];
  if (workload === undefined) {
    throw new LabError(
      `No real server runs the protocol of lab ${number}. Its budgets compare your costs with the reference's: npm run lab ${number}`,
    );
  }
  const missing = flags.vs === undefined ? null : findMissingPrerequisite(flags.vs);
  if (missing !== null) throw new LabError(missing);
  ensureLearnerFile(projectWorkspace, lab);
  requireUtf8(projectWorkspace, lab);
  const unwritten = unwrittenGaps(readText(projectWorkspace.learnerFile(lab)));
  if (unwritten.length > 0)
    throw new LabError(`Not written yet: ${unwritten.join(', ')}. The benchmark needs all gaps filled.`);
  const progress = new ProgressLine();
  const options = { ...flags, withApache: flags.vs === 'apache', onProgress: (text: string) => progress.show(text) };
  const result = await runBench(projectWorkspace, lab, workload, options).finally(() => progress.clear());
  const title = `Lab ${number}  ${lab.manifest.title}`;
  console.log(flags.json ? JSON.stringify(result, null, 2) : formatBenchReport(result, title, terminalTheme(flags)));
}
