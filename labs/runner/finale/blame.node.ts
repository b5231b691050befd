/** Identifies and reports the lab that is responsible for a failed finale. */

import { type Lab, LabError, projectWorkspace } from '../project.node.js';
import { type Theme, wrap } from '../report/theme.js';
import { isCurrentFilePassing } from '../workspace/progress.node.js';
import { bisectLabs } from './bisect.js';
import { buildAndRun } from './build-and-run.node.js';
import { GuaranteeViolation } from './failover-run.node.js';

/** Longer than any step takes on a busy machine. */
export const STEP_TIMEOUT_MS = 60_000;
/** While bisecting, a step times out after this multiple of its duration with the reference files. */
const TRIAL_TIMEOUT_FACTOR = 5;
const MIN_TRIAL_TIMEOUT_MS = 5000;

export async function diagnoseFailure(
  labs: readonly Lab[],
  { log }: GuaranteeViolation,
  theme: Theme,
): Promise<string[]> {
  const unverified = labs.filter((lab) => !isCurrentFilePassing(projectWorkspace, lab));
  const { width } = theme.terminal;
  const [changed] = unverified;
  if (changed !== undefined && unverified.length === 1) {
    return formatVerdict(changed, 'your current FILE is the only file that has not passed its checks', width);
  }
  const announcement = 'Looking for the cause by rerunning with subsets of your files …';
  printLines(['', ...wrap(announcement, width)]);
  const trials = new TrialRunner(theme);
  if (await trials.fails([])) return ['', 'Your files are not the cause: the run also fails with only the reference.'];
  const faultyLabs = await bisectLabs(unverified.length > 0 ? unverified : labs, log, trials.fails);
  const [faultyLab] = faultyLabs;
  if (faultyLab !== undefined && faultyLabs.length === 1)
    return formatVerdict(faultyLab, 'the run also fails when FILE is your only file in the build', width);
  const advice = unverified.length === 0 ? '' : ` Grade these first: ${formatLabNumbers(unverified)}.`;
  return ['', ...wrap(`No single file causes the failure, or the failure is intermittent.${advice}`, width)];
}

/** @param reason FILE is replaced with the file name */
function formatVerdict({ number, manifest }: Lab, reason: string, width: number): string[] {
  const labNumber = Number(number);
  return [
    '',
    `The likely cause is lab ${labNumber}, ${manifest.title}:`,
    ...wrap(`${reason.replace('FILE', manifest.file)}.`, width),
    '',
    `  npm run lab ${labNumber}                        grade it to find the bug`,
    `  npm run lab finale -- --without ${labNumber}    use the reference instead`,
  ];
}

/** Runs the shorter finales that bisection uses. */
class TrialRunner {
  private readonly theme: Theme;
  private stepLimitMs = STEP_TIMEOUT_MS;

  constructor(theme: Theme) {
    this.theme = theme;
  }

  /** @param labs empty for a baseline run, which rules out the machine and calibrates the step timeout */
  fails = async (labs: readonly Lab[]): Promise<boolean> => {
    const { stepLimitMs } = this;
    const label = labs.length === 0 ? 'reference only' : formatLabNumbers(labs);
    const printOutcome = (outcome: string): void =>
      printLines(wrap(`  ${label}: ${outcome}`, this.theme.terminal.width));
    try {
      const { longestStepMs } = await buildAndRun(projectWorkspace, labs, {
        stepLimitMs,
        withThirdPartyClients: false,
      });
      if (labs.length === 0) this.stepLimitMs = Math.max(MIN_TRIAL_TIMEOUT_MS, TRIAL_TIMEOUT_FACTOR * longestStepMs);
      printOutcome('passed');
      return false;
    } catch (error) {
      if (!(error instanceof GuaranteeViolation || error instanceof LabError)) throw error;
      printOutcome(error.message.split('\n')[0] ?? '');
      return true;
    }
  };
}

const formatLabNumbers = (labs: readonly Lab[]): string => `lab ${labs.map(({ number }) => Number(number)).join(', ')}`;

const printLines = (lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);
