/** Keeps a diagram from shrinking until its labels are unreadable, and tracks which of its sides are scrolled out of view. */
import { type RefObject, useEffect, useState } from 'react';

const MIN_LABEL_PX = 11;

export interface DiagramView {
  /** The diagram's position on the page, from 1. It gives each scrolling region a unique name. */
  readonly number: number;
  readonly hasMoreLeft: boolean;
  readonly hasMoreRight: boolean;
}

/** @param scroller the element that scrolls, into which Mermaid renders its SVG some time after the first render */
export function useLegibleDiagram(scroller: RefObject<HTMLElement | null>): DiagramView {
  const [number, setNumber] = useState(0);
  const [hasMoreLeft, setMoreLeft] = useState(false);
  const [hasMoreRight, setMoreRight] = useState(false);
  useEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    setNumber([...document.querySelectorAll('[data-diagram]')].findIndex((one) => one.contains(element)) + 1);
    const measure = (): void => {
      // `scrollLeft` is fractional while the widths are rounded, so the end is only known to within a pixel.
      setMoreLeft(element.scrollLeft > 0);
      setMoreRight(element.scrollWidth - element.clientWidth - element.scrollLeft >= 1);
    };
    const limitShrinking = (): void => {
      const svg = element.querySelector('svg');
      if (svg !== null) svg.style.minWidth = `${legibleWidthPx(svg)}px`;
      measure();
    };
    const renders = new MutationObserver(limitShrinking);
    const resizes = new ResizeObserver(measure);
    renders.observe(element, { childList: true, subtree: true });
    resizes.observe(element);
    element.addEventListener('scroll', measure);
    limitShrinking();
    return () => {
      renders.disconnect();
      resizes.disconnect();
      element.removeEventListener('scroll', measure);
    };
  }, [scroller]);
  return { number, hasMoreLeft, hasMoreRight };
}

/** Returns the width at which the diagram's smallest label measures `MIN_LABEL_PX`, or 0 if it has no labels. */
function legibleWidthPx(svg: SVGSVGElement): number {
  const fontSizesPx = [...svg.querySelectorAll('text, tspan, foreignObject *')]
    .filter((label) => label.textContent?.trim())
    .map((label) => Number.parseFloat(getComputedStyle(label).fontSize));
  return Math.ceil((svg.viewBox.baseVal.width * MIN_LABEL_PX) / Math.min(...fontSizesPx));
}
