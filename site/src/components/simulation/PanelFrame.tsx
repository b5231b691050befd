import { type ReactNode, type RefObject, useEffect, useId, useRef } from 'react';
import Controls from './Controls';
import type { DiagramEntry } from './diagram-entries';
import Outcomes from './Outcomes';
import SequenceDiagram, { type Lane } from './SequenceDiagram';
import type { useSteppedRun } from './stepped-run';
import styles from './styles.module.css';
import type { ScenarioKind } from './worker';

interface Props {
  readonly world: ScenarioKind;
  readonly scenario: string;
  readonly stepped: Omit<ReturnType<typeof useSteppedRun>, 'loadRun' | 'act'>;
  readonly run: {
    readonly title: string;
    readonly about: string;
    readonly choices: Readonly<Record<string, readonly string[]>>;
    /** Null if the run did not finish. */
    readonly outcome: string | null;
    readonly text: string;
  };
  readonly lanes: readonly Lane[];
  /** The events up to the current step. */
  readonly diagramEntries: readonly DiagramEntry[];
  readonly pauseMs: number;
  readonly mergeBroadcasts: boolean;
  /** Whether the panel is a free-play page, which uses higher-level headings and has no outcome tally. */
  readonly isPage?: boolean;
  /** The actions available at the current step. */
  readonly actionControls: ReactNode;
  /** The content shown beside the diagram. */
  readonly sidebar: ReactNode;
}

/** The layout shared by all panels: title, diagram, controls and outcome. */
export default function PanelFrame(props: Props): ReactNode {
  const {
    world,
    scenario,
    stepped,
    run,
    lanes,
    diagramEntries,
    pauseMs,
    mergeBroadcasts,
    isPage = false,
    actionControls,
    sidebar,
  } = props;
  const { cursor, last, inputs } = stepped;
  const titleId = useId();
  const Title = isPage ? 'h2' : 'h3';
  const diagram = useRef<HTMLDivElement>(null);
  useAutoplayWhenVisible(diagram, stepped.setPlaying);
  return (
    <section className={styles.panel} aria-labelledby={titleId} data-scenario={scenario}>
      <header className={styles.header}>
        <Title id={titleId}>{run.title}</Title>
        <p>{run.about}</p>
      </header>
      <div className={styles.body}>
        <div className={styles.main} ref={diagram}>
          <SequenceDiagram
            title={run.title}
            lanes={lanes}
            entries={diagramEntries}
            firstNewIndex={stepped.run?.frames[cursor - 1]?.entryCount ?? 0}
            atMs={stepped.frame?.atMs ?? 0}
            isEnd={cursor === last}
            pauseMs={pauseMs}
            mergeBroadcasts={mergeBroadcasts}
            selected={stepped.activeIndex}
            onSelect={stepped.setSelected}
          />
          <Controls
            cursor={cursor}
            last={last}
            atMs={stepped.frame?.atMs ?? 0}
            isPlaying={stepped.isPlaying}
            seed={inputs.seed}
            choices={run.choices}
            chosen={inputs.choices}
            onSeek={stepped.seek}
            onPlay={stepped.togglePlay}
            onSeed={(value) => stepped.restart({ seed: value })}
            onChoose={(name, value) => stepped.restart({ choices: { ...inputs.choices, [name]: value } })}
          />
          {actionControls}
        </div>
        <div className={styles.side}>{sidebar}</div>
      </div>
      <footer className={styles.footer}>
        {run.outcome !== null && cursor === last && (
          <p className={styles.outcome} data-outcome>
            {run.outcome}
          </p>
        )}
        {!isPage && <Outcomes world={world} scenario={scenario} choices={inputs.choices} />}
        <details>
          <summary>Text transcript</summary>
          <pre className={styles.transcript} data-transcript>
            {run.text}
          </pre>
        </details>
      </footer>
    </section>
  );
}

/** Starts playback when the element reaches the middle of the viewport, unless the user prefers reduced motion. */
function useAutoplayWhenVisible(target: RefObject<HTMLElement | null>, setPlaying: (isPlaying: boolean) => void): void {
  useEffect(() => {
    if (target.current === null || matchMedia('(prefers-reduced-motion: reduce)').matches) return;
    const observer = new IntersectionObserver(
      (entries) => {
        if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
        observer.disconnect();
        setPlaying(true);
      },
      { rootMargin: '-35% 0px' },
    );
    observer.observe(target.current);
    return () => observer.disconnect();
  }, [target, setPlaying]);
}

/** @param failure null while the run is loading */
export function RunPlaceholder({ failure }: { readonly failure: string | null }): ReactNode {
  if (failure !== null) return <p className={styles.failure}>The simulation failed: {failure}</p>;
  return <p className={styles.loading}>The simulator is starting …</p>;
}
