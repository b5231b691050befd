/**
 * `npm run lab 15 debug`: runs one check in a process of its own, without limits, and waits for a debugger. A replay
 * with limits comes first, because it tells at which tick each step happens.
 */

import { formatPrint } from '../checks/step-log.js';
import type { Trace } from '../grading/result.js';
import { type Lab, LabError, projectWorkspace } from '../project.node.js';
import { formatLabeled } from '../report/labeled.js';
import { formatReplayCommand } from '../report/report.js';
import { terminalTheme } from '../report/terminal.node.js';
import { programFromSources } from '../sandbox/check-program.node.js';
import type { DebugRequest } from '../sandbox/debug-child.node.js';
import { formatReplay, type ReplayFlags, replay } from './replay.node.js';
import { runNode } from './run-node.node.js';

export interface DebugFlags extends ReplayFlags {
  readonly step?: number;
  readonly port: number;
}

export async function debug(lab: Lab, flags: DebugFlags): Promise<void> {
  const theme = terminalTheme(flags);
  const replayed = await replay(lab, 'debug', flags);
  const { check, seed, trace } = replayed;
  const { step = 0, port } = flags;
  const stopTick = step === 0 ? (trace.stopTicks?.[0] ?? 0) : trace.stopTicks?.[step];
  if (stopTick === undefined) {
    const command = formatReplayCommand(String(Number(lab.number)), check);
    const count = (trace.stopTicks?.length ?? 1) - 1;
    throw new LabError(`There is no step ${step}: this run has ${count} steps. To list them:\n\n    ${command}`);
  }
  const stop = step === 0 ? 'the start of the run' : `step ${step}: ${describeStep(trace, step)}`;
  process.stdout.write(`${formatReplay(replayed, theme)}${formatLabeled('Stop at', [stop], theme).join('\n')}\n\n`);
  const files = programFromSources(projectWorkspace, lab, []).currentFiles();
  const request: DebugRequest = { ...files, check: check.id, seed, stopTick, port };
  const execArgv = [
    ...[lab, ...(flags.with ?? [])].map(({ condition }) => `--conditions=${condition}`),
    '--enable-source-maps',
    '--import=./labs/runner/sandbox/debug-loader.mjs',
  ];
  await runNode(
    [...execArgv, 'labs/runner/sandbox/debug-child.node.ts', JSON.stringify(request)],
    projectWorkspace.root,
  );
}

function describeStep({ diagram, sent }: Trace, step: number): string {
  const entry = diagram[step - 1];
  if (entry === undefined) return sent[step - 1]?.trim() ?? '';
  const { kind, atMs, from, to, text } = entry;
  const description = {
    print: formatPrint(from, text),
    packet: `${from} sends ${to} ${text}`,
    event: `${from} ${text}`,
    note: text,
  }[kind];
  return `at ${atMs.toFixed(1)} ms, ${description}`;
}
