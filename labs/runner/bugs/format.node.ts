/** What several verbs of `npm run bug` print. */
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

/** The three things that make a case found. */
export const stepsOf = ({ shownBy, hasPromise, hasLine }: CaseProgress): Step[] => [
  {
    isDone: shownBy !== null,
    description: `a run that shows it${typeof shownBy === 'number' ? `: seed ${shownBy}` : ''}`,
    command: 'run',
  },
  { isDone: hasPromise, description: 'the promise that is broken', command: 'promise' },
  { isDone: hasLine, description: 'the line', command: 'line N' },
];

const REMAINING_STEPS_HEADINGS = [
  '',
  'One thing is still missing:',
  'Two things are still missing:',
  'Find three things, in any order:',
];

/** How far the learner is, and how to go on. */
export function formatNextSteps({ workspace, theme }: BugContext, { number }: LoadedCase): string[] {
  const { bold, dim, good, symbols } = theme;
  const progress = readCaseProgress({ workspace }, number);
  const steps = stepsOf(progress);
  const missing = steps.filter(({ isDone }) => !isDone).length;
  return [
    missing === 0
      ? good(bold('Found: the run, the promise and the line.'))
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
          `Mend the file, and let the checks look at it:  npm run bug ${number} mend`,
          `What it was, and who has had it:               npm run bug ${number} story`,
        ]),
  ];
}

export const formatFailure = (theme: Theme, { subject, expected, got, summary }: ObservedFailure): string[] => [
  ...(subject === null ? [] : formatLabeled(theme, 'Looked at', subject)),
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
    ...formatParagraphs(theme, answer.misconception),
    '',
    ...dim('  - as it was   + as it should be').split('\n'),
    '',
    ...patch.map((text) => (text.startsWith('+') ? good(text) : text.startsWith('-') ? bad(text) : text)),
    '',
    ...formatParagraphs(theme, bug.explanation),
    '',
    `To write this file yourself:  npm run lab ${Number(lab.number)}`,
  ];
}
