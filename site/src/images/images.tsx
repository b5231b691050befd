/** The markup of the images that `npm run site -- images` draws. Each shows steps of a real story. */
import '@fontsource-variable/source-serif-4/wght.css';
import '@fontsource-variable/source-sans-3/wght.css';
import '../css/palette.css';
import type { StoryStep } from '@simulator/player/story/story.js';
import type { ReactNode } from 'react';
import { renderToStaticMarkup } from 'react-dom/server';
import { STORY_SEED } from '../../stories';
import { answerRequest } from '../components/simulation/requests';
import Caption from '../components/simulation/story/Caption';
import Picture from '../components/simulation/story/Picture';
import styles from './images.module.css';

const SCENARIO = 'two-leaders';

/** @returns the HTML of each image, by its name in static/img */
export async function renderImages(): Promise<Record<string, string>> {
  const options = { seed: STORY_SEED };
  const response = await answerRequest({ id: 0, kind: 'run', world: 'ensemble', scenario: SCENARIO, options });
  if (response.kind !== 'run') throw new Error(`${SCENARIO} did not run: ${JSON.stringify(response)}`);
  const { steps } = response.run.story;
  const indexOf = (kind: string): number => {
    const index = steps.findIndex((step) => step.kind === kind);
    if (index === -1) throw new Error(`${SCENARIO} has no step "${kind}": pick another in site/src/images/images.tsx`);
    return index;
  };
  return {
    'preview.png': renderToStaticMarkup(<Preview steps={steps} index={indexOf('commit')} />),
    'two-leaders.png': renderToStaticMarkup(
      <div className={styles.strip}>
        {['established', 'commit'].map(indexOf).map((index) => (
          <figure key={index}>
            <Picture steps={steps} index={index} />
            <Caption steps={steps.slice(index, index + 1)} index={0} />
          </figure>
        ))}
      </div>,
    ),
  };
}

function Preview(props: { readonly steps: readonly StoryStep[]; readonly index: number }): ReactNode {
  return (
    <div className={styles.preview}>
      <div>
        <b>Zoowalk</b>
        <h1>See how ZooKeeper works</h1>
        <p>A book whose code runs in your browser. Cut the network, kill the leader, and watch what happens.</p>
      </div>
      <figure>
        <Picture {...props} />
      </figure>
    </div>
  );
}
