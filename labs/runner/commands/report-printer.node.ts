/** Prints a report incrementally, so that each result appears as soon as it is known. */
import { writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { ProgressLine } from '#runtime/node/progress-line.node.js';
import { type Place, placeAfter } from '../grading/place.js';
import { type CheckResult, firstFailure, type GradeResult, isStep } from '../grading/result.js';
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
import { formatFinalReport, formatLadder, isOnStep } from '../report/step-report.js';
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
  private readonly checks: CheckResult[] = [];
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
    const { checks } = this;
    checks.push(check);
    const isFirstFailure = checks.find(({ failure }) => failure !== null) === check;
    if (!isFirstFailure || this.flags.check !== undefined || check.state !== 'failed') return;
    const isLastStep = this.lab.manifest.steps !== undefined && !isStep(check);
    if (!isLastStep && !EARLY_LAYERS.includes(check.layer)) return;
    const context = createReportContext(this.lab, { checks });
    if (this.printed === '') this.write(formatHeading(context, this.theme));
    if (isLastStep) this.write(formatLadder(check, context, this.theme));
    this.write(formatEarlyFailure(check, context, this.theme));
    this.pending = 'tail';
  }

  /** @param result the type check may still be pending */
  printEarly(result: GradeResult): void {
    if (this.pending === 'tail') return;
    if (firstFailure(result) === null) this.print(formatReportHead, result);
    // A step's long report waits for the type check, whose error it would bury.
    else if (!isOnStep(result)) {
      this.print(formatFinalReport, result);
      this.pending = 'types';
    }
    this.progress.show('types');
  }

  printFinal(result: GradeResult): void {
    if (this.pending !== 'all') this.printed = '';
    this.print({ all: formatFinalReport, tail: formatReportTail, types: formatTypesReport }[this.pending], result);
  }

  /** Skips the part that was already printed. */
  private print(format: typeof formatReport, result: GradeResult): void {
    const { all = false, whole = false, fsyncMs } = this.flags;
    const hidesPoints = this.lab.manifest.steps !== undefined && !all && result.layers.types !== 'failed';
    const context = { ...createReportContext(this.lab, result), showsFullRun: whole, fsyncMs, hidesPoints };
    const isReplay = format === formatFinalReport && result.state === 'partial run';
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

/** @param previous the learner's place before this result */
export function createReportContext(
  lab: Lab,
  result: Pick<GradeResult, 'checks'>,
  previous: Place = readProgress(projectWorkspace, lab),
): ReportContext {
  const { manifest, number } = lab;
  const place = placeAfter(result, previous);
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
    place,
    hints: {
      shown: hints[place.gap ?? ''] ?? 0,
      total: hintTopicsOf(manifest).find(({ id }) => id === place.gap)?.hints.length ?? 0,
    },
  };
}
