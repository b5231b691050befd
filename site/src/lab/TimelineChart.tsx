import type { ReactNode } from 'react';
import { FULL_LEVEL, type Timeline } from '../../../labs/runner/grading/result';
import styles from './lab.module.css';

/** Where the time of a measured run goes. The bars stretch to any width, and the text under each says the same in figures. */
export default function TimelineChart({ timeline }: { readonly timeline: Timeline }): ReactNode {
  return (
    <figure className={styles.timeline} data-timeline>
      <figcaption>{timeline.caption}</figcaption>
      {timeline.lanes.map(({ name, levels, note }) => (
        <div key={name}>
          <svg viewBox={`0 0 ${levels.length} ${FULL_LEVEL}`} preserveAspectRatio="none" aria-hidden="true">
            <path d={Array.from(levels, (level, slot) => `M${slot} ${FULL_LEVEL}v-${level}h1v${level}z`).join('')} />
          </svg>
          <b>{name}</b> {note}
        </div>
      ))}
    </figure>
  );
}
