/** A chapter's entry stands for all its pages. The current entry is kept in view, and finished ones are checked off. */
import { isActiveSidebarItem } from '@docusaurus/plugin-content-docs/client';
import { useProgress } from '@site/src/routes/use-progress';
import type { Props } from '@theme/DocSidebarItem/Link';
import Link from '@theme-original/DocSidebarItem/Link';
import { type ReactNode, useEffect, useId } from 'react';

export default function DocSidebarItemLink(props: Props): ReactNode {
  const { steps, isDone } = useProgress();
  const id = useId();
  const activePath = props.activePath.replace(/\/(tour|deeper)\/?$/, '/');
  const isActive = isActiveSidebarItem(props.item, activePath);
  useEffect(() => {
    if (isActive) scrollMenuTo(document.querySelector(`[data-entry="${id}"]`) as Element);
  }, [isActive, id]);
  // All pages of the evening are one step.
  const path = props.item.href.replace(/(\/one-evening)\/.*|\/$/, '$1');
  const step = steps.find(({ href }) => path.endsWith(href));
  return (
    <Link {...props} activePath={activePath} data-entry={id} data-done={step && isDone(step.id) ? '' : undefined} />
  );
}

/** `scrollIntoView` would also move the page. */
function scrollMenuTo(entry: Element): void {
  const menu = entry.closest('.menu') as Element;
  const [inner, outer] = [entry.getBoundingClientRect(), menu.getBoundingClientRect()];
  if (inner.top < outer.top || inner.bottom > outer.bottom) menu.scrollTop += inner.top - outer.top - outer.height / 2;
}
