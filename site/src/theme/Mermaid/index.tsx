/** Shows a Mermaid diagram at a legible size. A diagram that is then wider than the column scrolls in its own region. */
import { useColorMode } from '@docusaurus/theme-common';
import Mermaid from '@theme-original/Mermaid';
import { type ComponentProps, type ReactNode, useRef } from 'react';
import styles from './diagram.module.css';
import { useLegibleDiagram } from './use-legible-diagram';
import './palette.css';

export default function MermaidWrapper(props: ComponentProps<typeof Mermaid>): ReactNode {
  // A page that loads in dark mode renders each diagram twice. Without a new key, the second render deletes the first
  // one's SVG, and React does not restore it if the markup is the same.
  const { colorMode } = useColorMode();
  const scroller = useRef<HTMLDivElement>(null);
  const { number, hasMoreLeft, hasMoreRight } = useLegibleDiagram(scroller);
  const scrolls = hasMoreLeft || hasMoreRight;
  // A diagram that fits needs neither a tab stop nor a landmark.
  const region = scrolls ? { role: 'region', 'aria-label': `Diagram ${number}`, tabIndex: 0 } : {};
  // Mermaid renders nothing until a diagram is ready. `data-diagram` lets tests see which diagrams are still to come.
  return (
    <div data-diagram className={styles.diagram}>
      {scrolls && <p className={styles.cue}>Scroll sideways to see the whole diagram.</p>}
      <div className={styles.edges} data-more-left={hasMoreLeft} data-more-right={hasMoreRight}>
        <div ref={scroller} className={styles.scroller} {...region}>
          <Mermaid key={colorMode} {...props} />
        </div>
      </div>
    </div>
  );
}
