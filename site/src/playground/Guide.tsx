/** Offers the next step of an exercise or of a transcript from the book. The reader can click it or type it. */
import Link from '@docusaurus/Link';
import { type Exercise, exercises, stepsTaken } from '@simulator/playground/exercises.js';
import type { Action, PlaygroundLink } from '@simulator/playground/playground-link.js';
import type { ReactNode } from 'react';
import buttons from '../components/simulation/styles.module.css';
import styles from './playground.module.css';
import type { RunView } from './worker';

export type GuidedExercise = Partial<Exercise> & Pick<Exercise, 'steps' | 'conclusion'>;

interface Props {
  readonly exercise: GuidedExercise;
  readonly isPaused: boolean;
  readonly view: RunView;
  readonly onAct: (action: Action) => void;
  /** Offered when a step does not have its result. */
  readonly onStartOver?: () => void;
}

const INTRODUCTION =
  'The shells take the commands of zkCli.sh. Try "create /hello world" or "help". Tab completes, and ↑ recalls a command.';
const LIMIT = 'This run has reached its limit of time or actions. Start over to continue.';

export default function Guide({ exercise, isPaused, view, onAct, onStartOver }: Props): ReactNode {
  const { steps, conclusion, section } = exercise;
  const { taken, difference } = view.progress ?? { taken: stepsTaken(steps, view.actions), difference: null };
  const next = view.isOver ? undefined : steps[taken];
  // The next step could otherwise change the result of a command that is still waiting. With a stopped clock, it would wait forever.
  const isWaiting =
    !isPaused && view.shells.some(({ name, isBusy }) => isBusy && name === steps[taken - 1]?.action.machine);
  return (
    <div className={styles.guide} data-guide={difference === null ? '' : 'differs'}>
      <p aria-live="polite">
        {next === undefined && <span>{view.isOver ? LIMIT : conclusion}</span>}
        {next && (
          <span key={`${taken} ${difference}`}>
            <b>
              Step {taken + 1} of {steps.length}.
            </b>{' '}
            {difference ?? (
              <>
                {next.why} <Instruction {...next.action} />
              </>
            )}
          </span>
        )}
        {section && next === undefined && (
          <span>
            {' '}
            Read more in <Link to={section.path}>{section.title}</Link>.
          </span>
        )}
      </p>
      {next && (
        <button
          type="button"
          className={buttons.play}
          aria-disabled={isWaiting}
          onClick={difference === null ? () => isWaiting || onAct(next.action) : onStartOver}
        >
          {difference !== null ? 'Start over' : isWaiting ? 'Waiting' : 'Do it'}
        </button>
      )}
    </div>
  );
}

function Instruction({ kind, machine, text }: Action): ReactNode {
  const verb = kind === 'start' ? 'Restart' : `${kind[0]?.toUpperCase()}${kind.slice(1)}`;
  if (kind !== 'type') return <b>{`${verb} ${machine}.`}</b>;
  return (
    <>
      In {machine}, type <code>{text}</code>
    </>
  );
}

export function exerciseOf({ exercise, steps }: PlaygroundLink): GuidedExercise {
  return (
    exercises.get(exercise ?? '') ?? {
      steps: steps.map((action) => ({ action, why: '' })),
      conclusion: steps.length > 0 ? 'The transcript ends here. Continue with commands of your own.' : INTRODUCTION,
    }
  );
}
