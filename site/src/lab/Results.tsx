import Link from '@docusaurus/Link';
import clsx from 'clsx';
import { type ReactNode, useEffect, useState } from 'react';
import { isMissedChallenge } from '../../../labs/runner/checks/budget';
import { capOf, describeViolations } from '../../../labs/runner/grading/cap';
import { type Place, placeAfter } from '../../../labs/runner/grading/place';
import { type Bests, describeRecords, withNewBests } from '../../../labs/runner/grading/records';
import {
  type CheckResult,
  earnedPoints,
  firstFailure,
  isStep,
  LAYERS,
  publicSeedOf,
  totalPoints,
} from '../../../labs/runner/grading/result';
import { topicName } from '../../../labs/runner/manifest';
import { formatLayerScore, LAYER_LABELS } from '../../../labs/runner/report/outline';
import { AFTER_FIRST_LAB } from '../../../labs/runner/report/suggestions';
import type { CheckSelection } from '../../../labs/runner/sandbox/protocol';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import CheckReport, { LineLink } from './CheckReport';
import styles from './lab.module.css';
import { learnerPathOf } from './runtime/library';
import StepLadder from './StepLadder';
import TimelineChart from './TimelineChart';
import TypeReport from './types/TypeReport';
import { type Grading, isInProgress, type TypeCheck } from './use-grading';
import type { WatchRequest } from './WatchedRun';

interface Props {
  readonly lab: LabData;
  readonly grading: Grading;
  /** Whether the file has changed since it was graded. */
  readonly isStale: boolean;
  readonly onShowLine: (line: number) => void;
  readonly onRun: (selection: Partial<CheckSelection>) => void;
  readonly onWatch: (request: WatchRequest) => void;
  /** As saved, so a run in progress has not moved it yet. */
  readonly place: Place;
  readonly bests: Bests;
  readonly onSave: (change: { readonly bests: Bests }) => void;
}

const SYMBOLS: Readonly<Record<CheckResult['state'] | 'not met', string>> = {
  'not met': '○',
  passed: '✓',
  failed: '✕',
  unwritten: '○',
  'not run': '·',
};

const SUGGESTIONS: ReactNode = AFTER_FIRST_LAB.map(({ folder, name, task }, index) => (
  <p key={folder} data-suggestion>
    {index === 0 ? 'Next, try' : 'Or try'} <Link to={`/labs/${folder}`}>{name}</Link>: {task}.
  </p>
));

const hasPassed = ({ state }: CheckResult): boolean => state === 'passed';

const doChecksPass = ({ state, checks, strayErrors }: Grading): boolean =>
  state === 'finished' && checks.length > 0 && checks.every(hasPassed) && strayErrors.length === 0;

/** The verdict, the first failure, and the result of every check. */
export default function Results({
  lab,
  grading,
  isStale,
  onShowLine,
  onRun,
  onWatch,
  place,
  bests,
  onSave,
}: Props): ReactNode {
  const { checks, state, loadFailure, strayErrors, types } = grading;
  const isPass = doChecksPass(grading) && types.state === 'passed';
  const watch = (check: CheckResult): void =>
    onWatch({ id: check.id, seed: publicSeedOf(check), source: grading.source });
  const failed = firstFailure(grading);
  const reported = failed ?? checks.find(({ trace }) => trace);
  const isOnStep = failed !== null && isStep(failed);
  return (
    <div data-results={isInProgress(grading) ? 'running' : state}>
      <h2>Results</h2>
      <p className={clsx(styles.verdict, isPass && styles.good)} aria-live="polite" data-verdict>
        {isPass ? `All ${checks.length} checks pass.` : describeProgress(grading)}
      </p>
      {isInProgress(grading) && (
        <progress
          aria-label="Checks"
          max={checks.length || undefined}
          value={checks.length === 0 ? undefined : checks.filter((check) => check.state !== 'not run').length}
        />
      )}
      {isStale && <p className={styles.note}>The file has changed since this run.</p>}
      {isPass && <NextSteps lab={lab} points={totalPoints(checks)} />}
      {state === 'finished' && types.state === 'passed' && !grading.isPartial && strayErrors.length === 0 && (
        <Records grading={grading} bests={bests} onSave={onSave} />
      )}
      {isPass && lab.folder.startsWith('00') && SUGGESTIONS}
      {lab.manifest.steps && failed && !grading.isPartial && (
        <StepLadder lab={lab} place={placeAfter(grading, place)} failed={failed} />
      )}
      {!isOnStep && <Violations lab={lab} grading={grading} />}
      {types.state === 'failed' && (
        <TypeReport violation={types.violation} learnerPath={learnerPathOf(lab)} onShowLine={onShowLine} />
      )}
      {types.state === 'not run' && (
        <p className={styles.report} data-type-report>
          The type check could not run ({types.reason}). A type error would cost all points, so check your connection
          and run the checks again, or download the file and use the command line.
        </p>
      )}
      {loadFailure && (
        <p className={styles.report}>
          {loadFailure.summary}{' '}
          {loadFailure.place && <LineLink line={loadFailure.place.line} onShowLine={onShowLine} />}
        </p>
      )}
      {!reported && strayErrors.length > 0 && <pre className={styles.report}>{strayErrors.slice(0, 5).join('\n')}</pre>}
      {reported && (
        <CheckReport
          key={reported.id}
          check={reported}
          grading={grading}
          onShowLine={onShowLine}
          onRun={onRun}
          onWatch={watch}
        />
      )}
      <TypesLayer types={types} />
      {!grading.isPartial &&
        LAYERS.filter((layer) => layer === 'step' || !isOnStep).map((layer) => (
          <Layer
            key={layer}
            label={LAYER_LABELS[layer]}
            checks={checks.filter((check) => check.layer === layer)}
            onWatch={watch}
          />
        ))}
    </div>
  );
}

