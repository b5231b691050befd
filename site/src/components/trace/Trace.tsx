/** A tour: what was recorded, the map of its threads, and its steps, above which a flatter copy of the map stays in view. */
import { useLocation } from '@docusaurus/router';
import { type CSSProperties, type ReactNode, type RefObject, useEffect, useRef, useState } from 'react';
import type { TraceData } from './format';
import Lanes from './Lanes';
import { heightOf } from './layout';
import Prose from './Prose';
import styles from './trace.module.css';

interface Props {
  readonly 'data-trace': string;
  readonly children: ReactNode;
}

/** A step of which less remains below the map has been read. */
const MIN_VISIBLE_PX = 80;

export default function Trace({ 'data-trace': json, children }: Props): ReactNode {
  const { name, title, setting, releases, layout } = JSON.parse(json) as TraceData;
  const map = useRef<HTMLDivElement>(null);
  const current = useCurrentSteps(map);
  return (
    <div className={styles.tour} data-tour={name} style={{ '--lanes-height': heightOf(layout.lanes) } as CSSProperties}>
      <figure className={styles.header} data-trace={name}>
        <figcaption>
          <p className="eyebrow">A recording of the real Apache {releases}</p>
          <p className={styles.title}>
            <Prose text={title} />
          </p>
          <p>
            <Prose text={setting} />
          </p>
          <p className={styles.origin}>
            A debugger stopped the unmodified code at each step and read its variables, and the same script ran on
            Zoowalk. To repeat it: <code>npm run trace {name}</code>
          </p>
        </figcaption>
        <Lanes name={name} layout={layout} current={current} />
      </figure>
      <div ref={map} className={styles.pinned} data-map={name} aria-hidden="true">
        <Lanes name={name} layout={layout} current={current} isPinned />
      </div>
      {children}
    </div>
  );
}

/** Each group has an open step. The current one is that which the URL names if it is in view, or else the first below the map. */
function useCurrentSteps(map: RefObject<HTMLElement | null>): string[] {
  const { hash } = useLocation();
  const [numbers, setNumbers] = useState('');
  useEffect(() => {
    const update = (): void => {
      if (!map.current?.parentElement) return;
      const top = map.current.getBoundingClientRect().bottom + MIN_VISIBLE_PX;
      const open = Array.from(map.current.parentElement.querySelectorAll<HTMLElement>('[data-open]'));
      const unread = open.filter((step) => step.getBoundingClientRect().bottom > top);
      const target = document.getElementById(hash.slice(1));
      const named = unread.find((step) => step.contains(target) && step.getBoundingClientRect().top < innerHeight);
      setNumbers((named ?? unread[0] ?? open.at(-1))?.dataset.open ?? '');
    };
    update();
    addEventListener('scroll', update, { passive: true });
    return () => removeEventListener('scroll', update);
  }, [map, hash]);
  return numbers.split(' ');
}
