import Link from '@docusaurus/Link';
import clsx from 'clsx';
import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from 'react';
import { placeAfter } from '../../../labs/runner/grading/place';
import { firstFailure } from '../../../labs/runner/grading/result';
import { hintTopicsOf } from '../../../labs/runner/manifest';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import Editor, { type EditorHandle } from './Editor';
import FileActions, { downloadText } from './FileActions';
import Gaps from './Gaps';
import LastGrade, { gradeOf } from './LastGrade';
import styles from './lab.module.css';
import { useLabProgress } from './lab-progress';
import OwnSimulation from './OwnSimulation';
import Results from './Results';
import { type SavedWork, useSavedWork } from './saved-work';
import { useTypeClient } from './types/type-client';
import { type Grading, isInProgress, useGrading } from './use-grading';
import WatchedRun, { type WatchRequest } from './WatchedRun';

const KEYS = 'Ctrl+Enter runs the checks, Ctrl+I shows a type, and F8 goes to an error.';
const NOTES: Readonly<Record<SavedWork['storage'], string>> = {
  persistent: `${KEYS} Your work is saved in this browser.`,
  evictable: `${KEYS} Your work is saved in this browser, which may erase it, as Safari does after seven days without a visit. Download the file to keep it.`,
  contested: 'Another tab has changed this file too, so this text is not saved.',
  refused: 'This browser cannot save your work. Download the file before you leave.',
};

/** The editor, the results of the checks, the hints, and a simulation that runs the reader's file. */
export default function Workbench({ lab }: { readonly lab: LabData }): ReactNode {
  const { file, text: source, original, storage, rival } = useSavedWork(lab);
  const [{ place, grade, bests, hints }, update] = useLabProgress(lab.folder);
  const types = useTypeClient(lab);
  const { grading, start, stop } = useGrading(lab, types);
  const [problem, setProblem] = useState<string | null>(null);
  const [watched, setWatched] = useState<WatchRequest | null>(null);
  // The replay of an earlier version of the file would contradict the new results.
  if (watched !== null && watched.source !== grading?.source) setWatched(null);
  const editor = useRef<EditorHandle>(null);
  const replaceSource = (text: string): void => {
    file.edit(text);
    editor.current?.focus();
  };
  const choice = (label: string, text: string): ReactNode => {
    const choose = (): void => {
      file.choose(text);
      editor.current?.focus();
    };
    return (
      <button type="button" className={buttons.button} onClick={choose}>
        {label}
      </button>
    );
  };
  const showLine = (line: number): void => editor.current?.showLine(line);
  const isRunning = grading !== null && isInProgress(grading);
  const finished = grading?.state === 'finished' && !isRunning ? grading : null;
  const record = useEffectEvent((run: Grading): void =>
    update({ place: placeAfter(run, place), grade: gradeOf(run, lab.manifest) ?? grade }),
  );
  useEffect(() => {
    if (finished) record(finished);
  }, [finished]);
  const step = source === lab.starter ? 1 : place.step;
  // A problem with an opened file must not hide that this one is not saved.
  const note = problem !== null && file.isSaved ? problem : `${problem ?? ''} ${NOTES[storage]}`;
  return (
    <>
      {lab.manifest.steps && (
        <p key={step}>
          {step === 1 ? 'Begin' : 'Continue'} with <Link to={lab.stepHrefs[step - 1]}>the page of step {step}</Link>.
        </p>
      )}
      {original !== null && <OriginalNote fileName={lab.manifest.file} original={original} />}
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
            file={file}
            onSubmit={() => void start(source)}
          />
          <div className={styles.toolbar}>
            <button type="button" className={buttons.play} onClick={isRunning ? stop : () => void start(source)}>
              {isRunning ? 'Stop' : 'Run the checks'}
            </button>
            <span className={clsx(styles.note, (problem || !file.isSaved) && styles.bad)} role="status">
              {note}
            </span>
            {rival !== null && choice('Keep this text', source)}
            {rival !== null && choice("Use the other tab's", rival)}
          </div>
        </section>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
        <section className={styles.feedback} aria-label="Results and hints" tabIndex={0}>
          {!grading && grade && <LastGrade grade={grade} source={source} />}
          {grading && (
            <Results
              lab={lab}
              grading={grading}
              isStale={grading.source !== source}
              onShowLine={showLine}
              onRun={(selection) => void start(source, selection)}
              onWatch={setWatched}
              place={place}
              bests={bests}
              onSave={update}
            />
          )}
          <Gaps
            gaps={hintTopicsOf(lab.manifest)}
            source={source}
            suspect={finished && firstFailure(finished) ? place.gap : null}
            shownHints={hints}
            onHint={(gap, count) => update({ hints: { ...hints, [gap]: count } })}
            onShowLine={showLine}
          />
        </section>
      </div>
      {watched && <WatchedRun lab={lab} types={types} request={watched} source={source} onShowLine={showLine} />}
      <OwnSimulation lab={lab} source={source} />
    </>
  );
}

function OriginalNote({ fileName, original }: { readonly fileName: string; readonly original: string }): ReactNode {
  return (
    <p className={styles.note}>
      An earlier release updated the names in your saved work.{' '}
      <button type="button" className={buttons.button} onClick={() => downloadText(`${fileName}.before-1`, original)}>
        Download the original
      </button>
    </p>
  );
}