function describeProgress(grading: Grading): string {
  const { state, checks, problem, loadFailure, strayErrors, isPartial, types } = grading;
  if (types.state === 'failed') return `${types.violation.title}.`;
  if (problem !== null) return problem;
  if (state === 'running') return 'The checks are running …';
  if (state === 'stopped') return 'Stopped.';
  if (loadFailure !== null) return 'Your file cannot be loaded.';
  const failed = firstFailure(grading);
  if (failed === null && strayErrors.length > 0) return 'The checks pass, but there was an unhandled error.';
  if (failed === null && types.state !== 'passed')
    return types.state === 'running' ? 'The type check is running …' : 'No verdict: the types were not checked.';
  if (failed !== null && isStep(failed)) return `Check ${failed.id} fails.`;
  if (isPartial)
    return `Check ${checks.find((check) => check.state !== 'not run')?.id} ${checks.some(hasPassed) ? 'passes' : 'fails'}.`;
  return `${checks.filter(hasPassed).length} of ${checks.length} checks pass.`;
}

/** Mounted when a run ends, so it compares with the bests before that run. */
function Records({ grading: { checks }, bests, onSave }: Pick<Props, 'grading' | 'bests' | 'onSave'>): ReactNode {
  const [previous] = useState(bests);
  useEffect(() => onSave({ bests: withNewBests(previous, checks) }), [previous, checks, onSave]);
  const lines = describeRecords(previous, checks);
  return (
    lines.length > 0 && (
      <ul aria-label="Records">
        {lines.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ul>
    )
  );
}

function Violations({ lab, grading }: Pick<Props, 'lab' | 'grading'>): ReactNode {
  const violations = describeViolations(grading);
  if (violations.length === 0) return null;
  const { points } = lab.manifest;
  return (
    <p data-violations>
      <b className={styles.bad}>Unsafe.</b> <span>{violations.join(' ')}</span> An unsafe answer earns at most{' '}
      {capOf(points)} of {points} points.
    </p>
  );
}

function NextSteps({ lab, points }: { readonly lab: LabData; readonly points: number }): ReactNode {
  const isComplete = points === lab.manifest.points;
  return (
    <p>
      That is {points} of {lab.manifest.points} points.{' '}
      {lab.simulations.length > 0 && <a href="#simulation">Now run a simulation with your code.</a>}{' '}
      {isComplete ? 'To continue on the command line,' : 'The benchmark has the other points. To run it,'} download the
      file to <code>{learnerPathOf(lab)}</code>, and run <code>npm run lab {Number.parseInt(lab.folder, 10)}</code>.
    </p>
  );
}

/** It has no checks and no points. */
function TypesLayer({ types: { state } }: { readonly types: TypeCheck }): ReactNode {
  return (
    <p className={styles.types} data-types={state}>
      <Mark state={state === 'running' ? 'not run' : state} /> {LAYER_LABELS.types}
    </p>
  );
}

interface LayerProps {
  readonly label: string;
  readonly checks: readonly CheckResult[];
  readonly onWatch: (check: CheckResult) => void;
}

function Layer({ label, checks, onWatch }: LayerProps): ReactNode {
  if (checks.length === 0) return null;
  const state = checks.find((check) => check.failure)?.state ?? (checks.every(hasPassed) ? 'passed' : 'not run');
  return (
    <details className={styles.layer} open={checks.some(({ timeline }) => timeline)}>
      <summary>
        <Mark state={state} /> {label}{' '}
        <span className={styles.note}>{formatLayerScore(earnedPoints(checks), totalPoints(checks))}</span>
      </summary>
      <ul>
        {checks.map((check) => (
          <li key={check.id} data-check={check.id} data-state={check.state}>
            <Mark state={isMissedChallenge(check) ? 'not met' : check.state} />
            <div>
              <span className={styles.note}>
                {check.id}, {topicName(check.gap)}:
              </span>{' '}
              {check.name} {check.measured && <span className={styles.note}>({check.measured})</span>}
              {check.state === 'failed' && check.failure?.isPlayable && (
                <button type="button" className="link-button" onClick={() => onWatch(check)}>
                  Watch {check.id}
                </button>
              )}
              {check.timeline && (
                <details>
                  <summary>Timeline of {check.id}</summary>
                  <TimelineChart timeline={check.timeline} />
                </details>
              )}
            </div>
          </li>
        ))}
      </ul>
    </details>
  );
}

function Mark({ state }: { readonly state: keyof typeof SYMBOLS }): ReactNode {
  return (
    <b className={clsx(styles.mark, state === 'passed' && styles.good, state === 'failed' && styles.bad)}>
      <span aria-hidden="true">{SYMBOLS[state]}</span>
      <span className={buttons.hidden}>{state}</span>
    </b>
  );
}
