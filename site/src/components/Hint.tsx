import Link from '@docusaurus/Link';
import { type ReactNode, useCallback, useEffect, useId, useRef, useState } from 'react';
import styles from './hint.module.css';

interface Props {
  readonly href: string;
  readonly text: string;
  readonly className?: string;
  /** The link's accessible name, if its content is only a symbol. */
  readonly label?: string;
  readonly children: ReactNode;
}

const WIDTH_PX = 340;
const EDGE_PX = 12;

/** A link that shows a tooltip on hover or keyboard focus. Escape closes the tooltip. */
export default function Hint({ href, text, className, label, children }: Props): ReactNode {
  const [position, setPosition] = useState<{
    readonly left: number;
    readonly top: number;
    readonly width: number;
  } | null>(null);
  const anchor = useRef<HTMLSpanElement>(null);
  const id = useId();
  const open = useCallback((): void => {
    const box = anchor.current?.getClientRects()[0];
    if (box === undefined) return;
    const width = Math.min(WIDTH_PX, document.documentElement.clientWidth - 2 * EDGE_PX);
    const left = Math.min(Math.max(box.left, EDGE_PX), document.documentElement.clientWidth - width - EDGE_PX);
    setPosition({ left, top: box.bottom + 6, width });
  }, []);
  const close = (): void => setPosition(null);
  useEffect(() => {
    if (position === null) return;
    const onKey = (event: KeyboardEvent): void => {
      if (event.key === 'Escape') setPosition(null);
    };
    window.addEventListener('keydown', onKey);
    window.addEventListener('scroll', open, { passive: true });
    return () => {
      window.removeEventListener('keydown', onKey);
      window.removeEventListener('scroll', open);
    };
  }, [position, open]);
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the nested link is the interactive element
    <span ref={anchor} onMouseEnter={open} onMouseLeave={close} onFocus={open} onBlur={close}>
      <Link to={href} className={className} aria-label={label} aria-describedby={position === null ? undefined : id}>
        {children}
      </Link>
      {position !== null && (
        <span role="tooltip" id={id} className={styles.hint} style={position}>
          {text}
        </span>
      )}
    </span>
  );
}
