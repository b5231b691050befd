/** Tracks which sides of an element's content are scrolled out of view. */
import { type RefObject, useEffect, useState } from 'react';

export interface Overflow {
  readonly hasMoreLeft: boolean;
  readonly hasMoreRight: boolean;
}

export function useOverflow(scroller: RefObject<HTMLElement | null>): Overflow {
  const [hasMoreLeft, setMoreLeft] = useState(false);
  const [hasMoreRight, setMoreRight] = useState(false);
  useEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const measure = (): void => {
      // `scrollLeft` is fractional while the widths are rounded, so the end is only known to within a pixel.
      setMoreLeft(element.scrollLeft > 0);
      setMoreRight(element.scrollWidth - element.clientWidth - element.scrollLeft >= 1);
    };
    const resizes = new ResizeObserver(measure);
    resizes.observe(element);
    element.addEventListener('scroll', measure);
    return () => {
      resizes.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, [scroller]);
  return { hasMoreLeft, hasMoreRight };
}
