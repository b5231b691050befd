import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import LongName from '../LongName';
import predict from '../predict.module.css';
import type { QuestionData } from './format';
import Prose from './Prose';
import styles from './question.module.css';

/** The question that the reader answers with a breakpoint. It looks like a prediction question, but takes no guess. */
export default function Question({ 'data-question': json }: { readonly 'data-question': string }): ReactNode {
  const { name, on, breakpoint, ...question } = JSON.parse(json) as QuestionData;
  return (
    <div className={predict.predict} data-trace-question>
      <p className={predict.label}>Ask the debugger</p>
      <p className={styles.question}>
        <Prose text={question.text} />
      </p>
      <ol className={styles.recipe}>
        <li>
          Start the scenario. The command says how to attach jdb or your IDE to <code>{on}</code>.
          <LongName name={`npm run trace ${name} -- --debug`} className={styles.command} />
        </li>
        <li>
          Set a breakpoint, and let the scenario continue.
          <LongName name={`stop at ${breakpoint}`} className={styles.command} />
        </li>
        <li>
          When the thread stops there, print the value.
          <LongName name={`print ${question.print}`} className={styles.command} />
        </li>
      </ol>
      <p className={styles.guide}>
        <Link to="/debugging-apache-zookeeper">Debugging Apache ZooKeeper</Link> explains each step.
      </p>
      <details className={predict.answer}>
        <summary>Show the answer</summary>
        <LongName name={`${question.print} = ${question.printed}`} className={styles.command} />
        <p className={styles.question}>
          <Prose text={question.answer} />
        </p>
      </details>
    </div>
  );
}
