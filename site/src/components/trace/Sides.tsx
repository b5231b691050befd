/** A step in Apache ZooKeeper, beside the same step in Zoowalk. */
import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import type { LinkedFrame } from '../../../../traces/trace';
import type { Values } from '../../../../traces/values';
import type { PlayerStep } from '../../../generate/traces';
import LongName from '../LongName';
import Prose from './Prose';
import styles from './sides.module.css';

interface Props {
  readonly step: PlayerStep;
}

export function Comparison({ step: { apache, ours, ourLine, ourUrl, difference } }: Props): ReactNode {
  return (
    <div className={styles.sides}>
      <Side title="Apache">
        {apache && (
          <>
            <p className={styles.method}>
              <Frame frame={apache.stack[0]} />
            </p>
            <p className={styles.where}>
              Java thread <LongName name={apache.javaThread} />
            </p>
            <ValueList values={apache.values} />
          </>
        )}
      </Side>
      <Side title="Zoowalk">
        {ours && (
          <>
            <p className={styles.method}>
              <Link to={ourUrl ?? undefined} target="_blank">
                <LongName name={ours.symbol} />
              </Link>
            </p>
            <p className={styles.where}>
              <LongName name={`${ours.path.replace(/^chapters\//, '')}:${ourLine}`} />
            </p>
            <ValueList values={ours.values} />
          </>
        )}
      </Side>
      {difference === null ? (
        <p className={styles.same}>Both implementations take this step.</p>
      ) : (
        <p className={styles.difference}>
          <b>Difference: </b>
          <Prose text={difference} />
        </p>
      )}
    </div>
  );
}

export function CallStacks({ step: { apache, ours } }: Props): ReactNode {
  return (
    <div className={styles.stacks}>
      <Side title="Apache">{apache && <Stack frames={apache.stack} draw={(frame) => <Frame frame={frame} />} />}</Side>
      <Side title="Zoowalk">{ours && <Stack frames={ours.stack} draw={(name) => <LongName name={name} />} />}</Side>
    </div>
  );
}

function Side({ title, children }: { readonly title: string; readonly children: ReactNode }): ReactNode {
  return (
    <div className={styles.side} data-side={title}>
      <p className={styles.title}>{title}</p>
      {children ?? <p className={styles.none}>No such step</p>}
    </div>
  );
}

function Stack<T>({
  frames,
  draw,
}: {
  readonly frames: readonly T[];
  readonly draw: (frame: T) => ReactNode;
}): ReactNode {
  return (
    <ol className={styles.stack}>
      {frames.map((frame, depth) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a frame is identified by its depth
        <li key={depth}>{draw(frame)}</li>
      ))}
    </ol>
  );
}

/** A generated class has no source to link to. */
function Frame({ frame: { name, line, url } }: { readonly frame: LinkedFrame }): ReactNode {
  const text = <LongName name={`${name}:${line}`} />;
  return url === null ? text : <Link to={url}>{text}</Link>;
}

function ValueList({ values }: { readonly values: Values }): ReactNode {
  return (
    <dl className={styles.values}>
      {Object.entries(values).map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{value === '' ? '""' : value}</dd>
        </div>
      ))}
    </dl>
  );
}
