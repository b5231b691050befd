/** Formatting shared by the commands of `npm run bug`. */
import { createTwoFilesPatch } from 'diff';
import type { Failure } from '../grading/result.js';
import { type Theme, wrap } from '../report/theme.js';
import { type BugContext, type CaseProgress, type LoadedCase, readCaseProgress } from './case-state.node.js';

export const joinLines = (...texts: readonly string[]): string => texts.map((text) => `${text.trimEnd()}\n`).join('');

export const formatParagraphs = ({ terminal }: Theme, text: string): string[] =>
  text.split('\n').flatMap((paragraph) => wrap(`  ${paragraph}`, terminal.width));

export function formatLabeled(theme: Theme, label: string, text: string): string[] {
  const width = theme.terminal.width - LABEL_WIDTH - 2;
  return wrap(text, width).map(
    (part, index) => `  ${theme.bold((index === 0 ? label : '').padEnd(LABEL_WIDTH))}${part}`,
  );
}

const LABEL_WIDTH = 12;

interface Step {
  readonly isDone: boolean;
  readonly description: string;
  readonly command: string;
}

/** The three steps that solve a case. */
export const stepsOf = ({ shownBy, hasPromise, hasLine }: CaseProgress): Step[] => [
  {
    isDone: shownBy !== null,
    description: `a failing run${typeof shownBy === 'number' ? `: seed ${shownBy}` : ''}`,
    command: 'run',
  },
  { isDone: hasPromise, description: 'the violated invariant', command: 'invariant' },
  { isDone: hasLine, description: 'the faulty line', command: 'line N' },
];

const REMAINING_STEPS_HEADINGS = ['', 'One step left:', 'Two steps left:', 'Find three things, in any order:'];

/** The learner's progress, with the command for each remaining step. */
export function formatNextSteps({ workspace, theme }: BugContext, { number }: LoadedCase): string[] {
  const { bold, dim, good, symbols } = theme;
  const progress = readCaseProgress({ workspace }, number);
  const steps = stepsOf(progress);
  const missing = steps.filter(({ isDone }) => !isDone).length;
  return [
    missing === 0
      ? good(bold('You found the run, the invariant and the line.'))
      : (REMAINING_STEPS_HEADINGS[missing] as string),
    '',
    ...steps.map(({ isDone, description, command }) => {
      const symbol = isDone ? good(symbols.passed) : dim(symbols.open);
      return `  ${symbol} ${description.padEnd(34)}${isDone ? '' : `npm run bug ${number} ${command}`}`;
    }),
    ...(missing > 0 || progress.isMended
      ? []
      : [
          '',
          `Edit the file, then check your fix:  npm run bug ${number} fix`,
          `Read the explanation:                npm run bug ${number} explain`,
        ]),
  ];
}

export const formatFailure = (theme: Theme, { subject, expected, got, summary }: ObservedFailure): string[] => [
  ...(subject === null ? [] : formatLabeled(theme, 'Checked', subject)),
  ...(expected === null ? [] : formatLabeled(theme, 'Expected', expected)),
  ...formatLabeled(theme, 'Got', got ?? summary),
];

type ObservedFailure = Pick<Failure, 'subject' | 'expected' | 'got' | 'summary'>;

export function formatExplanation({ theme }: BugContext, { bug, answer, wrong, reference, lab }: LoadedCase): string[] {
  const { good, bad, bold, dim } = theme;
  const patch = createTwoFilesPatch('wrong', 'right', wrong, reference, '', '', { context: 2 })
    .trimEnd()
    .split('\n')
    .slice(3);
  return [
    bold(bug.title),
    '',
    ...formatParagraphs(theme, `Misconception: ${answer.misconception}`),
    '',
    ...dim('  - buggy   + fixed').split('\n'),
    '',
    ...patch.map((text) => (text.startsWith('+') ? good(text) : text.startsWith('-') ? bad(text) : text)),
    '',
    ...formatParagraphs(theme, bug.explanation),
    '',
    `To write this file yourself:  npm run lab ${Number(lab.number)}`,
  ];
}
