/** The packets of one step of a story, and the code that handled the selected one. */
import { captionEntry } from '@simulator/player/captions/captions.js';
import { type ReactNode, useState } from 'react';
import SequenceDiagram from '../SequenceDiagram';
import StepCode from '../StepCode';
import styles from '../styles.module.css';
import type { Inputs, Run } from '../use-run';
import { diagramOf } from './diagram-of-run';

interface Props {
  readonly scenario: string;
  readonly choices: Inputs['choices'];
  readonly run: Run;
  /** The story's step. */
  readonly index: number;
}

export default function StepPackets({ scenario, choices, run, index }: Props): ReactNode {
  const [previous, step] = [run.story.steps[index - 1], run.story.steps[index]];
  const [selection, setSelection] = useState({ step, entryIndex: step?.entryIndex ?? -1 });
  if (step === undefined) return null;
  const diagram = diagramOf(run, step.frame);
  const end = diagram.entries.length;
  const sincePrevious = run.frames[previous?.frame ?? -1]?.entryCount ?? 0;
  // A step may be about the arrival of a packet that was sent during an earlier one.
  const start = step.entryIndex === -1 ? sincePrevious : Math.min(sincePrevious, step.entryIndex);
  if (start >= end) return <p className={styles.hint}>No packet is sent in this step.</p>;

  const initial = step.entryIndex === -1 ? start : Math.min(step.entryIndex, end - 1);
  const selected = selection.step === step && selection.entryIndex !== -1 ? selection.entryIndex : initial;
  const select = (entryIndex: number): void =>
    setSelection({ step, entryIndex: Math.max(start, Math.min(entryIndex, end - 1)) });
  const entry = run.entries[selected];
  return (
    <div className={styles.stepPackets} data-step-packets>
      <SequenceDiagram
        {...diagram}
        title={run.title}
        entries={diagram.entries.slice(start)}
        firstNewIndex={end}
        selected={selected - start}
        onSelect={(position) => select(start + position)}
        scrollsTo="selection"
      />
      <div className={styles.packetBar}>
        <button
          type="button"
          className={styles.button}
          aria-label="Previous packet"
          onClick={() => select(selected - 1)}
        >
          ↑
        </button>
        <button type="button" className={styles.button} aria-label="Next packet" onClick={() => select(selected + 1)}>
          ↓
        </button>
        <p aria-live="polite">{entry && captionEntry(entry)}</p>
      </div>
      <StepCode
        world={run.world}
        scenario={scenario}
        choices={choices}
        entries={run.entries}
        index={selected}
        startsOpen
      />
    </div>
  );
}
