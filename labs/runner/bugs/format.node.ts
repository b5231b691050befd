/** What several verbs of `npm run bug` print. */
import { createTwoFilesPatch } from 'diff';
import type { Failure } from '../grading/result.js';
import { type Paint, wrap } from '../report/theme.js';
import { type Desk, type Findings, type OpenCase, readFindings } from './case-state.node.js';

export const linesOf = (...texts: readonly string[]): string => texts.map((text) => `${text.trimEnd()}\n`).join('');

export const prose = ({ terminal }: Paint, text: string): string[] =>
  text.split('\n').flatMap((paragraph) => wrap(`  ${paragraph}`, terminal.width));

export function labelled(paint: Paint, label: string, text: string): string[] {
  const width = paint.terminal.width - LABEL_WIDTH - 2;
  return wrap(text, width).map(
    (part, index) => `  ${paint.bold((index === 0 ? label : '').padEnd(LABEL_WIDTH))}${part}`,
  );
}

const LABEL_WIDTH = 12;

interface Step {
  readonly isDone: boolean;
  readonly what: string;
  readonly verb: string;
}

/** The three things that make a case found. */
export const stepsOf = ({ shownBy, hasPromise, hasLine }: Findings): Step[] => [
  {
    isDone: shownBy !== null,
    what: `a run that shows it${typeof shownBy === 'number' ? `: seed ${shownBy}` : ''}`,
    verb: 'run',
  },
  { isDone: hasPromise, what: 'the promise that is broken', verb: 'promise' },
  { isDone: hasLine, what: 'the line', verb: 'line N' },
];

const MISSING = [
  '',
  'One thing is still missing:',
  'Two things are still missing:',
  'Find three things, in any order:',
];

/** How far the learner is, and how to go on. */
export function whatNext({ workspace, paint }: Desk, { number }: OpenCase): string[] {
  const { bold, dim, good, signs } = paint;
  const found = readFindings({ workspace }, number);
  const steps = stepsOf(found);
  const missing = steps.filter(({ isDone }) => !isDone).length;
  return [
    missing === 0 ? good(bold('Found: the run, the promise and the line.')) : (MISSING[missing] as string),
    '',
    ...steps.map(({ isDone, what, verb }) => {
      const sign = isDone ? good(signs.passed) : dim(signs.open);
      return `  ${sign} ${what.padEnd(34)}${isDone ? '' : `npm run bug ${number} ${verb}`}`;
    }),
    ...(missing > 0 || found.isMended
      ? []
      : [
          '',
          `Mend the file, and let the checks look at it:  npm run bug ${number} mend`,
          `What it was, and who has had it:               npm run bug ${number} story`,
        ]),
  ];
}

export const whatWasFound = (paint: Paint, { subject, expected, got, summary }: Seen): string[] => [
  ...(subject === null ? [] : labelled(paint, 'Looked at', subject)),
  ...(expected === null ? [] : labelled(paint, 'Expected', expected)),
  ...labelled(paint, 'Got', got ?? summary),
];

type Seen = Pick<Failure, 'subject' | 'expected' | 'got' | 'summary'>;

export function storyOf({ paint }: Desk, { bug, answer, wrong, reference, lab }: OpenCase): string[] {
  const { good, bad, bold, dim } = paint;
  const patch = createTwoFilesPatch('wrong', 'right', wrong, reference, '', '', { context: 2 })
    .trimEnd()
    .split('\n')
    .slice(3);
  return [
    bold(bug.title),
    '',
    ...prose(paint, answer.misconception),
    '',
    ...dim('  - as it was   + as it should be').split('\n'),
    '',
    ...patch.map((text) => (text.startsWith('+') ? good(text) : text.startsWith('-') ? bad(text) : text)),
    '',
    ...prose(paint, bug.story),
    '',
    `To write this file yourself:  npm run lab ${Number(lab.number)}`,
  ];
}
