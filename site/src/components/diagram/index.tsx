/** Shows a diagram that plugins/remark-diagrams.ts has drawn. One that is wider than the column scrolls in its own region. */
import { type ReactNode, useMemo, useRef } from 'react';
import { useData } from '../../use-data';
import styles from './diagram.module.css';
import { useOverflow } from './use-overflow';
import './palette.css';

interface Props {
  readonly 'data-svg': string;
  /** The diagram's position on the page, from 1. It gives each scrolling region a unique name. */
  readonly 'data-number': string;
}

export default function Diagram({ 'data-svg': svg, 'data-number': number }: Props): ReactNode {
  const scroller = useRef<HTMLDivElement>(null);
  const { hasMoreLeft, hasMoreRight } = useOverflow(scroller);
  // React rebuilds the SVG whenever it gets a new object.
  const markup = useMemo(() => ({ __html: svg }), [svg]);
  const scrolls = hasMoreLeft || hasMoreRight;
  // A diagram that fits needs neither a tab stop nor a landmark.
  const region = scrolls ? { role: 'region', 'aria-label': `Diagram ${number}`, tabIndex: 0 } : {};
  return (
    <div data-diagram className={styles.diagram}>
      {scrolls && <p className={styles.cue}>Scroll sideways to see the whole diagram.</p>}
      <div className={styles.edges} data-more-left={hasMoreLeft} data-more-right={hasMoreRight}>
        {/* biome-ignore lint/security/noDangerouslySetInnerHtml: the build draws the SVG from the book's own text */}
        <div ref={scroller} className={styles.scroller} {...region} dangerouslySetInnerHTML={markup} />
      </div>
    </div>
  );
}

/** Downloads a diagram that is not part of its page (plugins/diagrams/deferred.ts). */
export function DeferredDiagram(props: { readonly 'data-file': string; readonly 'data-number': string }): ReactNode {
  const { 'data-file': file, 'data-number': number } = props;
  const svgs = useData<readonly string[]>(file);
  if (typeof svgs !== 'string') return <Diagram data-svg={svgs[Number(number) - 1] ?? ''} data-number={number} />;
  return (
    <p role="status">
      {svgs === 'pending' ? 'This diagram is still being drawn …' : 'The diagram did not load. Reload the page.'}
    </p>
  );
}
