/** Who is to blame when servers on a learner's files break a promise, as a learner reads it. */

import { type Lab, LabError, projectWorkspace } from '../project.node.js';
import { type Theme, wrap } from '../report/theme.js';
import { isCurrentFilePassing } from '../workspace/progress.node.js';
import { bisectLabs } from './bisect.js';
import { buildAndRun } from './build-and-run.node.js';
import { GuaranteeViolation } from './failover-run.node.js';

/** Longer than any step takes on a busy machine. */
export const STEP_TIMEOUT_MS = 60_000;
/** When whose file it is is looked for, a step may take so many times as long as with our files, */
const TRIAL_TIMEOUT_FACTOR = 5;
/** and at least this. */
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
    return formatVerdict(
      changed,
      'the checks have not passed on your FILE as it is now, and they have on all others',
      width,
    );
  }
  const announcement =
    'Whose file is it? The same again, with some of yours and with ours in the place of the others …';
  printLines(['', ...wrap(announcement, width)]);
  const trials = new TrialRunner(theme);
  if (await trials.fails([])) return ['', 'It is none of yours: with our files alone it goes wrong, too.'];
  const faultyLabs = await bisectLabs(unverified.length > 0 ? unverified : labs, log, trials.fails);
  const [faultyLab] = faultyLabs;
  if (faultyLab !== undefined && faultyLabs.length === 1)
    return formatVerdict(faultyLab, 'with your FILE alone it goes wrong, too', width);
  const advice = unverified.length === 0 ? '' : ` Grade these first: ${formatLabNumbers(unverified)}.`;
  return ['', ...wrap(`No file does it alone, or it does not happen each time.${advice}`, width)];
}

/** @param reason with FILE for the name of the file */
function formatVerdict({ number, manifest }: Lab, reason: string, width: number): string[] {
  const labNumber = Number(number);
  return [
    '',
    `It is most likely lab ${labNumber}, ${manifest.title}:`,
    ...wrap(`${reason.replace('FILE', manifest.file)}.`, width),
    '',
    `  npm run lab ${labNumber}                        what is wrong with it`,
    `  npm run lab finale -- --without ${labNumber}    the finale with ours in its place`,
  ];
}

/** Shorter plays, by which it is found out whose file it is. */
class TrialRunner {
  private readonly theme: Theme;
  private stepLimitMs = STEP_TIMEOUT_MS;

  constructor(theme: Theme) {
    this.theme = theme;
  }

  /** @param labs none of them: to see that it is not the machine, and how long a step takes on it */
  fails = async (labs: readonly Lab[]): Promise<boolean> => {
    const { stepLimitMs } = this;
    const label = labs.length === 0 ? 'none of yours' : formatLabNumbers(labs);
    const printOutcome = (outcome: string): void =>
      printLines(wrap(`  ${label}: ${outcome}`, this.theme.terminal.width));
    try {
      const { longestStepMs } = await buildAndRun(projectWorkspace, labs, {
        stepLimitMs,
        withThirdPartyClients: false,
      });
      if (labs.length === 0) this.stepLimitMs = Math.max(MIN_TRIAL_TIMEOUT_MS, TRIAL_TIMEOUT_FACTOR * longestStepMs);
      printOutcome('all is well');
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
