import clsx from 'clsx';
import { type ReactNode, useRef, useState } from 'react';
import { suspectedGap } from '../../../labs/runner/grading/result';
import type { LabData } from '../../plugins/lab-editor';
import buttons from '../components/simulation/styles.module.css';
import Editor, { type EditorHandle } from './Editor';
import FileActions from './FileActions';
import Gaps from './Gaps';
import styles from './lab.module.css';
import OwnSimulation from './OwnSimulation';
import Results from './Results';
import { useSavedWork } from './saved-work';
import { useGrading } from './use-grading';

/** The editor, the results of the checks, the hints, and a simulation that runs the reader's file. */
export default function Workbench({ lab }: { readonly lab: LabData }): ReactNode {
  const { work, isSaved, update } = useSavedWork(lab.folder);
  const { grading, start, stop } = useGrading(lab);
  const [problem, setProblem] = useState<string | null>(null);
  const editor = useRef<EditorHandle>(null);
  const source = work.source ?? lab.starter;
  const setSource = (text: string): void => update({ source: text === lab.starter ? null : text });
  const showLine = (line: number): void => editor.current?.showLine(line);
  const isRunning = grading?.state === 'running';
  return (
    <>
      <div className={styles.workbench}>
        <section className={styles.file} aria-label="Your file">
          <div className={styles.toolbar}>
            <code>{lab.manifest.file}</code>
            <FileActions lab={lab} source={source} onReplace={setSource} onProblem={setProblem} />
          </div>
          <Editor
            ref={editor}
            label={lab.manifest.file}
            value={source}
            onChange={setSource}
            onSubmit={() => void start(source)}
          />
          <div className={styles.toolbar}>
            <button type="button" className={buttons.play} onClick={isRunning ? stop : () => void start(source)}>
              {isRunning ? 'Stop' : 'Run the checks'}
            </button>
            <span className={clsx(styles.note, (problem || !isSaved) && styles.bad)} role="status">
              {problem ??
                (isSaved
                  ? 'Ctrl+Enter runs the checks. Your work is saved in this browser.'
                  : 'This browser cannot save your work. Download the file before you leave.')}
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
            />
          )}
          <Gaps
            gaps={lab.manifest.gaps}
            source={source}
            suspect={grading?.state === 'finished' ? (suspectedGap(grading)?.gap ?? null) : null}
            shownHints={work.hints}
            onHint={(gap, count) => update({ hints: { ...work.hints, [gap]: count } })}
            onShowLine={showLine}
          />
        </section>
      </div>
      <OwnSimulation lab={lab} source={source} />
    </>
  );
}
