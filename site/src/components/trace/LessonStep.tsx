/** A lesson's listing of our function, with the recorded stop of Apache's server in a second tab. */
import TabItem from '@theme/TabItem';
import Tabs from '@theme/Tabs';
import type { ReactNode } from 'react';
import type { StepData } from './format';
import Step from './Step';
import styles from './trace.module.css';

interface Props {
  readonly 'data-step': string;
  /** The listing, unless Zoowalk has no such step. */
  readonly children?: ReactNode;
}

export default function LessonStep({ 'data-step': json, children }: Props): ReactNode {
  const { name, step, url } = JSON.parse(json) as StepData;
  const stop = <Step name={name} step={{ ...step, ours: null }} url={url} isApacheOnly />;
  if (children === undefined) return stop;
  return (
    <div className={styles.lessonStep} data-lesson-step={name}>
      <Tabs>
        <TabItem value="ours" label="Our code">
          {children}
        </TabItem>
        <TabItem value="apache" label="Apache's code">
          {stop}
        </TabItem>
      </Tabs>
    </div>
  );
}
