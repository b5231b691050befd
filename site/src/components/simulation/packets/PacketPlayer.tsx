/** Plays a run packet by packet, with the servers' state, the code of each step and a transcript. */
import clsx from 'clsx';
import type { ReactNode } from 'react';
import Controls from '../Controls';
import Faults from '../Faults';
import SequenceDiagram from '../SequenceDiagram';
import StepCode from '../StepCode';
import styles from '../styles.module.css';
import { diagramOf } from './diagram-of-run';
import PacketDetails from './PacketDetails';
import StateViews from './StateViews';
import { type PacketPosition, usePackets } from './use-packets';

interface Props extends PacketPosition {
  readonly scenario: string;
  readonly freePlay: boolean;
  readonly view: string | undefined;
  readonly onView: (id: string) => void;
  /** Whether the state, and not the sequence diagram, goes above the controls when there is no room for both. */
  readonly isStateFirst: boolean;
}

export default function PacketPlayer(props: Props): ReactNode {
  const { scenario, freePlay, run, inputs, cursor, view, onView, isStateFirst } = props;
  const { caption, activeIndex, onSelect, onAct, onDrop, ...controls } = usePackets(props);
  const diagram = diagramOf(run, cursor);
  const state = (
    <StateViews
      run={run}
      cursor={cursor}
      diagram={diagram}
      activeIndex={activeIndex}
      view={view}
      onView={onView}
      onAct={onAct}
    />
  );
  const messages = (
    <div className={styles.messages}>
      <SequenceDiagram
        {...diagram}
        title={run.title}
        firstNewIndex={run.frames[cursor - 1]?.entryCount ?? 0}
        selected={activeIndex}
        onSelect={onSelect}
      />
    </div>
  );
  return (
    <>
      <p className={styles.about}>{run.about}</p>
      <div className={clsx(styles.body, isStateFirst && styles.tabsLast)}>
        {isStateFirst ? state : messages}
        <p
          className={clsx(styles.caption, caption.isKeyStep && styles.keyStep)}
          aria-live={controls.isPlaying ? 'off' : 'polite'}
          data-caption
        >
          {caption.text}
        </p>
        <div className={styles.console}>
          <Controls {...controls} cursor={cursor} last={run.frames.length - 1} atMs={diagram.atMs} />
          <details className={styles.section} open={freePlay}>
            <summary>Inject a fault at this step</summary>
            <Faults run={run} freePlay={freePlay} onAct={onAct} frame={cursor} canCutLinks={false} />
          </details>
          <StepCode
            world={run.world}
            scenario={scenario}
            choices={inputs.choices}
            entries={run.entries}
            index={caption.entryIndex}
          />
          {run.world === 'server' && (
            <PacketDetails
              entry={run.entries[activeIndex]}
              atMs={diagram.atMs}
              onDrop={() => void onDrop(activeIndex)}
            />
          )}
        </div>
        {isStateFirst ? messages : state}
      </div>
      {run.outcome !== null && diagram.isEnd && (
        <p className={clsx(styles.section, styles.outcome)} data-outcome>
          {run.outcome}
        </p>
      )}
      <details className={styles.section}>
        <summary>Text transcript</summary>
        {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be keyboard-focusable */}
        <pre className={styles.transcript} tabIndex={0} data-transcript>
          {run.text}
        </pre>
      </details>
    </>
  );
}
