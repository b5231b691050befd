import { type ReactNode, useId } from 'react';
import styles from './styles.module.css';

interface Props {
  readonly cursor: number;
  readonly last: number;
  readonly atMs: number;
  readonly isPlaying: boolean;
  /** A multiple of the normal playback speed. */
  readonly speed: number;
  readonly seed: number;
  readonly choices: Readonly<Record<string, readonly string[]>>;
  readonly chosen: Readonly<Record<string, string>>;
  readonly onSeek: (frame: number) => void;
  readonly onPlay: () => void;
  readonly onSpeed: (speed: number) => void;
  readonly onSeed: (seed: number) => void;
  readonly onChoose: (name: string, value: string) => void;
}

const SPEEDS = [0.5, 1, 2, 4, 16];

/** Playback controls, and inputs for the seed and the scenario's options. */
export default function Controls(props: Props): ReactNode {
  const { cursor, last, atMs, isPlaying, speed, seed, choices, chosen, onSeek, onPlay, onSpeed, onSeed, onChoose } =
    props;
  const id = useId();
  return (
    <div className={styles.controls}>
      <div className={styles.transport}>
        <button type="button" className={styles.button} onClick={() => onSeek(0)} aria-label="Go to start">
          <Icon path="M5 4v12M16 4l-8 6 8 6z" />
        </button>
        <button type="button" className={styles.button} onClick={() => onSeek(cursor - 1)} aria-label="Step back">
          <Icon path="M14 4l-8 6 8 6z" />
        </button>
        <button type="button" className={styles.play} onClick={onPlay}>
          {isPlaying ? 'Pause' : 'Play'}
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
          min={0}
          max={last}
          value={cursor}
          onChange={(event) => onSeek(Number(event.target.value))}
          aria-label="Step"
          aria-valuetext={`step ${cursor} of ${last}, ${atMs.toFixed(1)} ms`}
        />
        <output className={styles.small}>
          step {cursor} of {last} · {atMs < 10_000 ? `${atMs.toFixed(1)} ms` : `${(atMs / 1000).toFixed(1)} s`}
        </output>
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
        <label htmlFor={`${id}seed`}>
          Seed
          <input
            id={`${id}seed`}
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
        {Object.entries(choices).map(([name, values]) => (
          <label key={name} htmlFor={id + name}>
            {name}
            <select
              id={id + name}
              value={chosen[name] ?? values[0]}
              onChange={(event) => onChoose(name, event.target.value)}
            >
              {values.map((value) => (
                <option key={value}>{value}</option>
              ))}
            </select>
          </label>
        ))}
      </div>
    </div>
  );
}

function Icon({ path }: { readonly path: string }): ReactNode {
  return (
    <svg viewBox="0 0 20 20" width="16" height="16" aria-hidden="true" className={styles.icon}>
      <path d={path} />
    </svg>
  );
}
