/** The caption of a story's step. Like the picture, the server can render it. */
import type { StoryStep } from '@simulator/player/story/story.js';
import clsx from 'clsx';
import type { ReactNode } from 'react';
import styles from './caption.module.css';

interface Props {
  readonly steps: readonly StoryStep[];
  readonly index: number;
  /** The run's frames. With them, it says when much time has passed since the previous step. */
  readonly frames?: readonly { readonly atMs: number }[];
  /** Silences screen readers, which cannot keep up with playback. */
  readonly isPlaying?: boolean;
}

/** A shorter time is part of the previous step's exchange. */
const LONG_PAUSE_MS = 1000;
const TITLES: Readonly<Record<string, string>> = { question: 'The question', ending: 'The answer' };

/** Keeps a number and its unit on one line. */
const keepUnits = (text: string): string => text.replace(/(\d) (m?s)\b/g, '$1\u00a0$2');

/** All captions lie on top of each other, so the height is that of the longest, and the buttons below never move. */
export default function Caption({ steps, index, frames = [], isPlaying = false }: Props): ReactNode {
  const timeOf = (position: number): number => frames[steps[position]?.frame ?? -1]?.atMs ?? Number.NaN;
  const textOf = ({ kind, what, why }: StoryStep, position: number): ReactNode => {
    const pauseMs = timeOf(position) - timeOf(position - 1);
    const tags = [TITLES[kind], pauseMs >= LONG_PAUSE_MS && `${(pauseMs / 1000).toFixed(1)} s later`].filter(Boolean);
    return (
      <>
        <p key={tags.join()} className={styles.what}>
          {tags.length > 0 && <span className={styles.tag}>{tags.join(' · ')}</span>} <strong>
            {keepUnits(what)}
          </strong>{' '}
        </p>
        <p className={styles.why}>{keepUnits(why)}</p>
      </>
    );
  };
  const step = steps[index];
  return (
    <div
      className={clsx(
        styles.caption,
        step?.kind === 'question' && styles.question,
        step?.kind === 'ending' && styles.ending,
      )}
    >
      <div aria-live={isPlaying ? 'off' : 'polite'} aria-atomic data-caption={step?.kind}>
        {step && textOf(step, index)}
      </div>
      {steps.map((each, position) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a step has no identity but its position
        <div key={position} className={styles.spacer}>
          {textOf(each, position)}
        </div>
      ))}
    </div>
  );
}
