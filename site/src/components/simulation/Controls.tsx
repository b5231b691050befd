import { displayName } from '@simulator/player/captions/phrases.js';
import { type ReactNode, useId } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly cursor: number;
  readonly first?: number;
  readonly last: number;
  /** Null for a run without a clock. */
  readonly atMs: number | null;
  readonly isPlaying: boolean;
  /** A multiple of the normal playback speed. */
  readonly speed: number;
  readonly onSeek: (frame: number) => void;
  readonly onPlay: () => void;
  readonly onSpeed: (speed: number) => void;
  /** More inputs. */
  readonly children?: ReactNode;
}

const SPEEDS = [0.5, 1, 2, 4, 16];

/** Playback controls. */
export default function Controls(props: Props): ReactNode {
  const { cursor, first = 0, last, atMs, isPlaying, speed, onSeek, onPlay, onSpeed, children } = props;
  const id = useId();
  return (
    <div className={styles.controls}>
      <div className={styles.transport}>
        <button type="button" className={styles.button} onClick={() => onSeek(first)} aria-label="Go to start">
          <Icon path="M5 4v12M16 4l-8 6 8 6z" />
        </button>
        <button type="button" className={styles.button} onClick={() => onSeek(cursor - 1)} aria-label="Step back">
          <Icon path="M14 4l-8 6 8 6z" />
        </button>
        <button type="button" className={styles.play} onClick={onPlay}>
          {isPlaying ? 'Stop' : 'Play'}
        </button>
        <button type="button" className={styles.button} onClick={() => onSeek(cursor + 1)} aria-label="Step forward">
          <Icon path="M6 4l8 6-8 6z" />
        </button>
        <button type="button" className={styles.button} onClick={() => onSeek(last)} aria-label="Go to end">
          <Icon path="M15 4v12M4 4l8 6-8 6z" />
        </button>
      </div>
      <div className={styles.scrub}>
        <input
          type="range"
          min={first}
          max={last}
          value={cursor}
          onChange={(event) => onSeek(Number(event.target.value))}
          aria-label="Step"
          aria-valuetext={`step ${cursor} of ${last}${atMs === null ? '' : `, ${atMs.toFixed(1)} ms`}`}
        />
        <output
          className={styles.small}
        >{`step ${cursor} of ${last}${atMs === null ? '' : ` · ${formatTime(atMs)}`}`}</output>
      </div>
      <div className={styles.inputs}>
        <label htmlFor={`${id}speed`}>
          Speed
          <select id={`${id}speed`} value={speed} onChange={(event) => onSpeed(Number(event.target.value))}>
            {SPEEDS.map((value) => (
              <option key={value} value={value}>
                {value}×
              </option>
            ))}
          </select>
        </label>
        {children}
      </div>
    </div>
  );
}

export function SeedInput({
  seed,
  onSeed,
}: {
  readonly seed: number;
  readonly onSeed: (seed: number) => void;
}): ReactNode {
  const id = useId();
  return (
    <label htmlFor={id}>
      Seed for random events
      <input
        id={id}
        type="number"
        min={0}
        step={1}
        value={seed}
        onChange={(event) => {
          const value = event.target.valueAsNumber;
          if (Number.isSafeInteger(value) && value >= 0) onSeed(value);
        }}
      />
    </label>
  );
}

interface ChoiceProps {
  readonly name: string;
  readonly values: readonly string[];
  /** Default: the first value. */
  readonly chosen: string | undefined;
  readonly onChoose: (value: string) => void;
}

export function Choice({ name, values, chosen, onChoose }: ChoiceProps): ReactNode {
  const id = useId();
  return (
    <label htmlFor={id}>
      {name}
      <select id={id} value={chosen ?? values[0]} onChange={(event) => onChoose(event.target.value)}>
        {values.map((value) => (
          <option key={value} value={value}>
            {displayName(value)}
          </option>
        ))}
      </select>
    </label>
  );
}

function Icon({ path }: { readonly path: string }): ReactNode {
  return (
    <svg viewBox="0 0 20 20" width="16" height="16" aria-hidden="true" className={styles.icon}>
      <path d={path} />
    </svg>
  );
}

const formatTime = (ms: number): string => (ms < 10_000 ? `${ms.toFixed(1)} ms` : `${(ms / 1000).toFixed(1)} s`);
