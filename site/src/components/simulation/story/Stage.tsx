/** A story's picture, caption and controls. They fit on a phone's screen together. */
import type { Link } from '@simulator/player/story/story.js';
import clsx from 'clsx';
import type { KeyboardEvent, ReactNode } from 'react';
import buttons from '../styles.module.css';
import Caption from './Caption';
import Picture from './Picture';
import styles from './stage.module.css';
import type { StoryPlayback } from './use-story';

interface Props {
  readonly story: Pick<StoryPlayback, 'run' | 'steps' | 'index' | 'isPlaying' | 'seek' | 'togglePlay'>;
  readonly onLinkClick?: (link: Link) => void;
}

export default function Stage({ story, onLinkClick }: Props): ReactNode {
  const { run, steps, index, isPlaying, seek, togglePlay } = story;
  const last = steps.length - 1;
  const onKeyDown = (event: KeyboardEvent): void => {
    const target = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: last }[event.key];
    // Alt and the left arrow is the browser's Back.
    if (target === undefined || event.altKey || event.metaKey || event.ctrlKey) return;
    event.preventDefault();
    seek(target);
  };
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the keys are shortcuts for the buttons inside
    <div className={styles.stage} tabIndex={-1} onKeyDown={onKeyDown} data-stage>
      <div className={styles.picture}>
        <Picture steps={steps} index={index} onLinkClick={onLinkClick} />
      </div>
      <Caption steps={steps} index={index} isPlaying={isPlaying} frames={run?.frames} />
      <div className={styles.controls}>
        <button type="button" className={clsx(buttons.button, styles.play)} onClick={togglePlay}>
          {isPlaying ? 'Stop' : index === last ? 'Replay' : 'Play'}
        </button>
        <span className={styles.progress}>
          <span data-story-step>{`${index + 1} of ${steps.length}`}</span>
          <progress value={index + 1} max={steps.length} aria-hidden="true" />
        </span>
        {/* A disabled button would lose the focus, and with it the arrow keys. */}
        <button type="button" className={buttons.button} aria-disabled={index === 0} onClick={() => seek(index - 1)}>
          Back
        </button>
        <button
          type="button"
          className={index === last ? buttons.button : buttons.play}
          aria-disabled={index === last}
          aria-keyshortcuts="ArrowRight"
          onClick={() => seek(index + 1)}
          data-next
        >
          Next
        </button>
      </div>
    </div>
  );
}
