/** All steps of a story, each with its picture and caption. They are rendered only while the page is being printed. */
import type { StoryStep } from '@simulator/player/story/story.js';
import { type ReactNode, useEffect, useState } from 'react';
import { flushSync } from 'react-dom';
import Caption from './Caption';
import Picture from './Picture';
import styles from './printed-story.module.css';

export interface PrintedStoryProps {
  readonly title: string;
  readonly steps: readonly StoryStep[];
}

export default function PrintedStory({ title, steps }: PrintedStoryProps): ReactNode {
  const isPrinting = useIsPrinting();
  return (
    <div className={styles.story} data-printed-story>
      {isPrinting && (
        <ol>
          {steps.map((step, index) => (
            // biome-ignore lint/suspicious/noArrayIndexKey: a step has no identity but its position
            <li key={index}>
              {index === 0 && <h4>{title}</h4>}
              <Picture steps={steps} index={index} isStill />
              <Caption steps={[{ ...step, what: `${index + 1}. ${step.what}` }]} index={0} />
            </li>
          ))}
        </ol>
      )}
    </div>
  );
}

function useIsPrinting(): boolean {
  const [isPrinting, setPrinting] = useState(false);
  useEffect(() => {
    const controller = new AbortController();
    // The browser lays out the pages as soon as the listener returns.
    addEventListener('beforeprint', () => flushSync(() => setPrinting(true)), { signal: controller.signal });
    addEventListener('afterprint', () => setPrinting(false), { signal: controller.signal });
    return () => controller.abort();
  }, []);
  return isPrinting;
}
