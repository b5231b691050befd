/** A step's method in Apache ZooKeeper, beside ours. On a narrow screen, they are tabs. */
import Link from '@docusaurus/Link';
import { useWindowSize } from '@docusaurus/theme-common';
import { type ReactNode, useState } from 'react';
import { JAVA_ROOM, OUR_ROOM, type Room } from '../../../../traces/listing/excerpt';
import type { Listing } from '../../../../traces/listing/listing';
import type { ApacheStep, LinkedFrame } from '../../../../traces/trace';
import type { PlayerStep, PlayerTrace } from '../../../generate/traces';
import { useData } from '../../use-data';
import { Credit, useJavaFile, WithoutJava } from '../apache/java-file';
import { useAnswersHidden } from '../HideAnswers';
import LongName from '../LongName';
import Tabs from '../simulation/Tabs';
import Excerpt from './Excerpt';
import styles from './sides.module.css';

const PHONE_ROOM: Room = { columns: 44, rows: 24 };
/** The width of a lesson's text. */
const LESSON_ROOM: Room = { ...JAVA_ROOM, columns: 92 };

interface Props {
  readonly trace: string;
  readonly number: string;
  /** Leaves ours out, because the page lists it already. */
  readonly isApacheOnly: boolean;
}

export default function Sides({ trace, number, isApacheOnly }: Props): ReactNode {
  const data = useData<PlayerTrace>(`traces/${trace}`);
  const isNarrow = useWindowSize() === 'mobile';
  const [tab, setTab] = useState<string>();
  if (typeof data === 'string')
    return (
      <p className={styles.none} role="status">
        {data === 'pending'
          ? 'The code appears here when the site has been built.'
          : 'The code did not load. Check your connection, and reload the page.'}
      </p>
    );
  const step = data.steps.find((each) => each.number === number) as PlayerStep;
  const { apache, apacheListing, ourListing } = step;
  const wideRoom = isApacheOnly ? LESSON_ROOM : JAVA_ROOM;
  const left =
    apache && apacheListing ? (
      <Apache {...apache} listing={apacheListing} room={isNarrow ? PHONE_ROOM : wideRoom} />
    ) : (
      <p className={styles.none}>Apache has no such step.</p>
    );
  if (isApacheOnly)
    return (
      <>
        <div className={styles.alone}>{left}</div>
        <Footer {...step} ours={null} />
      </>
    );
  const right = ourListing ? (
    <Ours
      {...step}
      listing={ourListing}
      text={data.files[ourListing.path] ?? ''}
      room={isNarrow ? PHONE_ROOM : OUR_ROOM}
    />
  ) : (
    <p className={styles.none}>Zoowalk has no such step.</p>
  );
  const tabs = [
    { id: 'apache', label: 'Apache', content: left },
    { id: 'ours', label: 'Zoowalk', content: right },
  ];
  return (
    <>
      <div className={isNarrow ? styles.tabs : styles.sides}>
        {isNarrow ? (
          <Tabs label="Implementation" tabs={tabs} selected={tab ?? (apache ? 'apache' : 'ours')} onSelect={setTab} />
        ) : (
          tabs.map(({ id, content }) => <div key={id}>{content}</div>)
        )}
      </div>
      <Footer {...step} />
    </>
  );
}

interface SideProps {
  readonly listing: Listing;
  readonly room: Room;
}

function Apache({ stack: [{ name, url }], listing, room }: ApacheStep & SideProps): ReactNode {
  const file = useJavaFile(listing.path);
  return (
    <div data-side="Apache">
      <Title side="Apache" name={name} url={url} />
      {typeof file === 'string' ? (
        <WithoutJava status={file} url={url}>
          <Excerpt text={null} listing={listing} room={room} />
        </WithoutJava>
      ) : (
        <Excerpt text={file.text} listing={listing} room={room} />
      )}
    </div>
  );
}

function Ours({
  ours,
  ourUrl,
  gaps,
  text,
  listing,
  room,
}: PlayerStep & SideProps & { readonly text: string }): ReactNode {
  const [areAnswersHidden] = useAnswersHidden();
  const [isRevealed, setRevealed] = useState(false);
  return (
    <div data-side="Zoowalk">
      <Title side="Zoowalk" name={ours?.symbol ?? ''} url={ourUrl} />
      {areAnswersHidden && gaps.length > 0 && !isRevealed ? (
        <p className={styles.none}>
          You write this in lab {gaps.join(' and ')}.{' '}
          <button type="button" onClick={() => setRevealed(true)}>
            Show the answer
          </button>
        </p>
      ) : (
        <Excerpt text={text} listing={listing} room={room} />
      )}
    </div>
  );
}

function Title({ side, name, url }: { readonly side: string } & Pick<LinkedFrame, 'name' | 'url'>): ReactNode {
  return (
    <p className={styles.title}>
      <b>{side}</b> <LongName name={name} />{' '}
      {url !== null && (
        <Link to={url} target="_blank">
          Whole file
        </Link>
      )}
    </p>
  );
}

function Footer({ apache, ours }: PlayerStep): ReactNode {
  return (
    <div className={styles.footer}>
      <details>
        <summary>Call stacks</summary>
        <div className={styles.stacks}>
          <pre>
            {apache && `Java thread ${apache.javaThread}\n`}
            {apache?.stack.map(({ name, line, url }, depth) => (
              // biome-ignore lint/suspicious/noArrayIndexKey: a frame is identified by its depth
              <div key={depth}>{url === null ? `${name}:${line}` : <Link to={url}>{`${name}:${line}`}</Link>}</div>
            ))}
          </pre>
          {ours && <pre>{['Zoowalk', ...ours.stack].join('\n')}</pre>}
        </div>
      </details>
      <p>
        <span className={styles.stopKey}>▶ stopped here</span> <span className={styles.markKey}>key line</span>{' '}
        <span className={styles.value}>value at the stop</span> {apache && <Credit />}
      </p>
    </div>
  );
}
