/** Checks off the chapters and labs that the reader has finished. */
import { useProgress } from '@site/src/routes/use-progress';
import type { Props } from '@theme/DocSidebarItem/Link';
import Link from '@theme-original/DocSidebarItem/Link';
import type { ReactNode } from 'react';

export default function DocSidebarItemLink(props: Props): ReactNode {
  const { steps, isDone } = useProgress();
  const path = props.item.href.replace(/\/$/, '');
  const step = steps.find(({ href }) => path.endsWith(href));
  return <Link {...props} data-done={step && isDone(step.id) ? '' : undefined} />;
}
