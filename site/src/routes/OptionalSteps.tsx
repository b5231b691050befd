import Link from '@docusaurus/Link';
import type { ReactNode } from 'react';
import { formatMinutes, labStep, tourStep } from './steps';
import { useProgress } from './use-progress';

/** Without a route, Next skips a chapter's tour and lab. This offers those of them that follow the given step. */
export default function OptionalSteps({ stepId }: { readonly stepId: string }): ReactNode {
  const { steps } = useProgress();
  const chapter = stepId.slice(-2);
  const ids = [chapter, tourStep(chapter), labStep(chapter)];
  const laterIds = ids.includes(stepId) ? ids.slice(ids.indexOf(stepId) + 1) : [];
  const offered = steps.filter(({ id }) => laterIds.includes(id));
  if (offered.length === 0) return null;
  return (
    <nav className="pagination-nav" aria-label="More of this chapter">
      {offered.map(({ id, title, href, minutes }) => (
        <Link key={id} className="pagination-nav__link" to={href}>
          <div className="pagination-nav__sublabel">Optional ({formatMinutes(minutes)})</div>
          <div className="pagination-nav__label">{title}</div>
        </Link>
      ))}
    </nav>
  );
}
