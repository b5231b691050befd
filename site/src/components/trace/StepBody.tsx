/** What a step shows, in a tour or in a lesson: its caption, and either its code or the text that stands in for it. */
import Link from '@docusaurus/Link';
import { Fragment, lazy, type ReactNode, Suspense, useEffect, useRef, useState } from 'react';
import LongName from '../LongName';
import { labelOf, type SideText, type StepText } from './format';
import Prose from './Prose';
import styles from './trace.module.css';

const Sides = lazy(() => import('./Sides'));

interface Props {
  readonly trace: string;
  readonly step: StepText;
  readonly isOpen: boolean;
  /** Whether the reader has asked for this step. Otherwise its code loads when the reader scrolls to it. */
  readonly isNamed?: boolean;
  readonly isApacheOnly?: boolean;
  readonly captionId?: string;
  /** The controls beside the caption. */
  readonly children: ReactNode;
}

export default function StepBody(props: Props): ReactNode {
  const { trace, step, isOpen, isNamed = false, isApacheOnly = false, captionId, children } = props;
  return (
    <>
      <div className={styles.head}>
        <span className={styles.number}>{labelOf(step)}</span>
        <Caption step={step} id={captionId} />
        {children}
      </div>
      {isOpen && (
        <WhenInView isNamed={isNamed}>
          <Sides trace={trace} number={step.numbers[0]} isApacheOnly={isApacheOnly} />
        </WhenInView>
      )}
      <Details step={step} />
    </>
  );
}

function Caption({ step, id }: { readonly step: StepText; readonly id?: string }): ReactNode {
  const { caption, on, thread, via, apache, ours } = step;
  return (
    <div>
      <p id={id} className={styles.caption}>
        <Prose text={caption} />
      </p>
      <p className={styles.place}>
        <span>
          <b>{on}</b>, {thread === null ? 'only in Zoowalk' : `${thread} thread`}
          {via && (
            <span className={styles.handoff}>
              , {via.kind === 'queue' ? 'through the queue' : 'on receiving'} <b>{via.name}</b> from{' '}
              {via.fromProcess ?? `the ${via.fromThread} thread`}
            </span>
          )}
        </span>{' '}
        <span className={styles.methods}>
          {apache && <Method {...apache} />}{' '}
          {ours && (
            <span>
              Zoowalk: <Method {...ours} />
            </span>
          )}
        </span>
      </p>
    </div>
  );
}

/** A generated class has no source to link to. */
function Method({ name, url }: SideText): ReactNode {
  const text = <LongName name={name} className="inText" />;
  return url === null ? text : <Link to={url}>{text}</Link>;
}

/** On paper and without JavaScript, this stands in for the code. */
function Details({ step: { apache, ours, difference } }: { readonly step: StepText }): ReactNode {
  return (
    <>
      <p className={styles.withoutCode}>
        {Object.entries({ Apache: apache, Zoowalk: ours }).map(([title, side]) => {
          const values = Object.entries(side?.values ?? {}).map(([label, value]) => `${label} = \`${value || '""'}\``);
          const text = [values.length > 0 ? `${values.join(', ')}.` : '', ...(side?.notes ?? [])].join(' ').trim();
          return (
            <Fragment key={title}>
              {text !== '' && <b>{title}: </b>}
              <Prose text={text} />{' '}
            </Fragment>
          );
        })}
      </p>
      {difference !== null && (
        <p className={styles.difference}>
          <b>Difference: </b>
          <Prose text={difference} />
        </p>
      )}
    </>
  );
}

function WhenInView({ isNamed, children }: { readonly isNamed: boolean; readonly children: ReactNode }): ReactNode {
  const container = useRef<HTMLDivElement>(null);
  const [isInView, setInView] = useState(false);
  const [isWanted, setWanted] = useState(isNamed);
  if ((isInView || isNamed) && !isWanted) setWanted(true);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setInView(entries.at(-1)?.isIntersecting ?? false));
    observer.observe(container.current?.parentElement as Element);
    return () => observer.disconnect();
  }, []);
  const placeholder = <p className={styles.placeholder}>The code is loading …</p>;
  return (
    <div ref={container} className={styles.code}>
      <Suspense fallback={placeholder}>{isWanted ? children : placeholder}</Suspense>
    </div>
  );
}
