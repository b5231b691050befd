import Link from '@docusaurus/Link';
import { Fragment, type ReactNode } from 'react';
import { useDerivedFrontMatter } from '../derived-front-matter';
import styles from './routes.module.css';
import { formatMinutes } from './steps';
import { useProgress } from './use-progress';

/** The `:::learn` block that opens a chapter: its objectives, then its prerequisites and its reading time. */
export default function Objectives({ children }: { readonly children: ReactNode }): ReactNode {
  const { step } = useProgress();
  const { prerequisites, minutes } = step(useDerivedFrontMatter().step as string);
  return (
    <section className={styles.objectives} aria-label="What you will learn">
      <p className="eyebrow">What you will learn</p>
      {children}
      <dl>
        <div>
          <dt>Read first</dt>
          <dd>
            {prerequisites.length === 0 && 'nothing'}
            {prerequisites.map(step).map(({ href, title }, index) => (
              <Fragment key={href}>
                {index > 0 && ', '}
                <Link to={href}>{title}</Link>
              </Fragment>
            ))}
          </dd>
        </div>
        <div>
          <dt>Reading time</dt>
          <dd>about {formatMinutes(minutes)}</dd>
        </div>
      </dl>
    </section>
  );
}
