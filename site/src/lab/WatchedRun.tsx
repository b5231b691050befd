import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import styles from './lab.module.css';
import RunPlayer from './player/RunPlayer';
import type { TypeClient } from './types/type-client';
import { isInProgress, useGrading } from './use-grading';

/** Each click on "Watch this run" creates a new one. */
export interface WatchRequest {
  readonly id: string;
  readonly seed: number | null;
  /** The text that was graded. */
  readonly source: string;
}

interface Props {
  readonly lab: LabData;
  readonly types: TypeClient;
  readonly request: WatchRequest;
  /** The text in the editor. */
  readonly source: string;
  readonly onShowLine: (line: number) => void;
}

/** Repeats a check's run with a recorder, and shows it in the player. */
export default function WatchedRun({ lab, types, request, source, onShowLine }: Props): ReactNode {
  const { grading, start } = useGrading(lab, types);
  const [count, setCount] = useState(0);
  const section = useRef<HTMLElement>(null);
  const record = (text: string): void => {
    const { id, seed } = request;
    setCount(count + 1);
    void start(text, { only: [id], seeds: seed === null ? null : [seed], isReplay: true, isRecorded: true });
  };
  const open = useEffectEvent(({ source: graded }: WatchRequest): void => {
    record(graded);
    section.current?.focus({ preventScroll: true });
    section.current?.scrollIntoView();
  });
  useEffect(() => open(request), [request]);

  const isRecording = grading === null || isInProgress(grading);
  const check = isRecording ? undefined : grading.checks.find(({ id }) => id === request.id);
  const isRecorded = (check?.failure ?? check?.trace)?.recording !== undefined;
  const problem =
    (grading?.types.state === 'failed' ? grading.types.violation.summary : grading?.problem) ??
    grading?.loadFailure?.summary ??
    check?.failure?.summary ??
    'There is nothing to show.';
  const again = grading !== null && grading.source !== source && (
    <button type="button" className={buttons.play} onClick={() => record(source)}>
      Run it again with my changes
    </button>
  );
  return (
    <section className={styles.watched} ref={section} tabIndex={-1} aria-label="The check's run">
      {grading && check && isRecorded ? (
        <RunPlayer key={count} check={check} source={grading.source} onShowLine={onShowLine}>
          {again}
        </RunPlayer>
      ) : (
        <p className={buttons.loading} role="status">
          <span>{isRecording ? 'Recording the run …' : problem}</span>
          {again}
        </p>
      )}
    </section>
  );
}
