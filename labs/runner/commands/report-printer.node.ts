/** Prints a report incrementally, so that each result appears as soon as it is known. */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ProgressLine } from '#runtime/node/progress-line.node.js';
import { type CheckResult, firstFailure, type GradeResult, suspectedGap } from '../grading/result.js';
import { hintTopicsOf } from '../manifest.js';
import { ensureDir, type Lab, projectWorkspace, readTextOrEmpty } from '../project.node.js';
import {
  formatEarlyFailure,
  formatHeading,
  formatReport,
  formatReportHead,
  formatReportTail,
  formatTypesReport,
  type ReportContext,
} from '../report/report.js';
import { formatLadder, formatStepReport, formatStepReportHead, isOnStep } from '../report/step-report.js';
import { terminalTheme } from '../report/terminal.node.js';
import { Theme } from '../report/theme.js';
import { displayPath } from '../workspace/learner-file.node.js';
import { readProgress, replayFile } from '../workspace/progress.node.js';
import { hasDemo } from './picture.node.js';
import { SERVE_PLANS } from './serve-plans.js';

export interface ReportFlags {
  readonly check?: readonly string[];
  readonly all?: boolean;
  readonly whole?: boolean;
  readonly ascii?: boolean;
  readonly fsyncMs?: number;
}

export class ReportPrinter {
  private readonly lab: Lab;
  private readonly flags: ReportFlags;
  private readonly theme: Theme;
  private readonly progress: ProgressLine;
  private printed = '';
  private hasFailure = false;
  /** What remains to be printed at the end. */
  private pending: 'all' | 'tail' | 'types' = 'all';

  constructor(lab: Lab, flags: ReportFlags, progress: ProgressLine) {
    this.lab = lab;
    this.flags = flags;
    this.theme = terminalTheme(flags);
    this.progress = progress;
  }

  /** Slow checks follow a failed simulation or search, so the first such failure is printed at once. */
  onCheck(check: CheckResult): void {
    if (check.failure === null || this.hasFailure) return;
    this.hasFailure = true;
    if (this.flags.check !== undefined || check.state !== 'failed') return;
    const isLastStep = this.lab.manifest.steps !== undefined && check.layer !== 'step' && !this.flags.all;
    if (!isLastStep && !EARLY_LAYERS.includes(check.layer)) return;
    const context = createReportContext(this.lab, { checks: [check] });
    if (this.printed === '') this.write(formatHeading(context, this.theme));
    if (isLastStep) this.write(formatLadder(check, context, this.theme));
    this.write(formatEarlyFailure(check, context, this.theme));
    this.pending = 'tail';
  }

  /** @param result the type check may still be pending */
  printEarly(result: GradeResult): void {
    if (this.pending === 'tail') return;
    if (isOnStep(result)) this.print(formatStepReportHead, result);
    else if (firstFailure(result) === null) this.print(formatReportHead, result);
    else {
      this.print(formatReport, result);
      this.pending = 'types';
    }
    this.progress.show('types');
  }

  printFinal(result: GradeResult): void {
    if (this.pending !== 'all') this.printed = '';
    const all = isOnStep(result) ? formatStepReport : formatReport;
    this.print({ all, tail: formatReportTail, types: formatTypesReport }[this.pending], result);
  }

  /** Skips the part that was already printed. */
  private print(format: typeof formatReport, result: GradeResult): void {
    const { whole = false, fsyncMs } = this.flags;
    const context = { ...createReportContext(this.lab, result), showsFullRun: whole, fsyncMs };
    const isReplay = format === formatReport && result.state === 'partial run';
    const output = format(
      result,
      isReplay ? { ...context, replayFile: this.saveReplay(result, context) } : context,
      this.theme,
    );
    this.write(output.startsWith(this.printed) ? output.slice(this.printed.length) : output);
    this.printed = output;
  }

  /** @returns the path to show */
  private saveReplay(result: GradeResult, context: ReportContext): string {
    const path = replayFile(projectWorkspace, this.lab, 'txt');
    const theme = new Theme({ ...this.theme.terminal, width: REPLAY_FILE_WIDTH, hasColor: false });
    ensureDir(dirname(path));
    writeFileSync(path, formatReport(result, { ...context, showsFullRun: true }, theme));
    return displayPath(projectWorkspace, path);
  }

  private write(text: string): void {
    this.progress.clear();
    process.stdout.write(text);
  }
}

const EARLY_LAYERS: readonly CheckResult['layer'][] = ['simulation', 'comparison', 'search'];
const REPLAY_FILE_WIDTH = 160;

export function createReportContext(lab: Lab, result: Pick<GradeResult, 'checks'>): ReportContext {
  const { manifest, number } = lab;
  const gap = suspectedGap(result)?.gap;
  const path = projectWorkspace.learnerFile(lab);
  const { bests, hints } = readProgress(projectWorkspace, lab);
  return {
    title: manifest.title,
    number: String(Number(number)),
    path: displayPath(projectWorkspace, path),
    source: readTextOrEmpty(path),
    isClientSide: manifest.isClientSide,
    hasServer: number in SERVE_PLANS,
    hasDemo: hasDemo(lab),
    hasBench: number in SERVE_PLANS || manifest.isClientSide === true,
    steps: manifest.steps?.map((step) => ({ ...step, page: `labs/${lab.folder}/steps/${step.page}` })),
    bests,
    gapTitles: new Map(manifest.gaps.map(({ id, title }) => [id, title])),
    hints: {
      shown: gap === undefined ? 0 : (hints[gap] ?? 0),
      total: hintTopicsOf(manifest).find(({ id }) => id === gap)?.hints.length ?? 0,
      topic: firstFailure(result)?.layer === 'step' ? 'step' : 'gap',
    },
  };
}
