import clsx from 'clsx';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { FIRST_PLACE } from '../../../labs/runner/grading/place';
import { firstFailure } from '../../../labs/runner/grading/result';
import { hintTopicsOf } from '../../../labs/runner/manifest';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import Editor, { type EditorHandle } from './Editor';
import FileActions, { downloadText } from './FileActions';
import Gaps from './Gaps';
import styles from './lab.module.css';
import OwnSimulation from './OwnSimulation';
import Results from './Results';
import { type SavedWork, useSavedWork, type Work } from './saved-work';
import { useTypeClient } from './types/type-client';
import { isInProgress, useGrading } from './use-grading';
import WatchedRun, { type WatchRequest } from './WatchedRun';

const KEYS = 'Ctrl+Enter runs the checks, Ctrl+I shows a type, and F8 goes to an error.';
const NOTES: Readonly<Record<SavedWork['storage'], string>> = {
  persistent: `${KEYS} Your work is saved in this browser.`,
  evictable: `${KEYS} Your work is saved in this browser, which may erase it, as Safari does after seven days without a visit. Download the file to keep it.`,
  refused: 'This browser cannot save your work. Download the file before you leave.',
};

/** The editor, the results of the checks, the hints, and a simulation that runs the reader's file. */
export default function Workbench({ lab }: { readonly lab: LabData }): ReactNode {
  const { work, storage, isMigrating, update, record } = useSavedWork(lab);
  const types = useTypeClient(lab);
  const { grading, start, stop } = useGrading(lab, types);
  const [problem, setProblem] = useState<string | null>(null);
  const [watched, setWatched] = useState<WatchRequest | null>(null);
  // The replay of an earlier version of the file would contradict the new results.
  if (watched !== null && watched.source !== grading?.source) setWatched(null);
  const editor = useRef<EditorHandle>(null);
  const source = work.source ?? lab.starter;
  const setSource = (text: string): void => update({ source: text === lab.starter ? null : text });
  const replaceSource = (text: string, isCurrent: boolean): void => {
    setSource(text);
    update({ namesVersion: isCurrent ? lab.namesVersion : null });
    if (text === lab.starter) update({ place: FIRST_PLACE });
  };
  const showLine = (line: number): void => editor.current?.showLine(line);
  const isRunning = grading !== null && isInProgress(grading);
  const finished = grading?.state === 'finished' && !isRunning ? grading : null;
  useEffect(() => {
    if (finished) record(finished);
  }, [finished, record]);
  if (isMigrating) return <p className={styles.placeholder}>Updating your saved work for this release …</p>;
  return (
    <>
      <MigrationNote lab={lab} work={work} />
      <div className={styles.workbench}>
        <section className={styles.file} aria-label="Your file">
          <div className={styles.toolbar}>
            <code>{lab.manifest.file}</code>
            <FileActions lab={lab} source={source} onReplace={replaceSource} onProblem={setProblem} />
          </div>
          <Editor
            ref={editor}
            label={lab.manifest.file}
            types={types}
            starter={lab.starter}
            value={source}
            onChange={setSource}
            onSubmit={() => void start(source)}
          />
          <div className={styles.toolbar}>
            <button type="button" className={buttons.play} onClick={isRunning ? stop : () => void start(source)}>
              {isRunning ? 'Stop' : 'Run the checks'}
            </button>
            <span className={clsx(styles.note, (problem || storage === 'refused') && styles.bad)} role="status">
              {problem ?? NOTES[storage]}
            </span>
          </div>
        </section>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
        <section className={styles.feedback} aria-label="Results and hints" tabIndex={0}>
          {grading && (
            <Results
              lab={lab}
              grading={grading}
              isStale={grading.source !== source}
              onShowLine={showLine}
              onRun={(selection) => void start(source, selection)}
              onWatch={setWatched}
              place={work.place}
              bests={work.bests}
              onSave={update}
            />
          )}
          <Gaps
            gaps={hintTopicsOf(lab.manifest)}
            source={source}
            suspect={finished && firstFailure(finished) ? work.place.gap : null}
            shownHints={work.hints}
            onHint={(gap, count) => update({ hints: { ...work.hints, [gap]: count } })}
            onShowLine={showLine}
          />
        </section>
      </div>
      {watched && <WatchedRun lab={lab} types={types} request={watched} source={source} onShowLine={showLine} />}
      <OwnSimulation lab={lab} source={source} />
    </>
  );
}

function MigrationNote({
  lab,
  work: { namesVersion, original },
}: {
  readonly lab: LabData;
  readonly work: Work;
}): ReactNode {
  if (namesVersion !== lab.namesVersion) {
    return (
      <p className={clsx(styles.note, styles.bad)} role="alert">
        Your file may use the names of an earlier release, and could not be updated. Check your connection and reload
        the page.
      </p>
    );
  }
  if (original === null) return null;
  return (
    <p className={styles.note}>
      Your saved work was updated to the names of this release.{' '}
      <button
        type="button"
        className={buttons.button}
        onClick={() => downloadText(`${lab.manifest.file}.before-1`, original)}
      >
        Download the original
      </button>
    </p>
  );
}
