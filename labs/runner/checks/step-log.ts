/** The calls and prints of one attempt, in order. Code that prints endlessly cannot exhaust the memory. */

import { formatPrint } from '#simulator/diagram/sequence-diagram.js';
import { elideMiddle } from '../report/outline.js';

/** When and where a step happened. Outside a simulation, the time and the number of entries are 0. */
export interface Position {
  readonly tick: number;
  /** Empty for the check itself. */
  readonly machine: string;
  readonly atMs: number;
  /** The length of the simulation's transcript. */
  readonly afterEntries: number;
}

export interface Step extends Position {
  readonly kind: 'call' | 'print';
  readonly text: string;
  /** The number of calls in progress. */
  readonly depth: number;
  /** The line of the learner's file that caused it, if that is known. */
  readonly line?: number | undefined;
  /** For a step of a model in which a server receives a message. */
  readonly message?: { readonly from: string; readonly text: string } | undefined;
  /** Shown on a line below the step. */
  readonly mark?: string;
}

/** The latest prints are kept, because the failure is at the end. */
const MAX_PRINTS = { report: 1000, replay: 20_000 };
const MAX_CHARS_PER_PRINT = 2000;
const MAX_PLAIN_TEXT_CHARS = 4000;

/** What remains of a folded run is mostly its start, where servers join. */
const FOLDED_HEAD_LINES = 90;
/** How many calls a summary shows from the start and from the end, and how many prints from both ends of a call. */
const HEAD_CALLS = 6;
const TAIL_CALLS = 10;
const PRINTS_PER_END = 3;

export class StepLog {
  /** A replay keeps more prints, and its trace omits no step. */
  isReplay = false;
  /** Grows with every step, even if it replaces an earlier one. */
  addedCount = 0;
  /** Steps that do not bear on the failure, and the line that replaces them in a summary. */
  fold: { readonly steps: readonly Step[]; readonly text: string } | null = null;
  private all: Step[] = [];
  private printCount = 0;
  private droppedCount = 0;
  private plainText = '';
  private omittedChars = 0;

  /** If prints were dropped, the first remaining one says how many. */
  get steps(): readonly Step[] {
    const first = this.droppedCount === 0 ? -1 : this.all.findIndex(isPrint);
    const step = this.all[first];
    if (step === undefined) return this.all;
    return this.all.with(first, { ...step, text: `… ${this.droppedCount + 1} earlier prints were not kept` });
  }

  /** The start of the output. */
  get printed(): string {
    const { plainText, omittedChars } = this;
    return omittedChars === 0 ? plainText : `${plainText}\n… ${omittedChars} more characters were printed`;
  }

  add(step: Step): void {
    this.addedCount++;
    if (isPrint(step)) this.addPrint(step);
    else this.all.push(step);
  }

  /** @param callTick that of the call whose result is wrong; null marks the end of the steps instead */
  markFailure(callTick: number | null): void {
    const calls = this.all.filter((step) => !isPrint(step));
    if (calls.length < 2) return;
    // A summary may leave out any earlier call.
    const call = calls.slice(-TAIL_CALLS).find(({ tick }) => tick === callTick);
    const step = call ?? (this.all.at(-1) as Step);
    const mark = call ? `${'  '.repeat(call.depth)}^^^ the check fails on this call` : '(the check fails here)';
    this.all[this.all.indexOf(step)] = { ...step, mark };
  }

  discardPrints(): void {
    this.dropOldestPrints(this.printCount);
    this.droppedCount = 0;
    this.plainText = '';
    this.omittedChars = 0;
  }

  /** One line for each step, without the middle of a long run or of a call's many prints. */
  summarize(keepsAllCalls: boolean, routine: RegExp | null = null): string[] {
    const calls: string[][] = [];
    for (const step of this.steps) {
      if (step === this.fold?.steps[0]) calls.push([this.fold.text]);
      if (this.fold?.steps.includes(step)) continue;
      if (!isPrint(step) || calls.length === 0) calls.push([]);
      calls.at(-1)?.push(formatStep(step));
    }
    const groups = calls.map((lines) => elideMiddle(lines, 1 + PRINTS_PER_END, PRINTS_PER_END));
    const hiddenCount = groups.length - HEAD_CALLS - TAIL_CALLS;
    if (!keepsAllCalls && hiddenCount > 1) groups.splice(HEAD_CALLS, hiddenCount, [`… ${hiddenCount} more …`]);
    return routine === null ? groups.flat() : foldRoutine(groups.flat(), routine);
  }

  private addPrint(step: Step): void {
    const remaining = MAX_PLAIN_TEXT_CHARS - this.plainText.length;
    this.plainText += step.text.slice(0, remaining);
    this.omittedChars += Math.max(0, step.text.length - remaining);
    this.all.push({ ...step, text: clip(step.text.replace(/\r?\n$/, '')) });
    const limit = MAX_PRINTS[this.isReplay ? 'replay' : 'report'];
    // In batches, so that the cost per print is constant.
    if (++this.printCount === 2 * limit) this.dropOldestPrints(limit);
  }

  private dropOldestPrints(count: number): void {
    let remaining = count;
    this.all = this.all.filter((step) => !isPrint(step) || remaining-- <= 0);
    this.printCount -= count;
    this.droppedCount += count;
  }
}

const isPrint = ({ kind }: Step): boolean => kind === 'print';

/** `split` and `join` copy the characters, whereas a slice would keep the whole text in memory. */
const clip = (text: string): string =>
  text.length <= MAX_CHARS_PER_PRINT
    ? text
    : `${text.slice(0, MAX_CHARS_PER_PRINT).split('').join('')}… ${text.length - MAX_CHARS_PER_PRINT} more characters`;

export { formatPrint };

export function formatStep({ mark, ...step }: Step): string {
  if (mark !== undefined) return `${formatStep(step)}\n${mark}`;
  const { kind, depth, machine, text, line } = step;
  if (kind === 'print') return '  '.repeat(depth) + formatPrint(machine, text);
  return `${'  '.repeat(depth)}${text}${line === undefined ? '' : ` (your line ${line})`}`;
}

/** Replaces each long stretch of routine lines with a count. */
function foldRoutine(lines: readonly string[], routine: RegExp): string[] {
  const stretches: string[][] = [[]];
  for (const line of lines) {
    if (routine.test(line)) stretches.at(-1)?.push(line);
    else stretches.push([line], []);
  }
  const folded = stretches.flatMap((stretch) => elideMiddle(stretch, 1, 1));
  return elideMiddle(folded, FOLDED_HEAD_LINES, TAIL_CALLS);
}
