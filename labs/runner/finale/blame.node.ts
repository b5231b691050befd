/** Who is to blame when servers on a learner's files break a promise, as a learner reads it. */

import { type Lab, LabError, ownWorkspace } from '../project.node.js';
import { type Paint, wrap } from '../report/theme.js';
import { isProved } from '../workspace/progress.node.js';
import { findCulprits } from './bisect.js';
import { playWith } from './build-and-run.node.js';
import { BrokenPromise } from './failover-run.node.js';

/** Longer than any step takes on a busy machine. */
export const STEP_LIMIT_MS = 60_000;
/** When whose file it is is looked for, a step may take so many times as long as with our files, */
const PATIENCE = 5;
/** and at least this. */
const LEAST_LIMIT_MS = 5000;

export async function blame(labs: readonly Lab[], { log }: BrokenPromise, paint: Paint): Promise<string[]> {
  const unproved = labs.filter((lab) => !isProved(ownWorkspace, lab));
  const { width } = paint.terminal;
  const [changed] = unproved;
  if (changed !== undefined && unproved.length === 1) {
    return verdict(changed, 'the checks have not passed on your FILE as it is now, and they have on all others', width);
  }
  const search = 'Whose file is it? The same again, with some of yours and with ours in the place of the others …';
  say(['', ...wrap(search, width)]);
  const trials = new Trials(paint);
  if (await trials.breaks([])) return ['', 'It is none of yours: with our files alone it goes wrong, too.'];
  const culprits = await findCulprits(unproved.length > 0 ? unproved : labs, log, trials.breaks);
  const [culprit] = culprits;
  if (culprit !== undefined && culprits.length === 1)
    return verdict(culprit, 'with your FILE alone it goes wrong, too', width);
  const first = unproved.length === 0 ? '' : ` Grade these first: ${numbersOf(unproved)}.`;
  return ['', ...wrap(`No file does it alone, or it does not happen each time.${first}`, width)];
}

/** @param why with FILE for the name of the file */
function verdict({ number, manifest }: Lab, why: string, width: number): string[] {
  const typed = Number(number);
  return [
    '',
    `It is most likely lab ${typed}, ${manifest.title}:`,
    ...wrap(`${why.replace('FILE', manifest.file)}.`, width),
    '',
    `  npm run lab ${typed}                        what is wrong with it`,
    `  npm run lab finale -- --without ${typed}    the finale with ours in its place`,
  ];
}

/** Shorter plays, by which it is found out whose file it is. */
class Trials {
  private readonly paint: Paint;
  private stepLimitMs = STEP_LIMIT_MS;

  constructor(paint: Paint) {
    this.paint = paint;
  }

  /** @param labs none of them: to see that it is not the machine, and how long a step takes on it */
  breaks = async (labs: readonly Lab[]): Promise<boolean> => {
    const { stepLimitMs } = this;
    const who = labs.length === 0 ? 'none of yours' : numbersOf(labs);
    const tell = (outcome: string): void => say(wrap(`  ${who}: ${outcome}`, this.paint.terminal.width));
    try {
      const { longestStepMs } = await playWith(ownWorkspace, labs, { stepLimitMs, hasGuests: false });
      if (labs.length === 0) this.stepLimitMs = Math.max(LEAST_LIMIT_MS, PATIENCE * longestStepMs);
      tell('all is well');
      return false;
    } catch (error) {
      if (!(error instanceof BrokenPromise || error instanceof LabError)) throw error;
      tell(error.message.split('\n')[0] ?? '');
      return true;
    }
  };
}

const numbersOf = (labs: readonly Lab[]): string => `lab ${labs.map(({ number }) => Number(number)).join(', ')}`;

const say = (lines: readonly string[]): void => void process.stdout.write(`${lines.join('\n')}\n`);
